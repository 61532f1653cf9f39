import TestRunning
import Testing
import ToolDriver

/// An operator pastes the command of a restore a second time.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct RepeatedRestoreTests {
  @Test func `a second restore in place does not undo the writes since the first`() throws {
    let folder = try OutageFolder()
    var server = try folder.start("m")
    try server.control("put", "early", "value")
    try server.control("snapshot", "save", folder.path("0.db"))
    server.kill()
    let restore =
      "assay snap restore 0.db --data-dir m --in-place --bump-revision 1000 --mark-compacted"
    for _ in 1...2 { try #require(try folder.run(restore).status == 0) }
    server = try folder.start("m")
    try server.control("put", "late", "value")
    try server.control("snapshot", "save", folder.path("commit.db"))
    server.kill()
    let run = try folder.run(restore)
    #expect(run.status == 4 && run.output.contains("LOSES revisions 1003 to 1003"), "\(run)")
    #expect(try folder.start("m").keys() == ["early", "late"])
    try #require(try folder.run(restore + " --accept-loss").status == 0)
    #expect(try folder.start("m").keys() == ["early"])
  }
}
