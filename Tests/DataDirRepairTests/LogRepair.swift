import DataDirRepair
import Environment
import Testing

extension RepairPlan {
  /// Plans what `assay wal repair` does.
  init(ofLog path: String, on disk: InMemoryFileSystem) throws {
    self = try RepairPlanner(disk, runner: SerialRunner()).plan(
      path,
      goal: RepairGoal { $0.scope = .log }
    )
  }

  var isSound: Bool { if case .sound = verdict { true } else { false } }
  var isRefused: Bool { if case .refused = verdict { true } else { false } }
  var steps: [RepairStep] { if case .repair(let steps, _) = verdict { steps } else { [] } }

  /// The cut that carries the plan out; the plan must do no more.
  func cut(on disk: InMemoryFileSystem) throws -> LogCut {
    try #require(try LogCut(self, on: disk), "\(verdict)")
  }
}
