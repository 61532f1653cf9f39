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
  private static let cuts = Self.log.current.frameOffsets[3]..<Self.log.current.bytes.count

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

  @Test func `a repair in place keeps the old segment in the old member`() throws {
    let files = cut(Self.cuts.upperBound - 3)
    let disk = disk(files)
    try RepairPlan(ofLog: "/demo", on: disk).repair(on: disk).replaceMember()
    let old = "demo/member.before-repair" + Self.log.lastPath.dropFirst("member".count)
    #expect(try disk.bytes(of: old) == files[Self.log.lastPath])
    #expect(try RepairPlan(ofLog: "/demo", on: disk).isSound)
  }

  @Test(arguments: 0..<Self.log.current.frameOffsets[3])
  func `a cut in the head of a segment is never without a loss`(byteCount: Int) throws {
    let plan = try RepairPlan(ofLog: "/demo", on: disk(cut(byteCount)))
    #expect(plan.losesData && !plan.steps.isEmpty, "\(plan.verdict)")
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
        goal: RepairGoal { $0.keepsRevision = true }
      )
    }
    let plan = try planWithoutReplay("/demo")
    if recipe.severity == "error" {

      try #require(!plan.isRefused, "\(plan.verdict)")
      // These have neither a snapshot file nor the start of the WAL, so v2 keys may be lost.
      let mayLoseV2Keys = [
        "W1 the only file is a preallocated one", "W2 a bit of an entry's data is flipped",
        "W1 by the names, reading starts after the first entry that follows the snapshot",
      ].contains(recipe.description)
      let ofLog = plan.steps.map(\.name).filter {
        !["rebuild-database", "replace-members"].contains($0)
      }
      #expect(
        ofLog == ["new-log"] + (mayLoseV2Keys ? ["empty-v2-store"] : [])
          || plan.report.logEnd == .cut
      )
    }
    guard recipe.severity == "error" || !plan.isSound else { return }
    try plan.repair(on: disk).write(to: "/repaired")
    for (path, bytes) in before { #expect(try disk.bytes(of: path) == bytes) }
    let result = try planWithoutReplay("/repaired").report
    #expect(
      result.start.contains { $0.outcome == .servesAll }
        && !result.findings.contains { $0.problem.layer == .wal && $0.severity == .error }
    )
  }

  @Test func `existing files are never overwritten`() throws {
    let disk = disk(cut(Self.cuts.upperBound - 3))
    disk.set("/repaired/notes", [9])
    let repair = try RepairPlan(ofLog: "/demo", on: disk).repair(on: disk)
    let before = disk.files
    #expect(throws: FileError.self) { try repair.write(to: "/repaired") }
    #expect(disk.files == before)
  }

  @Test func `nothing is written into the directory that is repaired`() throws {
    let disk = disk(cut(Self.cuts.upperBound - 3))
    let repair = try RepairPlan(ofLog: "/demo", on: disk).repair(on: disk)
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
    #expect(plan.steps == [.newLog(after: applied, entryCount: 0, areOwn: true)])
    #expect(plan.losses.map(\.subject) == [.entriesAfter(applied)])
  }

  @Test func `a segment from which a torn write is cut keeps its records and its reserve`() throws {
    var files = try files()
    let whole = try #require(files[last])
    let records = whole.prefix((whole.lastIndex { $0 != 0 } ?? 0) / 8 * 8 + 8)
    // The start of a further entry of 1,024 bytes, whose later sectors are zeros.
    let torn: [UInt8] = [0, 4, 0, 0, 0, 0, 0, 0, 8, 2, 0x10, 1, 0x1a, 0xf9, 7, 8]
    files[last] = records + torn + [UInt8](repeating: 0, count: 4096)
    let disk = InMemoryFileSystem(files)
    let plan = try RepairPlan(ofLog: "demo", on: disk)
    #expect(!plan.losesData)
    try plan.repair(on: disk).write(to: "repaired")
    #expect(try disk.hasReserve(in: "repaired" + last.dropFirst("demo".count), after: records))
  }

  @Test func `damaged segments that a snapshot covers are moved aside`() throws {
    var files = try files()
    files[middle]?[5000] ^= 1
    let damaged = try #require(files[middle])
    let disk = InMemoryFileSystem(files)
    let plan = try RepairPlan(ofLog: "demo", on: disk)
    #expect(plan.steps == [.dropSegments(count: 2, last: String(middle.suffix(37)))])
    #expect(!plan.losesData)
    try plan.repair(on: disk).write(to: "repaired")
    try plan.repair(on: disk).replaceMember()
    #expect(
      disk.files["demo/member.before-repair" + middle.dropFirst("demo/member".count)] == damaged
    )
    for root in ["repaired", "demo"] {
      #expect(try !disk.exists(root + middle.dropFirst("demo".count)))
      #expect(try RepairPlan(ofLog: root, on: disk).isSound)
    }
  }

  @Test func `a running server's directory is left alone`() throws {
    var files = try files()
    files[middle]?[5000] ^= 1
    let disk = InMemoryFileSystem(files)
    let repair = try RepairPlan(ofLog: "demo", on: disk).repair(on: disk)
    let lock = try disk.lock("demo/member/snap/db", .exclusive)
    defer { lock.unlock() }
    #expect(throws: FileError.self) { try repair.write(to: "repaired") }
  }
}
