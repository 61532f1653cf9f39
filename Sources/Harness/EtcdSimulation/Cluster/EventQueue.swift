/// What will happen, by time; events of the same time keep their order.
struct EventQueue<Event> {
  /// The place of an event; small, because a heap copies its items often.
  private struct Item {
    var time: Int
    var number: UInt64
    var slot: Int

    func precedes(_ other: Item) -> Bool {
      time < other.time || time == other.time && number < other.number
    }
  }

  private var heap: [Item] = []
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
    heap.append(Item(time: time, number: lastNumber, slot: slot))
    var place = heap.count - 1
    while place > 0, heap[place].precedes(heap[(place - 1) / 2]) {
      heap.swapAt(place, (place - 1) / 2)
      place = (place - 1) / 2
    }
  }

  /// Removes and returns the next event.
  mutating func next() -> (time: Int, event: Event)? {
    guard let first = heap.first, let event = events[first.slot].take() else { return nil }
    freeSlots.append(first.slot)
    heap.swapAt(0, heap.count - 1)
    heap.removeLast()
    var place = 0
    while true {
      var least = place
      for child in 2 * place + 1...2 * place + 2
      where child < heap.count && heap[child].precedes(heap[least]) { least = child }
      if least == place { break }
      heap.swapAt(place, least)
      place = least
    }
    return (first.time, event)
  }
}
