internal import DataDirCheck
internal import Environment
internal import EtcdMessages
internal import SchemaFormat
internal import WALFormat

/// The member that is replaced, as its files describe it.
struct OldMember {
  /// The files.
  let directory: MemberDirectory
  /// What `verify` has found; nil if there are no files.
  let report: TargetReport?
  /// Whether etcd was running, so that the files may have changed during the read.
  let isRunning: Bool

  /// Reads what can be read of a directory.
  init(_ directory: MemberDirectory, progress: any ProgressSink) throws {
    self.directory = directory
    let wasRunning = try directory.isInUse()
    report = try directory.report(progress: progress)
    isRunning = try wasRunning || directory.isInUse()
  }

  /// The ids in the log; nil if it is lost.
  var ids: MemberMetadata? { report?.parts?.wal?.metadata }
  /// Whether the directory has files of a member, and no log.
  var lacksLog: Bool { report?.parts.map { $0.wal == nil } ?? false }
  /// Its name and URLs.
  var owner: MemberRecord? { report?.parts?.owner ?? report?.parts?.removedOwner }
  /// Whether its own log has the entry that removes it.
  var knowsRemoval: Bool { report?.parts?.removedOwner != nil }
  /// The other members that its files know.
  var others: [MemberRecord] { report?.parts?.members.filter { $0.id != ids?.nodeID } ?? [] }

  /// How far the log and the database go; a server that stores a write changes that.
  var progress: [UInt64?] {
    let (wal, backend) = (report?.parts?.wal, report?.parts?.backend)
    return [wal?.lastValidIndex, wal?.hardState?.commit, backend?.consistentIndex]
  }
}
