import AssayKit
import DamageRecipes
import DataDirAdvice
import DataDirCheck
import DataDirRepair
import Environment
import Findings
import TestRunning
import Testing

/// Files in memory on a disk with some room, and with links whose targets are missing.
private struct Disk: FileSystem {
  var files: InMemoryFileSystem
  var room: Int?
  var inodeCount = Int.max
  /// Whether the segments have no allocated block, as after a sparse copy.
  var isSparse = false
  /// Names of such links in `d/member`.
  var brokenLinks: [String] = []

  init(keeping isKept: (String) -> Bool = { _ in true }) {
    let kept = MemberImage().files().filter { isKept($0.key) }
    files = InMemoryFileSystem(Dictionary(uniqueKeysWithValues: kept.map { ("d/" + $0, $1) }))
  }

  func status(_ path: String) throws(FileError) -> FileStatus { try files.status(path) }
  func open(_ path: String) throws(FileError) -> any ReadableFile { try files.open(path) }

  func room(at path: String) throws(FileError) -> DiskRoom? {
    let allocated = isSparse ? 0 : try files.status(path).byteCount
    return room.map {
      DiskRoom(byteCount: $0, inodeCount: inodeCount, allocatedByteCount: allocated)
    }
  }

  func list(_ path: String) throws(FileError) -> [DirectoryEntry] {
    let links = path == "d/member" ? brokenLinks : []
    return try files.list(path)
      + links.map { DirectoryEntry(name: $0, status: FileStatus(kind: .other, byteCount: 0)) }
  }

  func findings() throws -> [Finding] { try recovery().reports[0].findings }

  func recovery() throws -> Recovery {
    let report = try Verifier(self, runner: SerialRunner()).verify("d")
    let setting = Recovery.Setting(RepairPlanner(self, runner: SerialRunner()))
    return try Recovery(of: [report], setting)
  }
}

@Suite(.deadline)
struct FullDiskTests {
  @Test(arguments: [(0, true), (80_777_215, true), (80_777_216, false)])
  func `a disk without room for the next segment and 16 MiB of database is reported`(
    room: Int,
    isFull: Bool
  ) throws {
    var disk = Disk()
    disk.room = room
    #expect(try disk.findings().map(\.problem) == (isFull ? [.diskFull] : []))
    let report = try Verifier(disk, runner: SerialRunner()).verify("d")
    #expect(try Verification(ofPart: report).headline == (isFull ? "the disk is full" : nil))
    let serving = report.start.filter(\.outcome.isServing)
    #expect(!serving.isEmpty && serving.allSatisfy { $0.text.contains("free space") == isFull })
  }

  @Test func `a sparse segment needs room for its holes`() throws {
    var disk = Disk()
    (disk.room, disk.isSparse) = (80_777_216, true)
    #expect(try disk.findings().map(\.problem) == [.diskFull])
  }

  @Test func `a disk without free inodes is reported`() throws {
    var disk = Disk()
    (disk.room, disk.inodeCount) = (1 << 30, 0)
    #expect(try disk.findings().map(\.observed) == ["0 free inodes"])
  }

  @Test(arguments: [0, 1 << 30])
  func `a repair on a full disk says that it needs room`(room: Int) throws {
    var disk = Disk()
    disk.files.set("d/member/snap/db", [UInt8](repeating: 0, count: 32_768))
    disk.room = room
    let repair = try #require(try disk.recovery().plan.steps.first { $0.isRepair })
    #expect(repair.purposeText.contains("--output NEW") == (room == 0))
  }

  @Test func `a log behind a broken link is not given up`() throws {
    var disk = Disk { !$0.hasPrefix("member/wal") }
    disk.brokenLinks = ["wal"]
    let errors = try disk.findings().filter { $0.severity == .error }
    #expect(errors.map(\.problem) == [.brokenLogLink] && errors.allSatisfy { $0.steps.isEmpty })
  }

  @Test func `a missing log points to the option for a log elsewhere`() throws {
    let findings = try Disk { !$0.hasPrefix("member/wal") }.findings()
    #expect(findings.contains { $0.problem == .noSegments && $0.expected.contains("--wal-dir") })
  }
}
