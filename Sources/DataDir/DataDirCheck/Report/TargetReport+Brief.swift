internal import ByteCoding
internal import DataDirReading
internal import Findings
internal import SchemaFormat

/// The two lines that the short text form has about any path.
extension TargetReport {
  /// Whose files these are, and what they hold.
  package var identity: String {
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
  package var coverage: String {
    let names: [(Layer, String)] = [(.wal, "WAL"), (.snap, "snapshots"), (.bolt, "database")]
    let read = names.filter { layer, _ in
      summaries.contains { $0.layer == layer }
        && (layer != .snap || !(parts?.layout.isSealable ?? false))
    }
    // No file shows whether the others still answer.
    let quorum =
      kind == .dataDir && parts?.needsOthers == true
      ? ", but not the quorum (if it is lost, add --alone)" : ""
    let checked = read.isEmpty ? "" : "checked \(listed(read.map(\.1)))\(quorum); "
    guard !unproven.isEmpty else { return checked + "-v shows the details" }
    return checked + "-v lists \(counted(unproven.count, "check")) that these files do not allow"
  }
}
