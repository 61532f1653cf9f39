import DamageRecipes
import DataDirCheck
import DataDirRepair
import Environment
import TestRunning
import Testing
import WALFormat

/// Repairs that are interrupted: a file operation fails, then the power.
@Suite(.deadline)
struct WALRepairCrashTests {
  private static let operations: [InMemoryFileSystem.Operation] = [
    .create, .write, .truncate, .sync, .rename, .read, .open, .list,
  ]

  /// A log without a snapshot, from which every release can rebuild the database.
  private let log: LogBuilder = {
    var log = LogBuilder()
    log.join()
    for _ in 0..<2 {
      for _ in 0..<3 { log.put() }
      log.cut()
    }
    log.put()
    return log
  }()

  /// Returns a truncated log, and the bytes of its last segment.
  private func cutDisk() -> (disk: InMemoryFileSystem, path: String, bytes: [UInt8]) {
    let path = "demo/" + log.lastPath
    let bytes = Array(log.current.bytes.dropLast(3))
    var files: [String: [UInt8]] = [:]
    for (name, content) in log.files() { files["demo/" + name] = content }
    files[path] = bytes
    // A member without a database yet, so that only the log matters.
    files["demo/member/snap/db.tmp.1"] = [1, 2, 3]
    return (InMemoryFileSystem(files), path, bytes)
  }

  /// Runs a repair, which may fail only with the error that the disk was told to give.
  private static func isDone(_ repair: () throws -> Void) -> Bool {
    do {
      try repair()
      return true
    } catch {
      #expect("\(error)".contains("told to"))
      return false
    }
  }

  @Test(arguments: operations, 1...8)
  func `an interrupted repair in place keeps the old segment`(
    operation: InMemoryFileSystem.Operation,
    count: Int
  ) throws {
    let (disk, path, bytes) = cutDisk()
    let plan = try RepairPlan(ofLog: "demo", on: disk)
    try #require(!plan.isRefused, "\(plan.verdict)")
    let repair = try plan.repair(on: disk)
    disk.fail(operation, at: count, with: .failed(path: "", operation: "test", reason: "told to"))
    let isDone = Self.isDone { try repair.replaceMember() }
    disk.crash()
    let (files, old) = (disk.files, path.replacing("/member/", with: "/member.before-repair/"))
    if isDone { #expect(files[old] == bytes && files[path] != bytes) }
    #expect(files.values.contains(bytes))
  }

  @Test(arguments: operations, 1...8)
  func `a new directory gets its name only when it is complete`(
    operation: InMemoryFileSystem.Operation,
    count: Int
  ) throws {
    let (disk, _, _) = cutDisk()
    let before = disk.files
    let plan = try RepairPlan(ofLog: "demo", on: disk)
    try #require(!plan.isRefused, "\(plan.verdict)")
    disk.fail(operation, at: count, with: .failed(path: "", operation: "test", reason: "told to"))
    let isDone = Self.isDone { try plan.repair(on: disk).write(to: "repaired") }
    disk.crash()
    #expect(before.allSatisfy { disk.files[$0.key] == $0.value })
    guard isDone || disk.files.keys.contains(where: { $0.hasPrefix("repaired/") }) else { return }
    let result = try RepairPlan(ofLog: "repaired", on: InMemoryFileSystem(disk.files))
    #expect(result.report.facts.walLastIndex == log.nextIndex - 1)
    guard case .sound = result.verdict else {
      Issue.record("the new directory is \(result.verdict)")
      return
    }
  }
}
