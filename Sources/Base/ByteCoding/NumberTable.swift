/// Finds the number of a key by its hash; the caller keeps the keys.
///
/// A slot has the upper half of the hash beside the number, so a search looks at no key but the right
/// one. A number lies in the slot that its hash names, or in the next free one.
package struct NumberTable: Sendable {
  private struct Slot: BitwiseCopyable {
    /// The upper half of the hash; never 0 in a slot that is used.
    var hash: UInt32 = 0
    var number: UInt32 = 0
  }

  /// How many lookups ahead a slot is prefetched, so that it is cached when it is needed.
  package static let prefetchDistance = 8

  private var slots = [Slot](repeating: Slot(), count: 8)
  private var count = 0

  /// Allocated memory in bytes.
  package var byteCount: Int { slots.capacity * MemoryLayout<Slot>.stride }

  /// Creates an empty table.
  package init() {}

  /// Returns the number with this hash that satisfies the predicate; nil if there is none.
  ///
  /// - Complexity: O(1) expected
  package func find(_ whole: UInt64, where isMeant: (UInt32) -> Bool) -> UInt32? {
    let hash = Self.half(of: whole)
    var place = home(of: hash)
    while case let slot = slots[place], slot.hash != 0 {
      if slot.hash == hash, isMeant(slot.number) { return slot.number }
      place = next(after: place)
    }
    return nil
  }

  /// Adds a number that the table does not have.
  ///
  /// - Complexity: O(1) amortized
  package mutating func insert(_ number: UInt32, _ hash: UInt64) {
    count += 1
    if count * 4 > slots.count * 3 { reserveCapacity(count * 2) }
    put(Slot(hash: Self.half(of: hash), number: number))
  }

  /// Removes a number, and moves later ones into the gap so that a search still reaches them.
  ///
  /// - Precondition: The table has the number.
  package mutating func remove(_ number: UInt32, _ whole: UInt64) {
    let hash = Self.half(of: whole)
    var gap = home(of: hash)
    while slots[gap].hash != hash || slots[gap].number != number {
      precondition(slots[gap].hash != 0, "number \(number) is not in the table")
      gap = next(after: gap)
    }
    var place = next(after: gap)
    while case let slot = slots[place], slot.hash != 0 {
      if distance(from: home(of: slot.hash), to: place) >= distance(from: gap, to: place) {
        (slots[gap], gap) = (slot, place)
      }
      place = next(after: place)
    }
    slots[gap] = Slot()
    count -= 1
  }

  /// Reserves capacity for this many entries.
  package mutating func reserveCapacity(_ numberCount: Int) {
    guard numberCount * 3 / 2 > slots.count else { return }
    let old = slots
    slots = []
    slots.reserveLargeCapacity(numberCount * 3 / 2)
    slots.append(contentsOf: repeatElement(Slot(), count: numberCount * 3 / 2))
    for slot in old where slot.hash != 0 { put(slot) }
  }

  /// Starts to load the slot of a hash into the processor's cache.
  package func prefetch(_ hash: UInt64) {
    slots.prefetch(at: home(of: Self.half(of: hash)))
  }

  private static func half(of hash: UInt64) -> UInt32 { UInt32(hash >> 32) | 1 }

  private mutating func put(_ slot: Slot) {
    var place = home(of: slot.hash)
    while slots[place].hash != 0 { place = next(after: place) }
    slots[place] = slot
  }

  private func home(of hash: UInt32) -> Int { Int((UInt64(hash) &* UInt64(slots.count)) >> 32) }

  private func next(after place: Int) -> Int { place &+ 1 == slots.count ? 0 : place &+ 1 }

  private func distance(from first: Int, to last: Int) -> Int {
    last >= first ? last - first : last + slots.count - first
  }
}
