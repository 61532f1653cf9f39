import SystemIO
import TestRunning
import Testing

@testable import Networking

@Suite(.deadline)
struct EventLoopTests {
  @Test func `timers run in the order of their deadlines, and canceled ones never`() throws {
    try onLoop { loop, end in
      var order: [Int64] = []
      for delay in [30, 10, 20, 0, 10] as [Int64] {
        loop.after(milliseconds: delay) { order.append(delay) }
      }
      for delay in 0..<500 {
        loop.cancel(loop.after(milliseconds: Int64(delay % 40)) { order.append(-1) })
      }
      loop.after(milliseconds: 50) {
        #expect(order == [0, 10, 10, 20, 30])
        end()
      }
    }
  }

  @Test func `a timer that starts itself again lets others run`() throws {
    try onLoop { loop, end in
      func again() { loop.after(milliseconds: 0, again) }
      again()
      loop.after(milliseconds: 10, end)
    }
  }

  @Test func `a mailbox takes what threads send, each thread's values in order`() throws {
    try onLoop { loop, end in
      var received = [[Int]](repeating: [], count: 4)
      let mailbox = loop.mailbox { (value: (thread: Int, number: Int)) in
        received[value.thread].append(value.number)
        guard received.allSatisfy({ $0.count == 1000 }) else { return }
        #expect(received.allSatisfy { $0 == Array(0..<1000) })
        end()
      }
      for thread in 0..<4 {
        _ = SystemThread { for number in 0..<1000 { mailbox.send((thread, number)) } }
      }
    }
  }

  @Test func `a loop polls while events follow each other closely, and rarely if it finds none`() {
    func attemptCount(_ isShort: (_ number: Int, _ polls: Bool) -> Bool) -> Int {
      var polling = BusyPolling()
      return (0..<10_000).count { number in
        let polls = polling.isWorthIt
        polling.waitEnded(isShort: isShort(number, polls))
        return polls
      }
    }
    #expect(attemptCount { _, _ in false } == 0)
    #expect(attemptCount { number, _ in number % 100 != 0 } > 9_800)
    // On a shared processor, the polling itself keeps the client from sending.
    #expect(attemptCount { _, polls in !polls } < 50)
  }

  @Test(arguments: [1, 3])
  func `a pool returns each result to its caller, in order if it has one thread`(count: Int) throws
  {
    let loop = try EventLoop()
    let pool = ThreadPool(on: loop, threadCountMax: count)
    var numbers: [Int] = []
    for number in 0..<100 {
      pool.run {
        number * number
      } done: { square in
        #expect(square == number * number)
        numbers.append(number)
      }
    }
    withExtendedLifetime(pool) { loop.run { numbers.count == 100 } }
    #expect((count == 1 ? numbers : numbers.sorted()) == Array(0..<100))
  }
}
