internal import ByteCoding
package import DataDirCheck
internal import DataDirReading
internal import EtcdMessages
package import Findings
internal import SchemaFormat

/// Facts about a directory for recovery commands: its path, its member, the other members, and
/// which parts are undamaged.
package struct RecoveryFacts {
  /// Results for the parts.
  package let parts: DirectoryParts
  /// Path of the data directory; nil if only a part of one was checked.
  package let root: String?
  /// Members of the cluster.
  let members: [MemberRecord]
  /// The member whose directory this is; nil if the log does not show it and there are several.
  let owner: MemberRecord?
  /// Whether every record of the log could be read, except for a torn tail.
  package let isLogSound: Bool
  /// Whether no page or row of the database is damaged.
  let isDatabaseSound: Bool
  /// Problems that were found with severity `error`.
  private let found: [Problem]

  /// Gathers the facts from the parts of a directory and the findings about them.
  package init(_ parts: DirectoryParts, findings: [Finding]) {
    self.parts = parts
    root = parts.layout.rootPath
    members = parts.members
    owner = parts.owner ?? (members.count == 1 ? members[0] : nil)
    let errors = findings.filter { $0.severity == .error }
    found = errors.map(\.problem)
    isLogSound =
      parts.wal?.segments.isEmpty == false && !errors.contains { $0.problem.layer == .wal }
    isDatabaseSound =
      parts.backend?.isWhole == true
      && !errors.contains { finding in
        // With more revisions than the log explains, the rows themselves are not damaged.
        let isOfRows = [.bolt, .mvcc].contains(finding.problem.layer)
        return isOfRows && !finding.isOne(of: [.revisionAboveLog])
      }
  }

  /// Whether one of some problems was found as an error.
  func has(_ problems: Problem...) -> Bool { found.contains(where: problems.contains) }

  /// Whether errors were found, and all of them are among some problems.
  func hasOnly(_ problems: Problem...) -> Bool {
    !found.isEmpty && found.allSatisfy(problems.contains)
  }

  /// Minor version of etcd 3 by the database, or by the version the cluster agreed on in the log.
  var minorVersion: Int? {
    if let version = parts.backend?.schemaVersion { return version.minor }
    var state = parts.initialMembership
    for entry in parts.wal?.keptEntries ?? [] { _ = state.apply(entry.payload) }
    let text = state.clusterVersion.map { Array($0.utf8) }
    return text.flatMap { SemanticVersion(parsing: $0.rawSpan)?.minor }
  }

  /// etcd's program that works on files: `etcdutl` since 3.5, `etcdctl` before.
  var offlineTool: String { (minorVersion ?? 5) >= 5 ? "etcdutl" : "etcdctl" }

  /// Whether the log has all data of the member from the first entry on, so that etcd can rebuild
  /// the database from it.
  ///
  /// The log must begin at entry 1, but that is not enough. A restored backup has rows that no
  /// entry made. A snapshot record of term 1 shows the restore, because no election has that term.
  /// If the log ends before the database, only the database has the missing entries. The same is
  /// possible if the database has rows that the log does not explain. Since 3.7 a server also needs
  /// the database to which a snapshot record refers.
  var isReplayable: Bool {
    // With a consistent index that is too low, the log has the entries of all rows.
    guard has(.indexBehindRows) || !has(.revisionAboveLog, .rowUnmade, .surplusRevisions) else {
      return false
    }
    guard isLogSound, let wal = parts.wal, wal.firstIndex == 1,
      MissingEntries(wal, consistentIndex: parts.backend?.consistentIndex) == nil
    else { return false }
    let snapshots = wal.snapshots.map(\.snapshot).filter { $0.index > 0 }
    guard !snapshots.contains(where: { $0.term <= 1 }) else { return false }
    guard (minorVersion ?? 5) < 7 || snapshots.isEmpty else { return false }
    // `etcdctl migrate` made rows of v2 keys, and no entry has these rows.
    return wal.clientV2Requests.isEmpty || parts.backend != nil
  }

  /// Whether the other members have a quorum without this one, so that they can replace it.
  var isReplaceable: Bool {
    let voters = members.filter { !$0.isLearner }
    let others = voters.filter { $0.id != owner?.id }
    return owner != nil && others.count > voters.count / 2
  }
}

/// Parts of commands, filled in with names, ids and URLs of the directory.
extension RecoveryFacts {
  /// `etcdctl` with the endpoints of some members, and with `--user` if authentication is on.
  func control(_ targets: [MemberRecord]) -> ShellCommand {
    control(at: targets.flatMap(\.clientURLs))
  }

  /// `etcdctl` with some client URLs; if there are none, with its default endpoint.
  func control(at urls: [String]) -> ShellCommand {
    ShellCommand(["etcdctl"])
      .adding(urls.isEmpty ? [] : ["--endpoints=" + urls.joined(separator: ",")])
      .adding(isAuthenticated ? ["--user=root"] : [])
  }

  /// Members other than this one that clients can reach.
  var reachableOthers: [MemberRecord] {
    members.filter { $0.id != owner?.id && !$0.clientURLs.isEmpty }
  }

  private var isAuthenticated: Bool {
    parts.backend?.auth(.authEnabled)?.value == [1]
  }

  /// Hint to add certificates; empty if clients do not need them.
  var certificateHints: [RecoveryStep.Hint] {
    let isSecure = members.contains { $0.clientURLs.contains { $0.hasPrefix("https:") } }
    return isSecure ? [.addCertificates] : []
  }

  /// Returns a member with the name and the peer URLs that etcd gives it where they are not known.
  func completed(_ member: MemberRecord) -> MemberRecord {
    var member = member
    if member.name.isEmpty { member.name = "default" }
    if (member.peerURLs ?? []).isEmpty { member.peerURLs = ["http://localhost:2380"] }
    return member
  }
}
