package import DataDirCheck
internal import DataDirReading
internal import EtcdMessages
internal import Findings

/// What the findings of a directory say about each of its parts.
extension TargetReport {
  /// Whether every record of the log could be read, except for a torn tail.
  package var isLogSound: Bool {
    parts?.wal?.segments.isEmpty == false && !hasError(in: [.wal])
  }

  /// Whether no page or row of the database is damaged.
  ///
  /// With more revisions than the log explains, the rows themselves are not damaged.
  package var isDatabaseSound: Bool {
    parts?.backend?.isWhole == true && !hasError(in: [.bolt, .mvcc], besides: .revisionAboveLog)
  }

  /// Whether the database has rows that no entry of the log has made.
  ///
  /// With a consistent index that is too low, the log has the entries of all rows.
  package var hasUnloggedRows: Bool {
    findings.contains { $0.has(.rowsBeyondLog) || $0.problem == .rowUnmade }
      && !findings.contains { $0.problem == .indexBehindRows }
  }

  /// Whether the log has all data of the member from the first entry on.
  ///
  /// If the log ends before the database, only the database has the missing entries. Since 3.7 a
  /// server also needs the database to which a snapshot record refers.
  var isReplayable: Bool {
    guard isLogSound, !hasUnloggedRows, let parts, let wal = parts.wal, wal.beginsWithoutDatabase,
      MissingEntries(wal, consistentIndex: parts.backend?.consistentIndex) == nil
    else { return false }
    return (facts.minor ?? 5) < 7 || wal.snapshots.allSatisfy { $0.snapshot.index == 0 }
  }

  private func hasError(in layers: [Layer], besides problem: Problem? = nil) -> Bool {
    findings.contains {
      $0.severity == .error && layers.contains($0.problem.layer) && $0.problem != problem
    }
  }
}

extension DirectoryParts {
  /// Whether the first start ended before the member had any data.
  ///
  /// A server first writes the four pages of a new database. Its log then gets the entries that add
  /// the founders, in term 1 and without a vote, and may end in a torn write. The first election
  /// leads to term 2, and commits a database soon after.
  package var isUnstarted: Bool {
    guard snap?.files.contains(where: { $0.name.contains(".snap") }) != true else { return false }
    guard let wal, !wal.segments.isEmpty else {
      return layout.kind == .dataDir && hasTornFirstPages
    }
    guard wal.isWhole, !wal.tail.isCorrupt, wal.segments.count == 1,
      wal.segments[0].sequence == 0, wal.hardState?.term ?? 0 <= 1, wal.hardState?.vote ?? 0 == 0,
      wal.hardState?.commit ?? 0 == 0, wal.lastIndex.flatMap(wal.term(at:)) ?? 1 == 1
    else { return false }
    return switch database {
    case .absent, .empty: true
    case .unreadable: false
    case .read(let backend):
      backend.isWhole && backend.isUnused && backend.newerOrphans.isEmpty || hasTornFirstPages
    }
  }

  /// Whether the file is at most as large as a new, empty database, and so has no commit.
  private var hasTornFirstPages: Bool {
    guard let backend else { return false }
    return backend.pageCount == 4 && backend.fileByteCount / 4 < backend.pageByteCount
  }
}
