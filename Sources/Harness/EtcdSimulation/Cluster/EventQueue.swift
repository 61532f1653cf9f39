internal import ByteCoding

/// What will happen, by time; events of the same time keep their order.
struct EventQueue<Event> {
  /// The place of an event; small, because a heap copies its items often.
  private struct Item: Comparable {
    var time: Int
    var number: UInt64
    var slot: Int

    static func < (left: Item, right: Item) -> Bool {
      (left.time, left.number) < (right.time, right.number)
    }
  }

  private var heap = BinaryHeap<Item>()
  private var events: [Event?] = []
  private var freeSlots: [Int] = []
  private var lastNumber: UInt64 = 0

  /// Time of the next event.
  var nextTime: Int? { heap.first?.time }

  /// Adds an event.
  mutating func add(_ event: Event, at time: Int) {
    lastNumber += 1
    let slot = freeSlots.popLast() ?? events.count
    if slot == events.count { events.append(event) } else { events[slot] = event }
    heap.insert(Item(time: time, number: lastNumber, slot: slot))
  }

  /// Removes and returns the next event.
  mutating func next() -> (time: Int, event: Event)? {
    guard let first = heap.popFirst(), let event = events[first.slot].take() else { return nil }
    freeSlots.append(first.slot)
    return (first.time, event)
  }
}
