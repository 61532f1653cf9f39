import SystemIO
import TestRunning
import Testing

@Suite(.deadline)
struct PatienceTests {
  @Test(arguments: [(0.0, 10.0), (1, 10), (4, 40)])
  func `patience lasts longer by the load of a busy machine`(load: Double, seconds: Double) {
    var (patience, time) = (Patience(seconds: 10), 0.0)
    while patience.lasts(at: time, load: load) { time += 0.01 }
    #expect(time.rounded() == seconds)
  }

  @Test func `the time for which this process was suspended does not count`() {
    var (patience, time) = (Patience(seconds: 10), 3_600.0)
    while patience.lasts(at: time, load: 0) { time += 0.1 }
    #expect(time.rounded() == 3_610)
  }
}
