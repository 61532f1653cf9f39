internal import ByteCoding
package import SchemaFormat

/// What clients were told: every acknowledged write, and the state after it.
///
/// A *count* is a number of writes, from the first.
package struct Ledger {
  /// A key, lease, user, role, alarm or learner.
  package struct Item: Hashable, Sendable {
    let bucket: EtcdBucket
    let name: [UInt8]

    /// Creates an item.
    package init(_ bucket: EtcdBucket, _ name: some Sequence<UInt8>) {
      (self.bucket, self.name) = (bucket, Array(name))
    }

    /// Exists while auth is on.
    static let authEnabled = Self(.auth, "enabled".utf8)

    var text: String { "\(bucket.rawValue) \(printable(name))" }
  }

  /// What a client reads of an item.
  package struct Value: Equatable, Sendable {
    var bytes: [UInt8]
    var lease: Int64
    var revision: Int64

    /// Creates a value; only a key has a lease, and the revision of its last change.
    package init(_ bytes: some Sequence<UInt8> = [UInt8](), lease: Int64 = 0, revision: Int64 = 0) {
      (self.bytes, self.lease, self.revision) = (Array(bytes), lease, revision)
    }
  }

  /// All items that exist.
  package typealias State = [Item: Value]

  /// One acknowledged request.
  struct Write {
    /// Index of its entry; 0 if it is older than a restore.
    var index: UInt64
    /// The revision after it.
    let revision: Int64
    /// The items that it has changed.
    let items: Set<Item>
    /// The state after it.
    let state: State
    /// Whether it depends on a comparison or on a lease.
    var isConditional = false
  }

  /// The writes, after one at place 0 that stands for the empty store.
  private(set) var writes = [Write(index: 0, revision: 1, items: [], state: [:])]

  /// Number of writes.
  var count: Int { writes.count - 1 }
  /// The state after the last write.
  var state: State { writes[count].state }
  /// The revision after the last write.
  var revision: Int64 { writes[count].revision }

  /// Notes a write; nil deletes an item.
  mutating func append(_ changes: [Item: Value?], index: UInt64, isConditional: Bool) {
    var state = state
    for (item, value) in changes { state[item] = value }
    let step: Int64 = changes.keys.contains { $0.bucket == .key } ? 1 : 0
    writes.append(
      Write(
        index: index,
        revision: revision + step,
        items: Set(changes.keys),
        state: state,
        isConditional: isConditional
      )
    )
  }

  /// Forgets the writes of a history that was abandoned.
  mutating func goBack(to count: Int) { writes.removeSubrange((count + 1)...) }

  /// Notes that a new log begins, which has none of the writes so far.
  mutating func beginLog() { for place in writes.indices { writes[place].index = 0 } }

  /// Returns the number of writes up to an entry.
  func count(upTo index: UInt64) -> Int { writes.lastIndex { $0.index <= index } ?? 0 }

  /// Returns the place of the last change of an item among the first writes; 0 if there is none.
  func lastChange(of item: Item, within count: Int) -> Int {
    writes[...count].lastIndex { $0.items.contains(item) } ?? 0
  }

  /// Returns the items of a bucket in the last state, in order.
  func items(in bucket: EtcdBucket) -> [Item] {
    state.keys.filter { $0.bucket == bucket }.sorted { $0.text < $1.text }
  }
}

extension Ledger.State {
  /// Returns the items of some buckets that another state has otherwise, in order.
  func differences(from other: Self, in buckets: Set<EtcdBucket>, withRevisions: Bool)
    -> [Ledger.Item]
  {
    let differing = Set(keys).union(other.keys).filter { item in
      guard buckets.contains(item.bucket) else { return false }
      guard let left = self[item], let right = other[item] else { return true }
      return withRevisions ? left != right : left.bytes != right.bytes || left.lease != right.lease
    }
    return differing.sorted { $0.text < $1.text }
  }
}
