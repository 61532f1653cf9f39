internal import Environment
internal import Synchronization
internal import SystemIO
import TestRunning
internal import Testing

@Suite(.deadline)
struct ThreadRunnerTests {
  /// Does work of varying length, so that later pieces often finish first.
  @Sendable private func work(_ piece: Int) -> [Int] {
    var value = piece
    for _ in 0..<(piece * 7919 % 13 * 500) { value = value &* 31 &+ 1 }
    return [piece, value]
  }

  @Test(arguments: [1, 2, 3, 8], [0, 1, 2, 5, 200])
  func `results come in order and equal the serial runner's`(workers: Int, count: Int) {
    var serial: [[Int]] = []
    SerialRunner().inOrder(count, work) { result in
      serial.append(result)
      return true
    }
    var threaded: [[Int]] = []
    ThreadRunner(workerCount: workers).inOrder(count, work) { result in
      threaded.append(result)
      return true
    }
    #expect(threaded == serial)
  }

  @Test(arguments: [1, 2, 8])
  func `a consumer that has enough ends the work soon`(workers: Int) {
    let started = Counter()
    var consumed = 0
    ThreadRunner(workerCount: workers).inOrder(
      10_000,
      { piece in
        started.add(1)
        return piece
      }
    ) { piece in
      consumed += 1
      return piece < 20
    }
    #expect(consumed == 21)
    #expect(started.value <= 21 + 3 * workers)
  }

  @Test func `no more than two pieces a worker run ahead of the consumer`() {
    let started = Counter()
    var furthest = 0
    ThreadRunner(workerCount: 4).inOrder(
      300,
      { piece in
        started.add(1)
        return piece
      }
    ) { piece in
      furthest = max(furthest, started.value - piece)
      return true
    }
    #expect(started.value == 300)
    #expect(furthest <= 2 * 4 + 1)
  }

  @Test func `a consumer may start work of its own`() {
    let runner = ThreadRunner(workerCount: 3)
    var sums: [Int] = []
    runner.inOrder(20, { $0 }) { outer in
      var sum = 0
      runner.inOrder(outer, { $0 + 1 }) { inner in
        sum += inner
        return true
      }
      sums.append(sum)
      return true
    }
    #expect(sums == (0..<20).map { $0 * ($0 + 1) / 2 })
  }

  @Test(arguments: [1, 2], [0, 1, 500])
  func `a pipe hands on all items in order`(workers: Int, count: Int) {
    var items: [Int] = []
    ThreadRunner(workerCount: workers).pipe { (send: (Int) -> Bool) in
      for item in 0..<count where !send(item) { return }
    } consume: { item in
      items.append(item)
      return true
    }
    #expect(items == Array(0..<count))
  }

  @Test(arguments: [1, 2])
  func `an endless producer ends a few items after its consumer`(workers: Int) {
    let sent = Counter()
    ThreadRunner(workerCount: workers).pipe { (send: (Int) -> Bool) in
      while send(sent.value) { sent.add(1) }
    } consume: { item in
      item < 100
    }
    #expect((100..<110).contains(sent.value))
  }

  @Test(arguments: [1, 2], [[], [1], [2], [1, 2]])
  func `work that runs together gives the first value, or the first error`(
    workers: Int,
    failing: [Int]
  ) {
    struct Failure: Error { let piece: Int }
    let ended = Counter()
    let result = Result {
      try ThreadRunner(workerCount: workers).together {
        if failing.contains(1) { throw Failure(piece: 1) }
        return "first"
      } and: {
        if failing.contains(2) { throw Failure(piece: 2) }
        ended.add(1)
      }
    }
    switch result {
    case .success(let value): #expect(failing.isEmpty && value == "first" && ended.value == 1)
    case .failure(let error): #expect((error as? Failure)?.piece == failing.first ?? 0)
    }
  }

  @Test func `there is at least one worker by default`() {
    #expect(ThreadRunner().workerCount >= 1)
    #expect(ThreadRunner(workerCount: -3).workerCount == 1)
  }
}

/// A counter that several threads can use.
private final class Counter: Sendable {
  private let count = Atomic<Int>(0)
  var value: Int { count.load(ordering: .sequentiallyConsistent) }
  func add(_ amount: Int) { count.add(amount, ordering: .sequentiallyConsistent) }
}
