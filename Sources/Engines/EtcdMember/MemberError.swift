package import Applying
internal import BackendStore
internal import ByteCoding
package import Environment
internal import MVCCStore
package import RaftCore
package import SchemaFormat
package import SnapStore
package import WALStore

/// Why a member cannot start, or has stopped.
package enum MemberError: Error, Equatable, Sendable {
  /// The log cannot be read or written.
  case log(WALError)
  /// A snapshot cannot be read or written.
  case snapshot(SnapError)
  /// The database cannot be used, or an entry cannot be applied.
  case state(ApplyError)
  /// A directory cannot be made.
  case file(FileError)
  /// Raft refuses the configuration or the stored state.
  case raft(RaftError)
  /// The log does not fit the snapshot.
  case storage(StorageError)
  /// The initial cluster has no member of this name.
  case nameNotInCluster(String)
  /// The log has no valid metadata with the member and cluster ids.
  case malformedMetadata
  /// The database is older than the snapshot, and the leader's database did not arrive either.
  case databaseTooOld(index: UInt64, snapshot: UInt64)
  /// The v2 store in the snapshot cannot be read.
  case malformedSnapshot(index: UInt64, String)
  /// The snapshot has v2 keys, users or roles, and the settings allow none.
  case v2Content
  /// An entry after the snapshot changes such content.
  case v2Request(index: UInt64)
  /// The cluster has a newer version than this server.
  case serverTooOld(SemanticVersion, cluster: SemanticVersion)
  /// Another member stores other keys at the same revision.
  case differsFromPeers(UInt64)
  /// The member was removed from the cluster.
  case removed
  /// The member was stopped.
  case stopped

  private static let v2Advice =
    "; --v2-deprecation=write-only-skip-check starts anyway, and from 3.6 on loses the v2 data"

  /// One-line error message.
  package var message: String {
    switch self {
    case .log(let error): error.message
    case .snapshot(let error): error.message
    case .state(let error): error.message
    case .file(let error): error.message
    case .raft(let error): error.description
    case .storage(let error): error.description
    case .nameNotInCluster(let name): "the initial cluster has no member named \(name)"
    case .malformedMetadata: "the metadata of the log do not name a member and a cluster"
    case .databaseTooOld(let index, let snapshot):
      "failed to find database snapshot file (snap: snapshot file doesn't exist): "
        + "the database has the entries up to \(index), the snapshot those up to \(snapshot)"
    case .malformedSnapshot(let index, let reason):
      "the v2 store in the snapshot of entry \(index) cannot be read: \(reason)"
    case .v2Content:
      "detected disallowed custom content in v2store for stage --v2-deprecation=write-only"
        + Self.v2Advice
    case .v2Request(let index):
      "detected disallowed v2 WAL for stage --v2-deprecation=write-only: entry \(index)"
        + Self.v2Advice
    case .serverTooOld(let server, let cluster):
      "invalid downgrade; server version \(server) is lower than determined cluster version "
        + "\(cluster.majorMinor); start with --etcd-version=\(cluster.majorMinor)"
    case .differsFromPeers(let id):
      "\(hexadecimal(id)) found data inconsistency with peers"
    case .removed: "the member was removed from the cluster"
    case .stopped: "the member was stopped"
    }
  }
}

extension MemberError {
  static func store(_ error: KVError) -> Self { .state(.store(error)) }
  static func backend(_ error: BackendError) -> Self { .state(.backend(error)) }
}
