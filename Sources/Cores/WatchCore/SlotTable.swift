/// The key of a value in a ``SlotTable``.
protocol SlotKey: Comparable {
  /// A number that no other value of the table has had; later values have higher ones.
  var number: UInt64 { get }
  /// Position of the value in the table; a later value may get the same one.
  var slot: Int { get }

  init(number: UInt64, slot: Int)
}

/// A table that chooses the keys of its values, and so finds them without hashing.
///
/// A slot is used again after its value is removed, but the old key never finds the new value.
struct SlotTable<Key: SlotKey, Value: Sendable>: Sendable {
  private var values: [Value?] = []
  /// For each slot, the number of its key; 0 if it is free.
  private var numbers: [UInt64] = []
  private var freeSlots: [Int] = []
  private var lastNumber: UInt64 = 0

  /// Number of values.
  var count: Int { values.count - freeSlots.count }

  /// The keys, oldest first.
  ///
  /// - Complexity: O(*n* log *n*)
  var keys: [Key] {
    numbers.indices.filter { numbers[$0] != 0 }.map { Key(number: numbers[$0], slot: $0) }.sorted()
  }

  /// Adds a value, and returns its key.
  mutating func insert(_ value: Value) -> Key {
    let slot = freeSlots.popLast() ?? values.count
    if slot == values.count {
      values.append(nil)
      numbers.append(0)
    }
    lastNumber += 1
    (values[slot], numbers[slot]) = (value, lastNumber)
    return Key(number: lastNumber, slot: slot)
  }

  /// Removes a value if it is there.
  mutating func remove(_ key: Key) {
    guard contains(key) else { return }
    (values[key.slot], numbers[key.slot]) = (nil, 0)
    freeSlots.append(key.slot)
  }

  /// Reads or changes a value in place; nil if it was removed.
  ///
  /// Values are added and removed only with ``insert(_:)`` and ``remove(_:)``.
  ///
  /// Reading a field copies the whole value and retains its arrays, which causes cache misses. So
  /// hot paths call mutating methods, which do not copy.
  subscript(key: Key) -> Value? {
    @inline(__always) _read { if contains(key) { yield values[key.slot] } else { yield nil } }
    @inline(__always) _modify {
      if contains(key) {
        yield &values[key.slot]
      } else {
        var removed: Value?
        yield &removed
      }
    }
  }

  private func contains(_ key: Key) -> Bool {
    key.slot < numbers.count && numbers[key.slot] == key.number
  }
}
