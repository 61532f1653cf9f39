internal import ByteCoding
internal import ClientEngine
internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirReading
internal import Environment
internal import EtcdMessages
internal import Findings
internal import Histories
internal import ProofReading
internal import SchemaFormat
internal import SystemIO

/// Asks ``ReplacementProof`` whether the files of a member may go, and says what it has compared.
///
/// Equal ids do not show that a cluster is the member's own: it has them again after it was wiped or
/// restored. So the files are held to a backup of the running members.
final class LossCheck {
  private let name: String
  private let cluster: RunningCluster
  private let request: Replacement.Request
  /// How far the files went at the last check.
  private var checked: [UInt64?]?

  /// Number of keys that a line names.
  private static let keyCountMax = 5

  init(name: String, _ cluster: RunningCluster, _ request: Replacement.Request) {
    (self.name, self.cluster, self.request) = (shown(name), cluster, request)
  }

  /// Returns what was compared; nothing if the same files have passed before.
  ///
  /// - Throws: ``Refusal`` if something may be lost, unless the operator accepts that.
  func check(_ old: OldMember, against other: RunningMember, mayBeForced: Bool) throws -> [String] {
    guard !old.isRunning else {
      return ["\(name) runs, so its files are compared with the others after it has stopped"]
    }
    guard old.progress != checked else { return [] }
    let failure = "the files of \(name) cannot be compared with \(other.member.title): "
    let lines: [String]
    do {
      lines = try compare(old, with: other, mayBeForced: mayBeForced)
    } catch let error as FileError {
      lines = try accept(failure + error.message + ". Mend that")
    } catch let error as UnreadableInput {
      lines = try accept(failure + error.message + ". Try again")
    }
    checked = old.progress
    return lines
  }

  private func compare(_ old: OldMember, with other: RunningMember, mayBeForced: Bool) throws
    -> [String]
  {
    guard let report = old.report, report.parts?.backend != nil || report.parts?.wal != nil,
      let own = try reader(report, on: SectorSkippingFileSystem(old.directory.files))
    else { return ["\(name) has no database or WAL to compare with the others"] }
    let title = other.member.title
    let proof = try ReplacementProof(of: own, by: try backup(of: other, mayBeForced: mayBeForced))
    guard !proof.isBackupDamaged else {
      return try accept(
        "the database of \(title) has errors, and the new member would copy them; verify all "
          + "members together"
      )
    }
    guard proof.losses.isEmpty else { return try accept(reason(proof.losses, mayBeForced)) }
    let rows =
      "\(title) has \(grouped(proof.sameCount)) of the \(countedGrouped(proof.rowCount, "change")) "
      + "of keys that can be read in the database of \(name)"
    let compacted = "; it has compacted \(grouped(proof.compactedCount)), which are not compared"
    var lines = [
      proof.rowCount == 0
        ? "no key can be read in the database of \(name)"
        : rows + (proof.compactedCount == 0 ? "" : compacted),
      old.lacksLog
        ? "\(name) has no WAL to compare"
        : "nothing that can be read in the WAL of \(name) shows a commit that \(title) lacks",
    ]
    if !proof.differingKeys.isEmpty {
      lines.append(
        "\(name) has other bytes for \(Self.text(proof.differingKeys)); they are taken for damage, "
          + "and stay only in its old files"
      )
    }
    return lines
  }

  private func reader(_ report: TargetReport, on files: any FileSystem) throws -> SourceReader? {
    try SourceReader(report, on: files, runner: ThreadRunner(), progress: cluster.host.progress)
  }

  private func backup(of other: RunningMember, mayBeForced: Bool) throws -> ReplacementProof.Others
  {
    let host = cluster.host
    let status = try Refusal.repeating(seconds: request.proofSeconds, on: host) {
      try cluster.catchUp(at: other.url)
      return try cluster.call(StatusRequest(), at: other.url)
    }
    let files = OneFile(file: try host.backup(from: other.url, size: status.dbSize))
    let report = try Verifier(files, runner: ThreadRunner(), progress: host.progress)
      .verify(OneFile.path)
    guard let backup = try reader(report, on: files) else {
      throw Refusal(reason: "the snapshot of \(other.member.title) is no database")
    }
    return ReplacementProof.Others(
      backup,
      appliedIndex: status.raftAppliedIndex,
      term: status.raftTerm,
      mayBeForced: mayBeForced
    )
  }

  private func reason(_ losses: [DataLoss], _ mayBeForced: Bool) -> String {
    let isCertain = losses.contains(where: \.isCertain)
    let texts = losses.map { loss in
      let hasNames = !loss.keys.isEmpty && loss.subject != .bucket(.lease)
      return loss.text + (hasNames ? " (\(Self.text(loss.keys)))" : "")
    }
    return "the files of \(name) have data that the cluster \(isCertain ? "lacks" : "may lack"): "
      + texts.joined(separator: "; ")
      + (mayBeForced && !isCertain
        ? ". The others have dropped \(name), and --force-new-cluster looks like a removal" : "")
      + ". Verify them together with a backup of the others"
  }

  private func accept(_ reason: String) throws -> [String] {
    guard request.acceptsLoss else { throw Refusal(reason: reason + ", or give --accept-loss") }
    return ["LOSES data of \(name), or may: \(reason)"]
  }

  private static func text(_ keys: [[UInt8]]) -> String {
    let rest = keys.count > keyCountMax ? ["\(grouped(keys.count - keyCountMax)) more"] : []
    return listed(keys.prefix(keyCountMax).map { printable($0) } + rest)
  }
}

/// A file system with one file, which has no name on the disk.
private struct OneFile: FileSystem {
  static let path = "snapshot.db"

  let file: any ReadableFile

  func status(_ path: String) throws(FileError) -> FileStatus {
    FileStatus(kind: .file, byteCount: try open(path).byteCount)
  }

  func list(_ path: String) throws(FileError) -> [DirectoryEntry] { [] }

  func open(_ path: String) throws(FileError) -> any ReadableFile {
    guard path == Self.path else { throw .notFound(path: path) }
    return file
  }
}
