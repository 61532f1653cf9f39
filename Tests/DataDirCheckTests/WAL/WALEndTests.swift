import DataDirCheck
import TestRunning
import Testing

/// The table of ends, with every argument; it traps unless exactly one row matches.
@Suite(.deadline)
struct WALEndTests {
  @Test(arguments: WALEnd.Rest.allCases, WALEnd.LastWrite.allCases)
  func `every WAL has one end, and none is known if anything speaks against it`(
    rest: WALEnd.Rest,
    lastWrite: WALEnd.LastWrite
  ) {
    for (wasResumed, isBehind) in [(false, false), (false, true), (true, false), (true, true)] {
      let objections = [wasResumed, isBehind, rest == .short, rest == .full, lastWrite == .damaged]
      let end = WALEnd(rest, lastWrite, wasResumed: wasResumed, isBehind: isBehind)
      #expect(end.isKnown == !objections.contains(true))
    }
  }
}
