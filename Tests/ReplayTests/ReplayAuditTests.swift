import ByteCoding
import DamageRecipes
import DataDirAdvice
import DataDirCheck
import DataDirReading
import Environment
import EtcdMessages
import Findings
import Replay
import SchemaFormat
import SystemIO
import TestRunning
import TestSupport
import Testing

extension TargetReport {
  /// The findings of the replay.
  var replayed: [Finding] { findings.filter { $0.problem.id == "C2" } }
}

/// Verifies files in memory, including the replay.
func verified(_ files: InMemoryFileSystem) throws -> TargetReport {
  try ReplayAudit(files).verify("/").report
}

/// Replays a directory as `verify` does, and returns the comparison with its database.
func compared(_ files: any FileSystem, at path: String = "/") throws -> ReplayReport {
  let parts = try #require(try Verifier(files, runner: SerialRunner()).verify(path).parts)
  return try Replayer(files).replay(parts, path: path).report
}

/// Returns the HashKV that the whole WAL leads to.
func rebuiltHash(_ files: InMemoryFileSystem) throws -> UInt32 {
  try Replayer(files).rebuild(try DataDirLayout("/", on: files), path: "/").report.hashKV
}

extension ReplayReport {
  /// Whether it gives no finding.
  var isClean: Bool { findings(in: nil).isEmpty }
}

@Suite(.deadline)
struct ReplayAuditTests {
  @Test(arguments: RealDirectory.all)
  func `all rows of a healthy directory are proven`(real: RealDirectory) throws {
    let report = try verified(try real.files())
    #expect(report.replayed.isEmpty && !report.unproven.contains { $0.contains("C2") })
    #expect(report.summaries.contains { $0.text.hasPrefix("all ") })
  }

  @Test func `one flipped bit is one finding, with revision, key, entry and both values`() throws {
    let real = RealDirectory.all[1]
    let files = try real.files()
    let row = try #require(try files.rows().last { $0.valueByteCount > 40 })
    try files.flipBit(of: row)
    let report = try verified(files)
    #expect(report.replayed.count == 1)
    let finding = try #require(report.replayed.first)
    #expect(finding.problem.title == "row differs from the WAL" && finding.severity == .error)
    #expect(finding.place.revision == .at(row.at) && finding.place.index != nil)
    #expect(finding.place.key != nil && finding.observed != finding.expected)
  }

  /// The large values fill a batch of 256 KiB, so the replay gets entries before they are replaced.
  @Test(arguments: [10, 100_000], [false, true])
  func `entries that a later leader replaced prove no row and accuse none`(
    valueByteCount: Int,
    isApplied: Bool
  ) throws {
    let member = try ScriptedMember("3.5.9")
    try member.putSome()
    let lost = ScriptedMember.Request.put("lost", String(repeating: "v", count: valueByteCount))
    member.abandon(Array(repeating: lost, count: 6))
    for _ in 0..<6 { try member.apply(.put("kept", "v"), applying: isApplied ? lost : nil) }
    try member.putSome()
    let report = try verified(try member.files())
    #expect(report.replayed.isEmpty == !isApplied, "\(report.lines)")
    #expect(report.summaries.contains { $0.text == "all 12 rows match the WAL" } == !isApplied)
  }

  @Test func `rows of entries after the consistent index are found`() throws {
    var image = MemberImage()
    image.set("meta", MetaKey.consistentIndex.rawValue, [0, 0, 0, 0, 0, 0, 0, 9])
    let report = try verified(InMemoryFileSystem(image.files()))
    let group = try #require(report.groups.first)
    #expect(group.first.isOne(of: [.indexBehindRows]), "\(report.lines)")
    #expect(report.groups.filter { $0.first.severity == .error }.count == 1)
  }

  @Test func `rows beyond the consistent index are named so if the log begins late, too`() throws {
    var image = MemberImage()
    image.purge(before: 6)
    image.set("meta", MetaKey.consistentIndex.rawValue, [0, 0, 0, 0, 0, 0, 0, 11])
    let report = try verified(InMemoryFileSystem(image.files()))
    let first = try #require(report.groups.first?.first, "\(report.lines)")
    #expect(first.isOne(of: [.indexBehindRows]), "\(report.lines)")
    #expect(first.expected == "consistent index 12")
  }
}
