import PropertyTesting
import RepairLaws
import TestRunning
import Testing
import ToolDriver

@Suite(.deadline)
struct UnequalMembersTests {
  @Test func `a lagging member or a former leader is no error, whichever is named first`() throws {
    try Law("healthy members need nothing", cases: triesAllCases ? 8 : 2) { choices in
      let scratch = try Scratch()
      try Outage.writeUndamaged(to: scratch.path("c"), choices)
      let paths = ["m1", "m2", "m3"].map { scratch.path("c/" + $0) }
      for words in [["verify"] + paths, ["repair"] + paths, ["repair"] + paths.reversed()] {
        let run = try Tool.assay(words)
        try choices.hold(run.status == 0, "\(run)")
      }
    }.checkSeeded()
  }
}
