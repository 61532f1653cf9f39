internal import ByteCoding

/// Identifies a timer of an ``EventLoop``.
package struct TimerID: Hashable, Sendable {
  fileprivate let number: Int
}

/// Timers, the next one first.
struct TimerQueue {
  private struct Entry: Comparable {
    var deadline: Int64
    var id: TimerID

    /// Timers of one deadline run in the order in which they were added.
    static func < (left: Entry, right: Entry) -> Bool {
      (left.deadline, left.id.number) < (right.deadline, right.id.number)
    }
  }

  /// Entries of canceled timers stay until they are due or take most of the heap.
  private var heap = BinaryHeap<Entry>()
  private var work: [TimerID: () -> Void] = [:]
  private var lastNumber = 0

  /// When the next timer is due; nil without one.
  var next: Int64? { heap.first?.deadline }

  mutating func add(_ deadline: Int64, _ body: @escaping () -> Void) -> TimerID {
    lastNumber += 1
    let id = TimerID(number: lastNumber)
    work[id] = body
    heap.insert(Entry(deadline: deadline, id: id))
    return id
  }

  mutating func cancel(_ id: TimerID) {
    work[id] = nil
    guard heap.count > 64, heap.count > 2 * work.count else { return }
    heap.removeAll { [work] in work[$0.id] == nil }
  }

  /// Takes the next timer that is due at `now`; nil if there is none.
  mutating func take(until now: Int64) -> (() -> Void)? {
    while let first = heap.first, first.deadline <= now {
      _ = heap.popFirst()
      if let body = work.removeValue(forKey: first.id) { return body }
    }
    return nil
  }
}
