internal import ByteCoding
internal import DataDirReading
internal import Findings
internal import SchemaFormat

/// The short text form: what is wrong, what it costs, and what to do.
///
/// > Source: verify.md, "Text form".
extension TargetReport {
  /// Findings without commands of their own are listed up to this number.
  private static var briefGroupCountMax: Int { 4 }

  /// Indentation of a line that goes on; two spaces would look like a command.
  private static var margin: String { "    " }

  /// Returns the lines; a sound member has three.
  func briefLines(_ form: ReportForm) -> [String] {
    let worst = findings.map(\.severity).max()
    var lines = (impact.map { [form.paint($0.text, worst), ""] } ?? []) + [identity]
    for forecast in relevantStart.joined where forecast.severity ?? .notice > .notice {
      // The finding says the same.
      if case .lacks(.damagedData) = forecast.outcome { continue }
      lines += form.wrap(forecast.text, after: "", then: Self.margin).map {
        form.paint($0, forecast.severity)
      }
    }
    var (body, known, otherCount) = ([String](), [RecoveryStep](), 0)
    for (place, group) in groups.enumerated() {
      if place < Self.briefGroupCountMax || !group.steps.allSatisfy(known.contains) {
        body += group.lines(form, known: known)
      } else {
        otherCount += group.count
      }
      known += group.steps
    }
    if otherCount > 0 { body.append("and \(counted(otherCount, "more finding"))") }
    if !body.isEmpty { lines += [""] + body + [""] }
    lines += digests.flatMap { form.wrap($0.text, after: "", then: Self.margin) }
    return lines + [coverage] + form.planLines + [lastLine(form)]
  }

  /// Whose files these are, and what they hold.
  private var identity: String {
    let owner = facts.memberID.map { id in
      let count = facts.members.count
      return "member \(facts.memberName.map(shortened) ?? id)" + (count > 1 ? " of \(count)" : "")
    }
    let parts = [
      owner ?? (kind == .backup ? "backup" : nil), facts.etcdVersion.map { "etcd \($0)" },
      facts.revision.map { "database at revision \($0)" },
      facts.keys.map { countedGrouped($0, "key") },
    ]
    let known = parts.compactMap { $0 }
    return known.isEmpty ? shown(path) : known.joined(separator: ", ")
  }

  /// What was checked, and where the details are.
  private var coverage: String {
    let names: [(Layer, String)] = [(.wal, "WAL"), (.snap, "snapshots"), (.bolt, "database")]
    let read = names.filter { layer, _ in
      summaries.contains { $0.layer == layer }
        && (layer != .snap || !(parts?.layout.isSealable ?? false))
    }
    let checked = read.isEmpty ? "" : "checked \(listed(read.map(\.1))); "
    guard !unproven.isEmpty else { return checked + "-v shows the details" }
    return checked + "-v lists \(counted(unproven.count, "check")) that these files do not allow"
  }
}
