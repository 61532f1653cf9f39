import TestRunning
import TestSupport
import Testing
import ToolDriver

/// The database is older than the first entry of the WAL.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct GapBeforeLogTests {
  @Test(arguments: ["compact m --revision 2", "alarm disarm m"])
  func `no change of the database hides the missing entries`(verb: String) throws {
    let folder = try OutageFolder()
    var server = try folder.start("m")
    for key in ["early", "missing"] {
      try server.control("put", key, "value of \(key)")
      try server.control("snapshot", "save", folder.path("\(key).db"))
      try folder.run("cp m/member/snap/db \(key)")
    }
    server.kill()
    // The WAL of a repair begins where the database ends, as a purged one may.
    try folder.flipByteOfLog(of: "m", in: "value of early")
    try #require(try folder.run("assay repair m --in-place").status == 1)
    server = try folder.start("m")
    try server.control("put", "late", "value")
    server.kill()
    try #require(try folder.run("assay db \(verb) --output whole").status == 0)
    #expect(try folder.start("whole").keys() == ["early", "late", "missing"])

    let run = try folder.run("cp early m/member/snap/db && assay db \(verb) --output new")
    #expect(run.status == 4 && run.output.contains("the WAL lacks entr"), "\(run)")
    #expect(try folder.run("test -e new").status == 1)
  }
}
