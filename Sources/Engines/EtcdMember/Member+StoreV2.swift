internal import Applying
internal import ByteCoding
internal import EtcdMessages
internal import LeaseCore
internal import MVCCStore
internal import ProtoWire
internal import RaftCore
internal import SchemaFormat
package import StoreV2
internal import WALStore

// Clients of the v2 store, which a member has up to 3.5.
//
// Writes and quorum reads are client requests and go through the log. Other reads and watchers use
// this member's store directly.
//
// > Source: features.md V2-3, V2-6, V2-7; `server/etcdserver/v2_server.go`, in etcd.
extension Member {
  /// Reads a node of this member's store.
  package func readV2(_ path: String, recursive: Bool = false) throws(V2Error) -> V2Event {
    try machine.withStoreV2 { store throws(V2Error) in
      try store.get(path, recursive: recursive, now: V2Time(unixNanoseconds: unixNanoseconds))
    }
  }

  /// Returns the value of `V2Request.expiration` for a node that lives so many seconds from now.
  ///
  /// > Deviation: a time after the year 2262 is limited to that year; in etcd it overflows.
  package func expirationV2(ttl: UInt64) -> Int64 {
    let ttlMax = (Int64.max - unixNanoseconds) / 1_000_000_000
    return unixNanoseconds + min(Int64(clamping: ttl), ttlMax) * 1_000_000_000
  }

  private var unixNanoseconds: Int64 { now.milliseconds &* 1_000_000 }

  /// Proposes a request; the client is answered when it is applied.
  ///
  /// > Deviation: etcd limits neither the size of these requests nor the depth of their paths.
  func proposeV2(_ request: V2Request, _ call: CallID) throws(ClientError) {
    precondition(machine.rules.hasV2Store, "release \(options.release) has no v2 store")
    guard request.path.utf8.count(where: { $0 == UInt8(ascii: "/") }) <= Self.pathDepthMax else {
      let error = V2Error(.invalidField, cause: "the key has too many levels")
      return answer(call, .applied(.v2(.failure(error))))
    }
    guard node.raft.summary.committed <= machine.appliedIndex + Self.backlogMax else {
      throw .tooManyRequests
    }
    var request = request
    request.id = requestIDs.next()
    let data = request.encoded(as: options.logRelease.generation)
    do throws(KVRefusal) { try requestCheck.check(byteCount: data.count) } catch {
      throw .refused(.kv(error))
    }
    try propose(Entry(proposing: data), request.id, call)
  }

  /// Depth of the deepest node that can be read from a snapshot; each level is two levels of JSON.
  private static var pathDepthMax: Int { JSONValue.depthMax / 2 - 2 }

  /// Proposes the leader's time while there are keys with a TTL; they expire when it is applied.
  func proposeSync() {
    guard isLeader, machine.storeV2?.hasExpiringKeys == true else { return }
    let request = V2Request.with {
      ($0.id, $0.method, $0.time) = (requestIDs.next(), "SYNC", unixNanoseconds)
    }
    proposeOwn(Entry(proposing: request.encoded(as: options.logRelease.generation)))
  }
}
