/// A group of watchers, indexed by the keys that they watch.
///
/// > Source: features.md W-11; upstream `server/storage/mvcc/watcher_group.go`, `watcherGroup`.
package struct WatcherGroup: Sendable {
  private var byKey: [[UInt8]: Set<WatcherSerial>] = [:]
  private var byRange = IntervalTree<Set<WatcherSerial>>()
  /// All watchers of the group, unordered.
  package private(set) var members: Set<WatcherSerial> = []

  /// Creates an empty group.
  package init() {}

  /// Number of watchers.
  package var count: Int { members.count }

  /// Whether a watcher is in the group.
  package func contains(_ serial: WatcherSerial) -> Bool { members.contains(serial) }

  /// Adds a watcher.
  ///
  /// - Precondition: The watcher is not in the group.
  /// - Complexity: O(log *n*)
  package mutating func insert(_ serial: WatcherSerial, _ range: WatchRange) {
    let isNew = members.insert(serial).inserted
    precondition(isNew, "watcher \(serial.number) is added twice")
    switch range {
    case .key(let key): byKey[key, default: []].insert(serial)
    case .range(let first, let end):
      let found = byRange.modify(first: first, end: end) { $0.insert(serial) }
      if found == nil { byRange.insert([serial], first: first, end: end) }
    }
  }

  /// Removes a watcher if it is in the group.
  ///
  /// - Returns: Whether the watcher was in the group.
  /// - Complexity: O(log *n*)
  @discardableResult
  package mutating func remove(_ serial: WatcherSerial, _ range: WatchRange) -> Bool {
    guard members.remove(serial) != nil else { return false }
    switch range {
    case .key(let key):
      byKey[key]?.remove(serial)
      if byKey[key]?.isEmpty == true { byKey[key] = nil }
    case .range(let first, let end):
      let isEmpty = byRange.modify(first: first, end: end) {
        $0.remove(serial) != nil && $0.isEmpty
      }
      if isEmpty == true { byRange.remove(first: first, end: end) }
    }
    return true
  }

  /// Calls a closure with every watcher of a key, in no particular order.
  ///
  /// - Complexity: O(log *n* + *m*) for *m* watchers
  package func watchers(of key: [UInt8], _ body: (WatcherSerial) -> Void) {
    for serial in byKey[key] ?? [] { body(serial) }
    if !byRange.isEmpty { byRange.stab(key) { $0.forEach(body) } }
  }

  /// Throws if the tree of ranges violates an invariant.
  ///
  /// - Complexity: O(*n*)
  package func checkInvariants() throws(BrokenWatchInvariant) {
    try byRange.checkInvariants()
  }
}
