internal import ByteCoding
internal import DataDirReading
package import Findings
internal import SchemaFormat

/// The text form of reports: the member, the parts, what is wrong and why, and what to do next.
///
/// > Source: verify.md, "Text form".
extension TargetReport {
  /// The lines of the report, without line ends.
  package func lines(_ form: ReportForm) -> [String] {

    let worst = findings.map(\.severity).max()
    var lines = (impact.map { [form.paint($0.text, worst), ""] } ?? []) + identityLines(form)
    for layer in Layer.allCases {
      let texts = summaries.filter { $0.layer == layer }.map(\.text)
      if texts.isEmpty { continue }
      lines += form.wrap(texts.joined(separator: "; "), after: label(layer.rawValue))
    }
    lines += digests.flatMap { form.wrap($0.text, after: label("digest")) }
    let groups = groups
    if !groups.isEmpty { lines.append("") }
    lines += groups.flatMap { $0.lines(form) }
    if !groups.isEmpty { lines.append("") }
    for text in unproven { lines += form.wrap(text, after: "unproven  ") }
    let read = "\(grouped(covered.readByteCount)) of \(grouped(covered.byteCount)) bytes"
    lines.append("\(label("read"))\(read); nothing was written")
    return lines + form.planLines + [lastLine(form)]
  }

  /// Lines about the member, the cluster, and how a server would start.
  private func identityLines(_ form: ReportForm) -> [String] {
    var lines: [String] = []
    if let id = facts.memberID {
      let name = facts.memberName.map { "\(shortened($0)) " } ?? ""
      lines.append(
        "\(label("member"))\(name)\(id)" + (facts.etcdVersion.map { ", etcd \($0)" } ?? "")
      )
    } else if let version = facts.etcdVersion {
      lines.append("\(label("written"))by etcd \(version)")
    }
    if let id = facts.clusterID {
      var parts = ["\(id)"]
      if let term = facts.term { parts.append("term \(term)") }
      if let index = facts.walLastIndex { parts.append("last entry \(index)") }
      lines.append(label("cluster") + parts.joined(separator: ", "))
    }
    lines += memberLines()
    for forecast in relevantStart.joined {
      let text = form.wrap(forecast.text, after: label("start"))
      lines += text.map { form.paint($0, forecast.severity) }
    }
    return lines
  }

  /// Maximum number of members that are listed, because a damaged file can name millions.
  private static var listedMemberCountMax: Int { 16 }

  private func memberLines() -> [String] {
    let listed = facts.members.prefix(Self.listedMemberCountMax)
    let names = listed.map { shortened($0.name.isEmpty ? "(no name)" : $0.name) }
    let width = names.map(\.count).max() ?? 0
    var lines = zip(listed, names).map { member, name in
      let urls = (member.peerURLs ?? []).map(shortened).joined(separator: ",")
      let role = member.isLearner ? "  learner" : ""
      let mark = member.idText == facts.memberID && facts.members.count > 1 ? "  this member" : ""
      return
        "         \(ReportForm.padded(name, width + 1)) \(member.idText)  \(urls)\(role)\(mark)"
    }
    if facts.members.count > listed.count {
      lines.append("         and \(facts.members.count - listed.count) more members")
    }
    return lines
  }

  private func label(_ text: String) -> String { ReportForm.padded(text, 9) }

  /// The verdict, and the one command to run next.
  ///
  /// Where no command helps with this directory alone, it is the one that says what else can help.
  package func lastLine(_ form: ReportForm) -> String {
    let groups = groups
    let worst = groups.first?.first.severity
    let verdict = form.paint(groups.verdictText, worst)
    if let next = form.next { return "\(verdict); \(next)" }
    guard let cause = groups.first?.first, cause.severity == .error else { return verdict }
    if cause.refusal != nil || form.isPlanned(cause) { return verdict }
    return "\(verdict); next: assay explain \(cause.problem.id)"
  }

}

/// Escapes text from a file, so that it cannot control the terminal.
func shortened(_ text: String) -> String { printable(Array(text.utf8), limit: 128) }
