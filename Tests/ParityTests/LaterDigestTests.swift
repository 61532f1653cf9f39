import TestRunning
import Testing
import ToolDriver

/// A member whose data directory was rolled back after its digest was written.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct LaterDigestTests {
  private let folder: OutageFolder

  /// Sets up `0.db`, a member `m` that was restored from it and rolled back, and its `digest`.
  init() throws {
    folder = try OutageFolder()
    var server = try folder.start("first")
    try server.control("put", "early", "value")
    try server.control("snapshot", "save", folder.path("0.db"))
    server.kill()
    try folder.restore("0.db", as: "m")
    try folder.run("cp -a m old")
    server = try folder.start("m")
    try server.control("put", "late", "value")
    try server.control("snapshot", "save", folder.path("commit.db"))
    server.kill()
    try #require(try folder.run("assay digest m digest && rm -r m && mv old m").status == 0)
  }

  @Test func `a repair does not say that it serves everything`() throws {
    let run = try folder.run("assay repair m digest")
    #expect(run.status == 4 && run.output.contains("digest has later writes"), "\(run)")
    #expect(try folder.start("m").keys() == ["early"])
  }

  @Test func `the digest is not replaced by that of a restored member with another id`() throws {
    let cluster = "--name other --initial-cluster other=http://localhost:2381"
    let url = "--initial-advertise-peer-urls http://localhost:2381"
    try #require(try folder.run("assay restore 0.db --data-dir new \(cluster) \(url)").status == 0)
    #expect(try folder.run("cp digest before; assay digest new digest").status == 8)
    #expect(try folder.run("cmp digest before").status == 0)
  }

  @Test func `the digest proves the newest backup of a folder`() throws {
    let run = try folder.run("mkdir all && cp 0.db all && assay verify --newest all digest")
    #expect(run.status == 0 && run.output.contains("digest proves 1 version"), "\(run)")
  }
}
