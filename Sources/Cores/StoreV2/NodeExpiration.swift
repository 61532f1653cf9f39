/// A node and the time at which it expires; the earlier expiration is the lesser.
///
/// Nodes with the same time are sorted by path.
///
/// > Deviation: in upstream, their order depends on the shape of the heap, which is random after a
/// > recovery. Two members can then give the same expirations different indexes.
/// >
/// > Source: features.md V2-6; upstream `etcdserver/api/v2store/ttl_key_heap.go`.
struct NodeExpiration: Comparable, Identifiable, Sendable {
  var id: V2NodeID
  var path: String
  var time: V2Time

  static func < (left: Self, right: Self) -> Bool {
    guard left.time == right.time else { return left.time < right.time }
    return left.path.utf8.lexicographicallyPrecedes(right.path.utf8)
  }
}
