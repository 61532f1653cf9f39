import AssayKit
import ByteCoding
import DamageRecipes
import DataDirAdvice
import DataDirCheck
import DataDirComparison
import DataDirRepair
import Environment
import EtcdMessages
import Findings
import Histories
import TestRunning
import TestSupport
import Testing

/// Plans for clusters in which databases are damaged and logs are not.
@Suite(.deadline)
struct MemberRepairTests {
  /// One way to damage a database file.
  enum Damage: CaseIterable {
    /// No page can be read.
    case everything
    /// The meta pages can be read, and no other page.
    case pages
    /// The file is gone.
    case missing
  }

  /// The files of three members, with the databases of some damaged.
  private func files(
    _ damage: Damage,
    of places: Range<Int>,
    in directories: [MembersRecipe.Directory]
  ) throws -> [String: [UInt8]] {
    var files = MembersRecipe.files(of: directories)
    for place in places {
      let path = "m\(place + 1)/member/snap/db"
      let bytes = try #require(files[path])
      let start = damage == .everything ? 0 : 8192
      let noise = [UInt8](repeating: 0x55, count: bytes.count - start)
      files[path] = damage == .missing ? nil : bytes.prefix(start) + noise
    }
    return files
  }

  /// Does what the commands of a plan do to the files; they must be `assay repair`.
  private func carryOut(_ plan: RecoveryPlan, on files: inout [String: [UInt8]]) throws {
    for step in plan.changes where !step.purpose.stopsServer {
      let words = step.command.text.split(separator: " ").map(String.init)
      try #require(words.starts(with: ["assay", "repair"]) && words.last == "--in-place")
      let disk = InMemoryFileSystem(files)
      let repair = try RepairPlanner(disk, runner: SerialRunner())
        .plan(words[2], others: Array(words[3...].dropLast()))
      try Repair(repair, on: disk, runner: SerialRunner()).replaceMember()
      files = disk.files
    }
  }

  @Test func `entries behind damage count as lost, although no commit index reaches them`() throws {
    var directories = MembersRecipe.healthy
    for place in directories.indices {
      for index in UInt64(13)...15 {
        let entry = Entry(type: .normal, term: 2, index: index, data: nil)
        directories[place].image.records.append(.entry(entry))
      }
    }
    var files = MembersRecipe.files(of: directories)
    for path in files.keys where path.hasSuffix(".wal") {
      let put = try #require(files[path]?.firstRange(of: Array("/0/version".utf8)))
      files[path]?[put.lowerBound] ^= 1
    }
    let (disk, runner) = (InMemoryFileSystem(files), SerialRunner())
    let reports = try ["m1", "m2", "m3"].map { try Verifier(disk, runner: runner).verify($0) }
    let comparison = try MemberComparer(disk).compare(
      reports.compactMap { try SourceReader($0, on: disk, progress: SilentProgress()) }
    )
    let best = try #require(comparison?.sources.first)
    #expect(best.keptIndex == 12 && best.lostEntryCount == 3)
  }

  /// Checks that a plan loses nothing, and that every member can start once it was carried out.
  private func checkNothingIsLost(_ files: [String: [UInt8]]) throws {
    let paths = ["m1", "m2", "m3"]
    let recovery = try recovered(files, paths)
    let plan = recovery.plan
    #expect(recovery.comparison?.sources.first?.lostEntryCount == 0)
    #expect(plan.summary.hasSuffix(": nothing is lost."), "\(plan.summary)")
    #expect(plan.steps.allSatisfy { $0.lossText == nil })
    var repaired = files
    try carryOut(plan, on: &repaired)
    let after = try recovered(repaired, paths)
    #expect(after.plan.summary == "Start m1, m2 and m3: no committed entry is missing.")
  }

  /// A database that is only missing is no damage: its server makes it again.
  @Test(arguments: Damage.allCases.filter { $0 != .missing }, 2...3)
  func `damaged databases cost nothing if the logs reach back to the first entry`(
    damage: Damage,
    count: Int
  ) throws {
    var directories = MembersRecipe.healthy
    if count == 2 { directories[2].image.rollBack(to: 10) }
    try checkNothingIsLost(try files(damage, of: 0..<count, in: directories))
  }

  @Test(arguments: Damage.allCases)
  func `the database of a member that is behind serves those whose logs were purged`(
    damage: Damage
  ) throws {
    var directories = MembersRecipe.healthy
    for place in 0...1 { directories[place].image.purge(before: 9) }
    directories[2].image.rollBack(to: 10)
    try checkNothingIsLost(try files(damage, of: 0..<2, in: directories))
  }

  @Test(arguments: [7, 8] as [UInt64])
  func `a database that shares nothing with the purged log is used, and proves nothing`(
    last: UInt64
  )
    throws
  {
    var directories = MembersRecipe.healthy
    for place in 0...1 { directories[place].image.purge(before: 9) }
    directories[2].image.rollBack(to: last)
    let plan = try recovered(try files(.pages, of: 0..<2, in: directories), ["m1", "m2", "m3"]).plan
    #expect(plan.summary.contains("go on alone") && plan.options[0].grade == .unproven)
    #expect(plan.options[0].losses.unservedKeys == [])
    #expect(Set(plan.options[0].steps.filter(\.purpose.setsAside).map(\.directory)).count == 2)
  }
}
