internal import BackendStore
internal import BoltStore
internal import Environment
internal import EtcdMessages
internal import GRPCFormat
internal import MVCCStore
internal import ProtoWire

/// The reference implementation in memory, which tells what a server must answer.
///
/// It is empty at revision 1, whatever the revision of the server is.
final class ModelStore {
  /// The leases that exist; their keys are found by reading all keys.
  final class Leases: LeaseAttachments {
    var ids: Set<Int64> = []
    let hasAttachments = false

    func exists(_ lease: Int64) -> Bool { ids.contains(lease) }
    func lease(of key: [UInt8]) -> Int64? { nil }
    func attach(_ key: [UInt8], to lease: Int64) -> Bool { exists(lease) }
    func detach(_ key: [UInt8], from lease: Int64) {}
  }

  let leases = Leases()
  let store: KVStore
  /// Every change so far, with the pair that it has replaced.
  private(set) var events: [Event] = []
  private var pairs: [[UInt8]: KeyValue] = [:]

  init() throws {
    let options = BackendOptions { $0.storage.growthByteCount = 1 << 16 }
    let backend = try Backend(opening: "db", in: InMemoryFileSystem(), options, preCommit: nil)
    store = try KVStore(
      on: backend,
      consistentIndex: ConsistentIndex(rules: .latest),
      leases: leases
    )
    store.onChange = { [unowned self] _, changes in
      for var event in changes {
        guard let pair = event.kv else { continue }
        event.prevKV = pairs[pair.key]
        pairs[pair.key] = event.type == .put ? pair : nil
        events.append(event)
      }
    }
  }

  var revision: Int64 { store.currentRevision }

  func keys(of lease: Int64) -> [[UInt8]] { pairs.values.filter { $0.lease == lease }.map(\.key) }

  func answer(_ request: RequestOp.Request) throws -> Result<ResponseOp.Response, RPCError> {
    try result {
      switch request {
      case .range(let range): .range(try store.range(range))
      case .put(let put): .put(try store.put(put))
      case .deleteRange(let delete): .deleteRange(try store.deleteRange(delete))
      case .txn(let txn): .txn(try store.txn(txn))
      }
    }
  }

  /// Returns a refusal of the store as the error that a client gets.
  func result<Value>(_ body: () throws -> Value) throws -> Result<Value, RPCError> {
    do { return .success(try body()) } catch KVError.refused(let refusal) {
      return .failure(RPCError(refusal.code, refusal.message))
    }
  }

  /// Whether two keys of a read are equal in what it sorts by, so that their order is not defined.
  func hasTies(_ range: RangeRequest) throws -> Bool {
    var all = range
    (all.limit, all.keysOnly) = (0, false)
    guard case .success(let found) = try result({ try store.range(all).kvs }) else { return false }
    let fields = found.map {
      ["\($0.key)", "\($0.version)", "\($0.createRevision)", "\($0.modRevision)", "\($0.value)"]
    }
    return Set(fields.map { $0[Int(range.sortTarget.rawValue)] }).count < found.count
  }
}
