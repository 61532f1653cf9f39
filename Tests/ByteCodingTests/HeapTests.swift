import ByteCoding
import TestRunning
import TestSupport
import Testing

@Suite(.deadline)
struct HeapTests {
  private struct Item: Comparable, Identifiable {
    var id: UInt64
    var rank: UInt64

    static func < (left: Item, right: Item) -> Bool {
      (left.rank, left.id) < (right.rank, right.id)
    }
  }

  @Test(arguments: 1...20 as ClosedRange<UInt64>)
  func `a heap gives up its least element first`(seed: UInt64) {
    var random = SeededGenerator(seed: seed)
    var heap = BinaryHeap<UInt64>()
    var model: [UInt64] = []
    for _ in 0..<300 {
      let number = random.next() % 50
      if number == 0 {
        heap.removeAll { $0 % 3 == 0 }
        model.removeAll { $0 % 3 == 0 }
      } else if random.next() % 3 == 0 {
        #expect(heap.popFirst() == (model.isEmpty ? nil : model.removeFirst()))
      } else {
        heap.insert(number)
        model = (model + [number]).sorted()
      }
      #expect(heap.count == model.count && heap.first == model.first)
    }
  }

  @Test(arguments: 1...20 as ClosedRange<UInt64>)
  func `a keyed heap has the last element of each id, the least one first`(seed: UInt64) {
    var random = SeededGenerator(seed: seed)
    var heap = KeyedHeap<Item>()
    var model: [UInt64: Item] = [:]
    for _ in 0..<300 {
      let item = Item(id: random.next() % 24, rank: random.next() % 20)
      let isRemoved = random.next() % 4 == 0
      if isRemoved { heap.remove(item.id) } else { heap.update(item) }
      model[item.id] = isRemoved ? nil : item
      #expect(heap.count == model.count && heap.first == model.values.min())
      #expect(heap[item.id] == model[item.id] && heap.misplaced == nil)
    }
  }
}
