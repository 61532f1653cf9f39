import AssayKit
import Findings
import TestRunning
import Testing

/// The table from the situation to the kind of plan.
@Suite(.deadline)
struct SituationTests {
  private static let all = (0..<16).flatMap { bits in
    Situation.Quorum.allCases.map { quorum in
      Situation(
        isBlocked: bits & 1 != 0,
        isSplit: bits & 2 != 0,
        needsWork: bits & 4 != 0,
        quorum: quorum,
        hasMemberFiles: bits & 8 != 0
      )
    }
  }

  /// Asking for the way of a situation with no row, or with two, ends the program.
  @Test func `every situation matches exactly one row, and every kind of plan is reached`() {
    #expect(Self.all.count == 64)
    #expect(Set(Self.all.map(\.way)) == Set(RecoveryPlan.Way.allCases))
  }

  @Test func `a cluster is dissolved only if its quorum is lost, and it has one history`() {
    let dissolved = Self.all.filter { [.rebuild, .restore].contains($0.way) }
    #expect(dissolved.count == 2)
    #expect(dissolved.allSatisfy { $0.quorum == .lost && !$0.isSplit && !$0.isBlocked })
  }
}
