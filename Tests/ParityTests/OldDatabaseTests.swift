import TestRunning
import Testing
import ToolDriver

/// Somebody has put an old database back, and etcd has purged the entries that followed it.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct OldDatabaseTests {
  @Test func `the most data has the keys of the old database and those of the WAL`() throws {
    let folder = try OutageFolder()
    let server = try folder.start("m", options: ["--snapshot-count", "10"])
    for key in ["changed", "deleted", "old"] { try server.control("put", key, "first") }
    try server.control("snapshot", "save", folder.path("commit.db"))
    let control = "\(server.program("etcdctl")) --endpoints \(server.endpoint)"
    try folder.run(
      """
      cp m/member/snap/db old.db && head -c 1400000 /dev/zero | tr '\\0' x >large &&
      for n in $(seq 47); do \(control) put large <large; done
      """
    )
    try server.control("del", "large")
    try server.control("del", "deleted")
    for key in ["changed", "new"] { try server.control("put", key, "second") }
    server.kill()
    try folder.run("mv old.db m/member/snap/db && rm m/member/wal/0000000000000000-*.wal")

    let repair = try folder.repair("m", acceptsLoss: true)
    try #require(repair.status == 1, "\(repair)")
    let served = try folder.start("new").control("get", "", "--prefix")
    #expect(served == "changed\nsecond\nnew\nsecond\nold\nfirst\n")
    #expect(try folder.run("assay repair m").output.contains("probably had at revision 4"))
  }
}
