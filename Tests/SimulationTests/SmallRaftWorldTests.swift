internal import LawCatalog
internal import Simulation
import TestRunning
import Testing

@Suite(.deadline)
struct SmallRaftWorldTests {
  @Test(arguments: SmallRaftWorld.all)
  func `a small group keeps the laws of raft, whatever happens first`(small: SmallRaftWorld) throws
  {
    let stateMax = 10_000
    let report = try small.explore(stateMax: stateMax)
    #expect(report.violation == nil, "\(report)")
    let isDeep = report.isExhausted || report.depth == small.depth
    #expect(isDeep || report.stateCount >= stateMax, "\(report)")
  }
}
