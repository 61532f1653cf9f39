internal import ByteCoding
internal import DataDirReading
internal import EtcdMessages
internal import Histories
internal import ProtoWire

/// Finds a request that etcd will refuse at its next start, only because the database has a wrong
/// auth revision.
///
/// Each request has the auth revision of its token, and etcd refuses it if that is below its own.
/// Only a change of users or roles raises that, by one. So the log bounds the revision: it is at
/// most that of some request, plus the changes from there on.
///
/// > Source: wire.md §9; `authStore.isOpPermitted`.
struct StaleTokens {
  /// The auth revision of the database.
  let stored: UInt64
  private var bound: UInt64 = 0
  private var first: (index: UInt64, request: InternalRaftRequest)?

  init(stored: UInt64) { self.stored = stored }

  /// The first request after the consistent index that is refused for a revision beyond the bound.
  var unexplained: (index: UInt64, request: InternalRaftRequest)? { bound < stored ? first : nil }

  /// Adds the next normal entry of the log.
  mutating func take(_ data: RawSpan, index: UInt64, isApplied: Bool) {
    guard bound < stored, let request = InternalRaftRequest(ifValid: data) else { return }
    let revision = request.header?.authRevision ?? 0
    bound = max(bound, revision)
    if isApplied, request.request?.authKeys.isEmpty == false { bound += bound < stored ? 1 : 0 }
    guard !isApplied, first == nil, revision > 0 else { return }
    switch request.request {
    case .put, .deleteRange, .txn: first = (index, request)
    case _: break
    }
  }
}
