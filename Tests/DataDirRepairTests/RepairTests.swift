import DamageRecipes
import DataDirRepair
import DataDirWriting
import Environment
import EtcdMessages
import Synchronization
import SystemIO
import TestRunning
import TestSupport
import Testing

/// Counts how often a log is applied.
private final class ReplayCounter: ProgressSink {
  private let begun = Mutex(0)

  var count: Int { begun.withLock { $0 } }

  func begin(_ label: String, total: Int, in unit: ProgressUnit) {
    if label == "replay" { begun.withLock { $0 += 1 } }
  }

  func advance(by count: Int) {}
}

/// Repairs of whole members in memory; `RepairedMemberTests` starts real servers on the results.
@Suite(.deadline)
struct RepairTests {
  /// What is damaged, and what the repair then has to do.
  enum Damage: String, CaseIterable, Sendable {
    /// The database is gone, so it is written anew.
    case noDatabase
    /// The log is damaged before the database's last entry, so a new one begins after it.
    case oldEntry
    /// The end of the log is torn.
    case tornEnd
    /// A value in the database is not what was written.
    case changedValue
  }

  private static let database = "demo/member/snap/db"

  /// Returns the files of a damaged member.
  private static func files(_ damage: Damage) throws -> [String: [UInt8]] {
    var files: [String: [UInt8]] = [:]
    for (path, bytes) in MemberImage().files() { files["demo/" + path] = bytes }
    let segment = try #require(files.keys.first { $0.hasSuffix(".wal") })
    switch damage {
    case .noDatabase: files[database] = nil
    case .oldEntry:
      let end = try #require(files[segment]?.lastIndex { $0 != 0 })
      files[segment]?[end / 2] ^= 1
    case .tornEnd:
      let end = try #require(files[segment]?.lastIndex { $0 != 0 })
      // The start of a further entry of 1,024 bytes, whose later sectors are zeros.
      let start: [UInt8] = [0, 4, 0, 0, 0, 0, 0, 0, 8, 2, 0x10, 1, 0x1a, 0xf9, 7, 8]
      files[segment]?.replaceSubrange(end / 8 * 8 + 8..<end / 8 * 8 + 24, with: start)
    case .changedValue:
      let end = try #require(files[database]?.lastIndex { $0 != 0 })
      files[database]?[end] ^= 1
    }
    return files
  }

  /// Returns the files of a member that a real server has written.
  private static func realFiles() throws -> [String: [UInt8]] {
    let disk = DiskFileSystem()
    let root = Repository.path("Fixtures/etcd-3.5/")
    var files: [String: [UInt8]] = [:]
    for folder in ["member/wal", "member/snap"] {
      for entry in try disk.list(root + folder) {
        let path = "\(folder)/\(entry.name)"
        files[path] = try disk.contents(of: root + path, byteCountMax: 1 << 24)
      }
    }
    return files
  }

  private func plan(_ disk: InMemoryFileSystem, _ path: String) throws -> RepairPlan {
    try RepairPlanner(disk, runner: SerialRunner()).plan(path)
  }

  @Test(arguments: Damage.allCases)
  func `a repaired directory needs no repair, and the source is as before`(
    damage: Damage
  ) throws {
    let disk = InMemoryFileSystem(try Self.files(damage))
    let before = disk.files
    let plan = try plan(disk, "demo")
    guard case .repair = plan.verdict else {
      Issue.record("\(damage): \(plan.verdict)")
      return
    }
    try Repair(plan, on: disk, runner: SerialRunner()).write(to: "repaired")
    #expect(before.allSatisfy { disk.files[$0.key] == $0.value })
    guard case .sound = try self.plan(disk, "repaired").verdict else {
      Issue.record("\(damage): the result needs a repair")
      return
    }
  }

