internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import EtcdMessages
internal import Findings
internal import SchemaFormat

/// Recoveries of the log that need no other member.
extension RecoveryFacts {
  /// Begins a new log after the entries that the database has, so that damage before them does not
  /// matter.
  ///
  /// The only member of a cluster may lose entries by it; others must not forget what they have
  /// acknowledged.
  var continueFromDatabase: [RecoveryStep]? {
    guard isDatabaseSound, !has(.revisionAboveLog, .surplusRevisions, .rowUnmade),
      let backend = parts.backend, let index = backend.consistentIndex, let wal = parts.wal
    else { return nil }
    let membership = parts.membership(at: index)
    let isAlone = membership.confState.voters.count == 1
    guard let metadata = wal.metadata, metadata.clusterID != 0,
      membership.members.contains(where: { $0.id == metadata.nodeID }),
      index < WALReport.indexBound, isAlone || wal.lastKnownIndex >= index,
      isAlone || backend.term ?? wal.term(at: index) != nil
    else { return nil }
    // A log that ends before the database has lost its end, and nothing tells how long that was.
    let isCut = isAlone && wal.lastKnownIndex < index
    let loss =
      wal.loss(after: wal.lastIndex(continuing: index)) ?? (isCut ? .everyEntry(after: index) : nil)
    guard loss == nil && wal.isHardStateCertain || isAlone else { return nil }
    return repair(.newLog(after: index), loss: loss, acceptsLoss: loss != nil)
  }

  /// The command that repairs the directory in place.
  ///
  /// - Parameters:
  ///   - purpose: What the repair does.
  ///   - loss: What it loses.
  ///   - acceptsLoss: Whether the command must be told to accept that.
  /// - Returns: The command; nil without a data directory.
  func repair(_ purpose: Purpose.Repair, loss: Loss? = nil, acceptsLoss: Bool = false)
    -> [RecoveryStep]?
  {
    guard let root else { return nil }
    let command = ShellCommand(["assay", "repair", root]).adding(parts.layout.logOption)
      .adding(["--in-place"] + (acceptsLoss ? ["--accept-loss"] : []))
    return [RecoveryStep(command, .repair(purpose, isInPlace: true), loses: loss)]
  }
}
