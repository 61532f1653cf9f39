import TestRunning
import Testing
import ToolDriver

/// A key is put twice.
///
/// The first put is lost (WAL gap, compaction), so its `version` is unknown.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct HiddenVersionTests {
  /// Returns the output of `etcdctl get -w fields` for all keys, without the response header.
  private func fields(of server: Peer) throws -> Substring {
    let text = try server.control("get", "", "--prefix", "-w", "fields")
    return text[try #require(text.firstRange(of: "\"Key\"")).lowerBound...]
  }

  @Test func `the consistent state is the last one whose versions are proven, too`()
    throws
  {
    let folder = try OutageFolder()
    let server = try folder.start("m")
    for key in ["a", "b", "a"] { try server.control("put", key, "early") }
    let early = try fields(of: server)
    try server.control("put", "key", "hidden1")
    try server.control("put", "other", "hidden2")
    for number in 10..<22 {
      let value = "v\(number)" + String(repeating: "v", count: 1_500)
      try server.control("put", number == 16 ? "key" : "later\(number)", value)
    }
    try server.control("compact", "18", "--physical")
    try server.control("defrag")
    server.kill()
    try folder.zeroLog(of: "m", from: "hidden1", to: "hidden2")
    try folder.zeroPages(of: "m", with: "v16v")

    let plan = try folder.run("assay repair m").output
    try #require(plan.contains("the state that the cluster had at revision 4\n"), "\(plan)")
    let repair = try folder.run("assay repair m --consistent --accept-loss --output new")
    try #require(repair.status == 1 && !repair.output.contains("certainty"), "\(repair)")
    #expect(try fields(of: folder.start("new")) == early)
  }
}