  @Test(arguments: [true, false])
  func `planning applies each entry once, and writing does so again`(isMissing: Bool) throws {
    var files = try Self.realFiles()
    let path = "member/snap/db"
    if isMissing {
      files[path] = nil
    } else {
      // A byte of a value that was also in the database before its last commit.
      files[path]?[5 * 4096 + 541] ^= 1
    }
    let disk = InMemoryFileSystem(files)
    let replays = ReplayCounter()
    let plan = try RepairPlanner(disk, runner: SerialRunner(), progress: replays).plan("/")
    guard case .repair = plan.verdict else {
      Issue.record("\(plan.verdict)")
      return
    }
    // The replay during the WAL scan is not counted; the planner resumes it.
    #expect(replays.count == 1)
    try Repair(plan, on: disk, runner: SerialRunner(), progress: replays).write(to: "repaired")
    #expect(replays.count == 2)
  }

  @Test(arguments: Damage.allCases)
  func `whenever the power fails, only a whole directory has the new name`(
    damage: Damage
  ) throws {
    let files = try Self.files(damage)
    var count = 0
    var isComplete = false
    while !isComplete {
      count += 1
      let disk = InMemoryFileSystem(files)
      let plan = try plan(disk, "demo")
      disk.losePower(at: count)
      do {
        try Repair(plan, on: disk, runner: SerialRunner()).write(to: "repaired")
        isComplete = true
      } catch {}
      // One crash loses everything that was not synced, the other one nothing.
      for keepsAll in [false, true] {
        let crashed = disk.crashed { keepsAll ? 0 : $0.answerCount - 1 }
        let left = crashed.files
        #expect(files.allSatisfy { left[$0.key] == $0.value })
        guard left.keys.contains(where: { $0.hasPrefix("repaired/") }) else { continue }
        guard case .sound = try self.plan(crashed, "repaired").verdict else {
          Issue.record("\(damage): power failure at change \(count), keeping all: \(keepsAll)")
          return
        }
      }
    }
    #expect(count > 10)
  }

  @Test(arguments: Damage.allCases)
  func `a repair in place leaves the old member or the new one, and both in the end`(
    damage: Damage
  ) throws {
    let files = try Self.files(damage)
    var count = 0
    var isComplete = false
    while !isComplete {
      count += 1
      let disk = InMemoryFileSystem(files)
      let plan = try plan(disk, "demo")
      disk.losePower(at: count)
      do {
        try Repair(plan, on: disk, runner: SerialRunner()).replaceMember()
        isComplete = true
      } catch {}
      for keepsAll in [false, true] {
        let crashed = disk.crashed { keepsAll ? 0 : $0.answerCount - 1 }
        let left = crashed.files
        let isOld = left.filter { $0.key.hasPrefix("demo/member/") } == files
        if isComplete {
          #expect(!isOld)
          let names = files.keys.map { $0.replacing("/member/", with: "/member.before-repair/") }
          #expect(zip(files.keys, names).allSatisfy { left[$0.1] == files[$0.0] })
        }
        guard !isOld else { continue }
        guard case .sound = try self.plan(crashed, "demo").verdict else {
          Issue.record("\(damage): power failure at change \(count), keeping all: \(keepsAll)")
          return
        }
      }
    }
  }

  @Test(arguments: [true, false])
  func `a server changes the old member after a repair in place only if there was no room`(
    hasRoom: Bool
  ) throws {
    let files = try Self.files(.oldEntry)
    let disk = InMemoryFileSystem(files)
    let plan = try plan(disk, "demo")
    let isKept = try Repair(plan, on: disk, runner: SerialRunner())
      .replaceMember(room: hasRoom ? .max : 1).isOldKept
    #expect(isKept == hasRoom)
    for path in disk.files.keys where path.hasPrefix("demo/member/") {
      try disk.openForWriting(path).write([0xee], at: 0)
    }
    let old = disk.files["demo/member.before-repair/snap/db"]
    #expect((old == files[Self.database]) == hasRoom)
  }

