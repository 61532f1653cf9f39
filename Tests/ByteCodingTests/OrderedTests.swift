import ByteCoding
import TestRunning
import TestSupport
import Testing

@Suite("Ordered", .deadline)
struct OrderedTests {
  @Test(arguments: 0..<50 as Range<UInt64>)
  func `elements are in order, and equal ones keep theirs`(seed: UInt64) {
    var random = SeededGenerator(seed: seed)
    let count = random.below(200)
    let elements = (0..<count).map { (rank: random.below(10), place: $0) }
    let ordered = elements.ordered { $0.rank < $1.rank }
    #expect(ordered.map(\.place).sorted() == Array(0..<count))
    let pairs = zip(ordered, ordered.dropFirst())
    #expect(pairs.allSatisfy { ($0.rank, $0.place) < ($1.rank, $1.place) })
  }
}
