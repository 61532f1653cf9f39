import LoadGeneration
import TestRunning
import TestSupport
import Testing

@Suite(.deadline)
struct LatenciesTests {
  @Test(arguments: [1, 2, 10, 999, 5_000])
  func `quantiles are at most a 64th too high, and octaves are exact`(count: Int) {
    var random = SeededGenerator(seed: UInt64(count))
    let times = (0..<count).map { _ in random.below(2 << random.below(30)) }.sorted()
    var latencies = Latencies()
    for time in times { latencies.add(time) }
    for share in [1, 500, 900, 990, 999, 1_000] {
      let exact = times[(count * share + 999) / 1_000 - 1]
      #expect((exact...exact + exact / 64).contains(latencies.quantile(perMille: share)))
    }
    for row in latencies.octaves {
      #expect(row.count == times.count { (row.below / 2..<row.below).contains($0) })
    }
    #expect(latencies.octaves.reduce(0) { $0 + $1.count } == count)
    #expect(latencies.mean == times.reduce(0, +) / count)
  }
}