  @Test func `a server goes on writing to the last segment, so that is copied`() throws {
    let files = try Self.files(.noDatabase)
    let disk = InMemoryFileSystem(files)
    try Repair(try plan(disk, "demo"), on: disk, runner: SerialRunner()).replaceMember(room: 1)
    let segment = try #require(files.keys.first { $0.hasSuffix(".wal") })
    try disk.openForWriting(segment).write([0xee], at: 0)
    #expect(
      disk.files[segment.replacing("/member/", with: "/member.before-repair/")] == files[segment]
    )
  }

  @Test func `rows that only the database has are not given up unasked`() throws {
    var history = StoreHistory.sample()
    for number in 0..<80 { history.put("/lost/\(number)") }
    var directory = EtcdDirectory(.sample())
    directory.image.rows = history.rows
    let plan = try plan(InMemoryFileSystem(directory.files), "/")
    switch plan.verdict {
    case .refused: break
    case .sound, .repair: #expect(plan.losesData)
    }
  }

  @Test(arguments: [1, 3])
  func `entries that only a damaged database has applied are not given up unasked`(
    count: Int
  ) throws {
    var image = MemberImage()
    image.records.removeLast(count)
    var files = image.files()
    let path = "member/snap/db"
    let end = try #require(files[path]?.lastIndex { $0 != 0 })
    files[path]?[end] ^= 1
    let plan = try plan(InMemoryFileSystem(files), "/")
    switch plan.verdict {
    case .refused: break
    case .sound: Issue.record("the value that differs from the WAL was not found")
    case .repair(_, let promise):
      #expect(plan.losesData || promise.lastIndex >= MemberImage.lastIndex)
    }
  }

  @Test(arguments: [13, 1 << 40, UInt64.max])
  func `a member of several does not claim entries that no log shows`(index: UInt64) throws {
    var image = MemberImage()
    let bytes = (0..<8).map { UInt8(truncatingIfNeeded: index >> UInt64(56 - 8 * $0)) }
    image.set("meta", "consistent_index", bytes)
    let plan = try plan(InMemoryFileSystem(image.files()), "/")
    if case .repair(_, let promise) = plan.verdict {
      #expect(promise.consistentIndex <= MemberImage.lastIndex)
    }
  }

  @Test func `a member of several is not left without some of its rows`() throws {
    var image = MemberImage()
    image.purge(before: 9)
    var files = image.files()
    let path = "member/snap/db"
    let end = try #require(files[path]?.lastIndex { $0 != 0 })
    for offset in end / 2..<end { files[path]?[offset] = 0x55 }
    guard case .refused = try plan(InMemoryFileSystem(files), "/").verdict else {
      Issue.record("the damaged member was repaired")
      return
    }
  }

  @Test func `other members prove what a damaged log held, and strangers prove nothing`() throws {
    var directories = MembersRecipe.healthy
    directories[0].image.rollBackDatabase(to: 10)
    var files = MembersRecipe.files(of: directories)
    let log = try #require(files.keys.first { $0.hasPrefix("m1/member/wal/") })
    let end = try #require(files[log]?.lastIndex { $0 != 0 })
    for offset in end - 60..<end - 20 { files[log]?[offset] ^= 0x55 }
    var stranger = MemberImage()
    stranger.metadata = MemberMetadata(nodeID: 0x1b, clusterID: 0xc2)
    for (path, bytes) in stranger.files() { files["other/" + path] = bytes }
    let disk = InMemoryFileSystem(files)
    let planner = RepairPlanner(disk, runner: SerialRunner())

    let alone = try planner.plan("m1", others: ["other"])
    guard case .refused = alone.verdict else {
      Issue.record("repaired without proof: \(alone.verdict)")
      return
    }

    let plan = try planner.plan("m1", others: ["m2", "m3"])
    guard case .repair(_, let promise) = plan.verdict else {
      Issue.record("\(plan.verdict)")
      return
    }
    #expect(!plan.losesData && plan.unusedPaths.isEmpty)
    #expect(promise.lastIndex == MemberImage.lastIndex)
    try Repair(plan, on: disk, runner: SerialRunner()).write(to: "new")
  }
}
