import Foundation
import TestRunning
import Testing
import ToolDriver

/// One bit of a value is flipped in the database, and the WAL has its put, and a damaged record.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct ChangedValueBesideDamagedLogTests {
  enum Past: CaseIterable { case founded, restored, snapshots, compacted }

  @Test(arguments: Past.allCases, [(2, 5), (5, 2)])
  func `the value is mended or its key is named, and verify and repair give the same grade`(
    past: Past,
    places: (changed: Int, damaged: Int)
  ) throws {
    let folder = try OutageFolder()
    if past == .restored {
      let first = try folder.start("first")
      try first.control("put", "old", "value")
      try first.control("snapshot", "save", folder.path("origin.db"))
      first.kill()
      try folder.restore("origin.db", as: "m")
    }
    let server = try folder.start("m", options: past == .founded ? [] : ["--snapshot-count", "2"])
    for number in 1...7 { try server.control("put", "key\(number)", "value-\(number)") }
    if past == .compacted { try server.control("compaction", "7", "--physical") }
    try server.control("snapshot", "save", folder.path("last.db"))
    let values = try server.values()
    server.kill()
    // A backup without its checksum is the database of that time.
    try folder.run("head -c -32 last.db > m/member/snap/db")
    try folder.damage("m") { bytes in
      for range in bytes.ranges(of: Array("value-\(places.changed)".utf8)) {
        bytes[range.lowerBound] ^= 1
      }
    }
    try folder.flipByteOfLog(of: "m", in: "value-\(places.damaged)")

    let plan = try folder.run("assay repair m -w json")
    let grade = try #require(plan.output.firstMatch(of: /"grade": ?"(\w+)"/)).1
    #expect(try folder.verify("m").output.contains("(\(grade))"), "\(plan)")
    try #require(try folder.repair("m", acceptsLoss: true).status == 1)
    if try folder.start("new").values() != values {
      #expect(grade == "unproven" && past != .founded, "\(plan)")
      #expect(try folder.keys(namedBy: plan).contains("key\(places.changed)"), "\(plan)")
    }
  }
}
