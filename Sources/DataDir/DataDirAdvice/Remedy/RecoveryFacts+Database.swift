internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import EtcdMessages
package import Findings
internal import SchemaFormat

/// Recoveries of the database that need no other member.
extension RecoveryFacts {
  /// Writes the database anew from the log.
  package var rebuildDatabase: [RecoveryStep]? {
    guard isReplayable else { return nil }
    var loss: Loss?
    if parts.backend?.consistentIndex == nil, let wal = parts.wal, case .torn = wal.end {
      loss = .tornWrites(after: wal.lastValidIndex)
    }
    // A snapshot beyond the log shows that its end is missing.
    if let last = parts.wal?.lastValidIndex, members.count <= 1,
      parts.snap?.candidates.contains(where: { $0.metadata?.index ?? 0 > last }) == true
    {
      return repair(.rebuildDatabase, loss: .everyEntry(after: last), acceptsLoss: true)
    }
    return repair(.rebuildDatabase, loss: loss)
  }

  /// Moves aside the directory of a member that stopped before it had written any data.
  var startAnew: [RecoveryStep]? {
    guard let root, isUnused else { return nil }
    return [RecoveryStep(["mv", root + "/member", root + "/member.empty"], .moveEmptyAside)]
  }

  /// Whether log and database are undamaged and never had any data.
  private var isUnused: Bool {
    guard let wal = parts.wal, wal.isWhole, wal.end == .clean, wal.segments.count == 1,
      wal.segments[0].sequence == 0, wal.segments[0].damageCount == 0, wal.lastIndex == nil,
      wal.hardState?.commit ?? 0 == 0, wal.hardState?.vote ?? 0 == 0,
      parts.snap?.files.contains(where: { $0.name.contains(".snap") }) != true
    else { return false }
    return switch parts.database {
    case .absent, .empty: true
    case .unreadable: false
    case .read(let backend): backend.isWhole && backend.isUnused
    }
  }

  /// Makes a new cluster with only this member from its database, and moves it to the old path.
  var restoreFromDatabase: [RecoveryStep]? {
    guard isDatabaseSound, members.count <= 2, let root, let owner, let backend = parts.backend,
      let database = parts.layout.database?.path
    else { return nil }
    let fresh = root + ".restored"
    let own = completed(owner)
    let commands = MemberCommands(member: own, cluster: [own], directory: fresh)
    var restore = RecoveryStep(
      commands.restore(database, with: restoreTool),
      .restoreDatabase(revision: backend.revision)
    )
    restore.losses = lossesOfRestore(backend)
    let (member, old) = (root + "/member", root + "/member.damaged")
    return [
      restore,
      RecoveryStep(["mv", member, old], .moveDamagedAside),
      RecoveryStep(["mv", fresh + "/member", member], .placeDirectory),
      RecoveryStep(["chown", "-R", "--reference=" + old, member], .ownDirectory),
    ]
  }

  /// What a restore loses: entries that the database had not applied, as far as the log shows.
  private func lossesOfRestore(_ backend: BackendFacts) -> [Loss] {
    var losses: [Loss] = []
    let index = backend.consistentIndex ?? 0
    if !isLogSound {
      losses.append(.everyWrite(after: index))
    } else if let last = parts.wal?.lastIndex, last > index {
      losses.append(.unappliedEntries(index + 1...last))
    }
    if members.count > 1 { losses.append(.writesOfOtherMember) }
    return losses
  }
}
