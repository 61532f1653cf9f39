internal import ByteCoding
package import SchemaFormat

/// State of a user key after its last row so far.
package struct KeyState: Sendable {
  /// Main revision of the last row.
  package var main: Int64
  /// Sub revision of the last row.
  package var sub: Int64
  /// `create_revision` of the last row; 0 after a tombstone.
  package var createRevision: Int64
  /// `version` of the last row; 0 after a tombstone.
  package var version: Int64
  /// Lease of the last row.
  package var lease: Int64
  /// Position of the last row in the bucket, counted from zero.
  package var ordinal: UInt32
  /// Whether the last row is a tombstone.
  package var isDeleted: Bool
  /// Whether it has a tombstone at the main revision of its last row.
  package var hasTombstone: Bool

  /// The last row's revision.
  package var revision: Revision { Revision(main: main, sub: sub) }
}

/// A hash table of user keys with their states, numbered in the order in which they were added.
///
/// It uses a few arrays, so that keys need no objects of their own.
package struct KeyTable: Sendable {
  private var numbers = NumberTable()
  /// Where each key ends in the arena.
  private var ends: [Int] = []
  private var arena: [UInt8] = []
  /// State of each key, by number.
  package var states: [KeyState] = []

  /// Creates an empty table.
  package init() {}

  /// Number of keys.
  package var count: Int { ends.count }

  /// The bytes of a key.
  package func key(_ number: Int) -> [UInt8] { Array(arena[range(number)]) }

  /// Finds a key's number; nil if the table does not have the key.
  ///
  /// - Complexity: O(1) expected; the hash has a random seed for each process
  package func number(of key: RawSpan, hash: UInt64) -> Int? {
    numbers.find(hash) { arena.rawSpan.extracting(range(Int($0))).isEqual(to: key) }.map(Int.init)
  }

  /// The state of a key; nil if the table does not have the key.
  func state(of key: [UInt8]) -> KeyState? {
    number(of: key.rawSpan, hash: key.rawSpan.tableHash).map { states[$0] }
  }

  /// Starts to load the place of a key into the processor's cache.
  func prefetch(_ hash: UInt64) { numbers.prefetch(hash) }

  /// Adds a key that is not in the table, with its first state.
  ///
  /// - Complexity: O(1) amortized
  package mutating func insert(_ key: RawSpan, hash: UInt64, state: KeyState) {
    numbers.insert(UInt32(count), hash)
    arena.append(key)
    ends.append(arena.count)
    states.append(state)
  }

  /// Reserves capacity for `keyCount` keys; unused capacity does not become resident memory.
  mutating func reserveCapacity(_ keyCount: Int, keyByteCount: Int) {
    ends.reserveLargeCapacity(keyCount)
    states.reserveLargeCapacity(keyCount)
    arena.reserveLargeCapacity(keyByteCount)
  }

  private func range(_ number: Int) -> Range<Int> {
    (number == 0 ? 0 : ends[number - 1])..<ends[number]
  }
}
