internal import EtcdMessages
internal import SchemaFormat
internal import SnapFormat

/// Facts in the log about the server that wrote the database.
///
/// Fields of a newer release stay in the database when an older release uses it: 3.4 and its tools
/// keep the `term` of 3.5, and 3.5 keeps the storage version of 3.6. The cluster version in the log
/// shows which release wrote last.
package struct LoggedAuthor: Equatable, Sendable {
  /// The last cluster version in the log, or a higher one that a start meets; nil if there is none.
  ///
  /// At every start a server loads a snapshot and applies the entries behind it, and it stops at a
  /// cluster version above its own. During a downgrade the last version is below that of the servers.
  var clusterVersion: SemanticVersion?
  /// Term of the last entry that the database contains; nil if the log does not hold it.
  package var term: UInt64?
  /// Whether that entry is the last one of a restored backup that no server has used yet.
  package var isRestore = false

  /// Reads the log.
  init(_ wal: WALReport, consistentIndex: UInt64?) {
    let start = wal.snapshots.last?.snapshot.index ?? 0
    for entry in wal.keptEntries.reversed() {
      if clusterVersion != nil, entry.index <= start { break }
      guard let version = entry.payload.clusterVersion.flatMap({ SemanticVersion($0) }) else {
        continue
      }
      clusterVersion = max(clusterVersion ?? version, version)
    }
    guard let consistentIndex else { return }
    let snapshot = wal.snapshots.last { $0.snapshot.index == consistentIndex }?.snapshot
    term = wal.term(at: consistentIndex) ?? snapshot?.term
    isRestore = snapshot?.term == 1 && wal.lastIndex == consistentIndex
  }

  /// Takes the cluster version in the snapshot that a server loads into account.
  mutating func read(_ loaded: LoadedSnapshot?) {
    guard let version = (loaded?.membership?.version).flatMap({ SemanticVersion($0) }) else {
      return
    }
    clusterVersion = max(clusterVersion ?? version, version)
  }
}

extension EntryPayload {
  /// The cluster version that the entry sets; nil if it sets none.
  package var clusterVersion: String? {
    switch self {
    case .v2(let request): request.clusterVersion
    case .request(let request):
      switch request.request {
      case .v2(let request): request.clusterVersion
      case .clusterVersionSet(let set): set.ver
      case _: nil
      }
    case .empty, .confChange, .confChangeV2: nil
    }
  }
}

extension V2Request {
  fileprivate var clusterVersion: String? {
    method == "PUT" && path == V2Path.version ? val : nil
  }
}
