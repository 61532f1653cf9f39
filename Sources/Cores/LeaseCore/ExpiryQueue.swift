internal import ByteCoding

/// A priority queue of leases, ordered by time.
///
/// Among equal times the lower id comes first. So the order depends only on the content of the
/// queue, not on its history.
///
/// > Source: features.md LS-11; upstream `server/lease/lease_queue.go`, `LeaseExpiredNotifier`.
package struct ExpiryQueue: Sendable {
  /// A lease and its time in the queue.
  package struct Item: Hashable, Comparable, Identifiable, Sendable {
    /// The lease.
    package let id: LeaseID
    /// Time at which the lease expires, or needs a checkpoint.
    package let time: Instant

    package static func < (left: Item, right: Item) -> Bool {
      left.time != right.time ? left.time < right.time : left.id < right.id
    }
  }

  private var heap = KeyedHeap<Item>()

  /// Creates an empty queue.
  package init() {}

  /// Number of leases.
  package var count: Int { heap.count }

  /// The lease with the earliest time.
  package var first: Item? { heap.first }

  /// Time of a lease; nil if it is not in the queue.
  package func time(of id: LeaseID) -> Instant? { heap[id]?.time }

  /// Adds a lease to the queue, or changes its time.
  ///
  /// - Complexity: O(log *n*)
  package mutating func update(_ id: LeaseID, to time: Instant) {
    heap.update(Item(id: id, time: time))
  }

  /// Removes a lease if it is in the queue.
  ///
  /// - Complexity: O(log *n*)
  package mutating func remove(_ id: LeaseID) { heap.remove(id) }

  /// Empties the queue.
  package mutating func removeAll() { heap = KeyedHeap() }

  /// Throws if a lease is out of order, or cannot be found by its id.
  ///
  /// - Complexity: O(*n*)
  package func checkInvariants() throws(BrokenLeaseInvariant) {
    guard let item = heap.misplaced else { return }
    throw BrokenLeaseInvariant(message: "lease \(item.id) has a wrong position in its queue")
  }
}
