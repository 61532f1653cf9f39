import DamageRecipes
import DataDirAdvice
import DataDirCheck
import DataDirReading
import DataDirRepair
import Environment
import FileImages
import Findings
import RepairProof
import Replay
import SystemIO
import TestRunning
import TestSupport
import Testing
import WALFormat

@Suite(.deadline)
struct WALRepairTests {
  /// A log with a last segment so small that it can be cut at every byte.
  private static let log: LogBuilder = {
    var log = LogBuilder()
    log.join()
    for _ in 0..<2 { log.put(byteCount: 20) }
    log.cut()
    for _ in 0..<2 { log.put(byteCount: 20) }
    return log
  }()

  /// All offsets after the head of the last segment.
  private static let cuts = Self.log.current.frameOffsets[2]..<Self.log.current.bytes.count

  /// The member's database after the first entry, which every recipe's log has.
  private static let database: [UInt8] = {
    var image = EtcdImage(StoreHistory(), consistentIndex: 1).bolt
    image.buckets = image.buckets.map { $0.name == Array("lease".utf8) ? .init("lease") : $0 }
    return image.encoded()
  }()

  /// A member without a database yet, so that only the log matters.
  private func disk(_ files: [String: [UInt8]]) -> InMemoryFileSystem {
    var tree = ["/demo/member/snap/db.tmp.1": [1, 2, 3] as [UInt8]]
    for (path, bytes) in files { tree["/demo/" + path] = bytes }
    return InMemoryFileSystem(tree)
  }

  private func cut(_ byteCount: Int) -> [String: [UInt8]] {
    var files = Self.log.files()
    files[Self.log.lastPath] = Array(Self.log.current.bytes.prefix(byteCount))
    return files
  }

  @Test(arguments: cuts)
  func `after every cut the repair keeps exactly the records before it`(byteCount: Int) throws {
    let bytes = Self.log.current.bytes
    let kept = (Self.log.current.frameOffsets + [bytes.count]).last { $0 <= byteCount } ?? 0
    let disk = disk(cut(byteCount))
    let before = disk.files
    let plan = try RepairPlan(ofLog: "/demo", on: disk)
    try plan.cut(on: disk).write(to: "/repaired")
    let path = "repaired/" + Self.log.lastPath
    #expect(disk.files[path] == Array(bytes.prefix(kept)))
    #expect(disk.files["repaired/member/snap/db.tmp.1"] == [1, 2, 3])
    #expect(disk.files["repaired/" + Self.log.path(0)] == before["demo/" + Self.log.path(0)])
    if kept == byteCount {
      #expect(disk.files[path + ".broken"] == nil)
    } else {
      #expect(disk.files[path + ".broken"] == Array(bytes.prefix(byteCount)))
    }
    #expect(before.allSatisfy { disk.files[$0.key] == $0.value }, "the source changed")
    #expect(try RepairPlan(ofLog: "/repaired", on: disk).isSound)
  }

  @Test(arguments: cuts)
  func `a repair in place saves the old segment and then cuts it`(byteCount: Int) throws {
    let bytes = Self.log.current.bytes
    let kept = (Self.log.current.frameOffsets + [bytes.count]).last { $0 <= byteCount } ?? 0
    let disk = disk(cut(byteCount))
    try RepairPlan(ofLog: "/demo", on: disk).cut(on: disk).repairInPlace()
    let path = "demo/" + Self.log.lastPath
    #expect(disk.files[path] == Array(bytes.prefix(kept)))
    #expect(
      disk.files[path + ".broken"] == (kept == byteCount ? nil : Array(bytes.prefix(byteCount)))
    )
  }

  @Test(arguments: 0..<Self.log.current.frameOffsets[2])
  func `a segment without its head is never cut`(byteCount: Int) throws {
    #expect(try RepairPlan(ofLog: "/demo", on: disk(cut(byteCount))).isRefused)
  }

  @Test(arguments: WALRecipes.all.filter { $0.consistentIndex == nil }.sampled(oneIn: 4))
  func `damage that is no torn write is never just cut off`(recipe: LogRecipe) throws {
    let disk = disk(recipe.make())
    disk.set("/demo/member/snap/db", Self.database)
    let before = disk.files
    // The first entry of some recipes is a put, which a replay would miss in this database.
    func planWithoutReplay(_ path: String) throws -> RepairPlan {
      var replay: FinishedReplay?
      return try RepairPlanner(disk, runner: SerialRunner()).plan(
        try Verifier(disk, runner: SerialRunner()).verify(path),
        continuing: &replay,
        others: [],
        goal: RepairGoal { $0.scope = .log }
      )
    }
    let plan = try planWithoutReplay("/demo")
    if recipe.severity == "error" {
      #expect(try LogCut(plan, on: disk) == nil, "\(plan.verdict)")
      try #require(!plan.isRefused, "\(plan.verdict)")
      // These have neither a snapshot file nor the start of the WAL, so v2 keys may be lost.
      let mayLoseV2Keys = [
        "W1 the only file is a preallocated one", "W2 a bit of an entry's data is flipped",
        "W1 by the names, reading starts after the first entry that follows the snapshot",
      ].contains(recipe.description)
      #expect(plan.steps.map(\.name) == ["new-log"] + (mayLoseV2Keys ? ["empty-v2-store"] : []))
      try Repair(plan, on: disk, runner: SerialRunner()).write(to: "/repaired")
    } else {
      try plan.cut(on: disk).write(to: "/repaired")
    }
    #expect(before.allSatisfy { disk.files[$0.key] == $0.value })
    #expect(try planWithoutReplay("/repaired").isSound)
  }

  @Test func `existing files are never overwritten`() throws {
    var files = cut(Self.cuts.upperBound - 3)
    files[Self.log.lastPath + ".broken"] = [9]
    let disk = disk(files)
    let repair = try RepairPlan(ofLog: "/demo", on: disk).cut(on: disk)
    let before = disk.files
    #expect(throws: RepairError.self) { try repair.repairInPlace() }
    #expect(throws: RepairError.self) { try repair.write(to: "/repaired") }
    #expect(disk.files == before)
  }

  @Test func `nothing is written into the directory that is repaired`() throws {
    let disk = disk(cut(Self.cuts.upperBound - 3))
    let repair = try RepairPlan(ofLog: "/demo", on: disk).cut(on: disk)
    let before = disk.files
    for target in ["/demo", "/demo/x", "/demo/member/wal/x/"] {
      #expect(throws: FileError.self) { try repair.write(to: target) }
    }
    #expect(disk.files == before)
    #expect(try !disk.exists("/demo/x.assay-partial"))
  }

  @Test func `a log without its database is not repaired`() throws {
    let log = LogBuilder.sound
    var files: [String: [UInt8]] = [:]
    for (path, bytes) in log.files() { files["logs/" + path.dropFirst("member/".count)] = bytes }
    #expect(try RepairPlan(ofLog: "logs/wal", on: InMemoryFileSystem(files)).isRefused)
  }
}

