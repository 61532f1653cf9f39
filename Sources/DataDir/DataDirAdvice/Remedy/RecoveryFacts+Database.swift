internal import ByteCoding
package import DataDirCheck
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

  /// Empties the directory of a member that stopped before it had written any data.
  var startAnew: [RecoveryStep]? {
    guard let root, parts.isUnstarted else { return nil }
    return [.setAside(parts.layout, .setEmptyAside), .allowStart(in: root, .allowFirstStart)]
  }

  /// Makes a new cluster with only this member from its database, in the place of the old files.
  var restoreFromDatabase: [RecoveryStep]? {
    guard isDatabaseSound, members.count <= 2, let root, let owner, let backend = parts.backend,
      let database = parts.layout.database?.path
    else { return nil }
    let own = completed(owner)
    var restore = RecoveryStep(
      MemberCommands(member: own, cluster: [own], directory: root)
        .restore(database, replacing: parts.layout),
      .restoreDatabase(revision: backend.revision)
    )
    restore.losses = lossesOfRestore(backend)
    return [restore]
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

extension DirectoryParts {
  /// Whether the first start ended before the member had any data.
  ///
  /// Its log then has at most the entries that add the founders, in term 1 and without a vote, and
  /// may end in a torn write. The first election leads to term 2, and commits a database soon after.
  package var isUnstarted: Bool {
    guard let wal, wal.isWhole, !wal.end.isCorrupt, wal.segments.count == 1,
      wal.segments[0].sequence == 0, wal.hardState?.term ?? 0 <= 1, wal.hardState?.vote ?? 0 == 0,
      wal.hardState?.commit ?? 0 == 0, wal.lastIndex.flatMap(wal.term(at:)) ?? 1 == 1,
      snap?.files.contains(where: { $0.name.contains(".snap") }) != true
    else { return false }
    return switch database {
    case .absent, .empty: true
    case .unreadable: false
    case .read(let backend): backend.isWhole && backend.isUnused
    }
  }
}
