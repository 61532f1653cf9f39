import DataDirRepair
import Environment
import Testing

extension RepairPlan {
  /// Plans what `assay repair --no-bump` does, which keeps the segments where it can.
  init(ofLog path: String, on disk: InMemoryFileSystem) throws {
    self = try RepairPlanner(disk, runner: SerialRunner()).plan(
      path,
      goal: RepairGoal { $0.keepsRevision = true }
    )
  }

  var isSound: Bool { if case .sound = verdict { true } else { false } }
  var isRefused: Bool { if case .refused = verdict { true } else { false } }
  var steps: [RepairStep] { if case .repair(let steps, _) = verdict { steps } else { [] } }

  /// The writer of the plan, which must have steps.
  func repair(on disk: InMemoryFileSystem) throws -> Repair<SerialRunner> {
    try #require(!steps.isEmpty, "\(verdict)")
    return Repair(self, on: disk, runner: SerialRunner())
  }
}

extension InMemoryFileSystem {
  /// Returns the bytes of a file, without the megabytes that a last segment reserves.
  func bytes(of path: String) throws -> [UInt8] {
    let file = try open(path)
    return try file.bytes(at: 0, byteCount: min(file.byteCount, 1 << 20))
  }

  /// Returns whether a segment has these records, and the reserve of zeros after them.
  func hasReserve(in path: String, after records: some Collection<UInt8>) throws -> Bool {
    let bytes = try bytes(of: path)
    return try status(path).byteCount == 64_000_000 && bytes.starts(with: records)
      && bytes.dropFirst(records.count).prefix(1 << 14).allSatisfy { $0 == 0 }
  }
}