/// Repairs of a real member's directory, where database and snapshots count too.
@Suite(.deadline)
struct RealMemberRepairTests {
  private static let firstSegment = "0000000000000000-0000000000000000.wal"

  /// The files of a 3.5 server's directory with snapshots at 6012, 6513 and 7014, its log in three
  /// segments.
  private func files() throws -> [String: [UInt8]] {
    let root = Repository.path("Fixtures/etcd-3.5")
    let disk = DiskFileSystem()
    var files: [String: [UInt8]] = [:]
    for entry in try disk.list(root + "/member/snap") {
      let path = "/member/snap/" + entry.name
      files["demo" + path] = try disk.contents(of: root + path, byteCountMax: 64 << 20)
    }
    let log = try disk.contents(
      of: root + "/member/wal/" + Self.firstSegment,
      byteCountMax: 64 << 20
    )
    for (name, bytes) in try SegmentSplitter.split(log, before: [2000, 7000]) {
      files["demo/member/wal/" + name] = bytes
    }
    return files
  }

  private let last = "demo/member/wal/0000000000000002-0000000000001b58.wal"
  private let middle = "demo/member/wal/0000000000000001-00000000000007d0.wal"

  @Test func `the database decides whether the end of the log may be cut`() throws {
    var files = try files()
    #expect(try RepairPlan(ofLog: "demo", on: InMemoryFileSystem(files)).isSound)
    let whole = try #require(files[last])
    let end = (whole.lastIndex { $0 != 0 } ?? 0) + 1
    files[last] = Array(whole.prefix(end - 1500))
    let plan = try RepairPlan(ofLog: "demo", on: InMemoryFileSystem(files))
    let applied = try #require(plan.report.facts.consistentIndex)
    #expect(plan.steps == [.newLog(after: applied, entryCount: 0, from: .own)])
    #expect(plan.losses.map(\.subject) == [.entriesAfter(applied)])
  }

  @Test func `damaged segments that a snapshot covers are moved aside`() throws {
    var files = try files()
    files[middle]?[5000] ^= 1
    let damaged = try #require(files[middle])
    let disk = InMemoryFileSystem(files)
    let plan = try RepairPlan(ofLog: "demo", on: disk)
    #expect(plan.steps == [.dropSegments(count: 2, last: String(middle.suffix(37)))])
    #expect(!plan.losesData)
    try plan.cut(on: disk).write(to: "repaired")
    try plan.cut(on: disk).repairInPlace()
    for root in ["repaired", "demo"] {
      let path = root + middle.dropFirst("demo".count)
      #expect(disk.files[path] == nil)
      #expect(disk.files[path + ".broken"] == damaged)
      #expect(try RepairPlan(ofLog: root, on: disk).isSound)
    }
  }

  @Test func `a running server's directory is left alone`() throws {
    let disk = InMemoryFileSystem(try files())
    let lock = try disk.lock("demo/member/snap/db", .exclusive)
    defer { lock.unlock() }
    let repair = try RepairPlan(ofLog: "demo", on: disk).cut(on: disk)
    #expect(throws: FileError.self) { try repair.write(to: "repaired") }
  }
}
