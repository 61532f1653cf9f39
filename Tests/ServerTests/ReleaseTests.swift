import EtcdMessages
import Foundation
import Networking
import ProtoWire
import TestRunning
import TestSupport
import Testing
import ToolDriver

/// The server behaves as the release that it says.
@Suite(.deadline, .serialized)
struct ReleaseTests {
  private func started(_ flags: String...) throws -> ServerCluster {
    let cluster = try ServerCluster(1, options: flags)
    try cluster.startAll()
    return cluster
  }

  /// Sends a put of a value of some size, compressed by the program gzip and then changed.
  private func isAnswered(
    by cluster: ServerCluster,
    byteCount: Int,
    _ change: (inout [UInt8]) -> Void = { _ in }
  ) throws -> Bool {
    let put = PutRequest.with { ($0.key, $0.value) = ([97], Array(repeating: 7, count: byteCount)) }
    try cluster.scratch.write(put.encoded(as: .google), to: "put")
    try #require(try Tool.run("/bin/gzip", ["-f", cluster.scratch.path("put")]).status == 0)
    var packed = Array(try Data(contentsOf: URL(fileURLWithPath: cluster.scratch.path("put.gz"))))
    change(&packed)
    let socket = try BlockingSocket(cluster.members[0].clientURL)
    socket.send(RawFrame.greeting + RawFrame.call(1, "/etcdserverpb.KV/Put", gzipped: packed))
    return try socket.firstMessage() != nil
  }

  @Test func `a gzipped request is served unless it is damaged or unpacks beyond the limit`() throws
  {
    let cluster = try started()
    #expect(try isAnswered(by: cluster, byteCount: 100_000))
    #expect(try !isAnswered(by: cluster, byteCount: 5_000_000))
    #expect(try !isAnswered(by: cluster, byteCount: 100) { $0.removeLast() })
    #expect(try !isAnswered(by: cluster, byteCount: 100) { $0[$0.count - 6] ^= 1 })
    let found = try cluster.call(0, "kv/range", #"{"key":"YQ=="}"#)
    #expect(found.jsonValue("revision") == "2" && found.jsonValue("value")?.count == 133_336)
  }

  @Test func `a connection survives thousands of quick cancellations`() throws {
    let cluster = try started()
    let socket = try BlockingSocket(cluster.members[0].clientURL)
    let head = RawFrame.fields("/etcdserverpb.Lease/LeaseKeepAlive")
    let cancelled = stride(from: 1, to: 6_001, by: 2).flatMap {
      RawFrame.headers.bytes($0, flags: RawFrame.endHeaders, head)
        + RawFrame.reset.bytes($0, [0, 0, 0, 8])
    }
    let range = RangeRequest.with { $0.key = [97] }.encoded(as: .google)
    socket.send(
      RawFrame.greeting + cancelled + RawFrame.call(6_001, "/etcdserverpb.KV/Range", range)
    )
    #expect(try socket.firstMessage() != nil)
  }

  @Test func `the log of a lone member of 3.5 has the commit index of its last write`() throws {
    let cluster = try started()
    try cluster.call(0, "kv/put", #"{"key":"YQ=="}"#)
    cluster.signal(0, SIGKILL)
    let lines = try Tool.assay("wal", "dump", cluster.directory(0)).output.split(separator: "\n")
    let put = try #require(lines.lastIndex { $0.contains("put a") })
    #expect(lines[put + 1].hasSuffix("commit \(lines[put].split(separator: " ")[5])"))
  }

  @Test(arguments: [("31c6f641", "4142952085", "44"), ("6083706b", "2646338448", "51")])
  func `a directory of a release opens whole`(commit: String, hashKV: String, revision: String)
    throws
  {
    let cluster = try ServerCluster(1)
    let old = Repository.path("Fixtures/released/assayd-" + commit)
    #expect(try Tool.assay("verify", old).output.hasSuffix("clean\n"))
    cluster.members[0].directory = try cluster.scratch.copy(of: old, as: "old")
    try cluster.startAll()
    // That release has answered so before it was killed.
    let hash = try cluster.call(0, "maintenance/hashkv")
    #expect(hash.jsonValue("hash") == hashKV && hash.jsonValue("revision") == revision)
    #expect(try cluster.call(0, "lease/leases").ranges(of: "ID").count == 1)
    #expect(try cluster.call(0, "auth/user/get", #"{"name":"alice"}"#).contains(#"["r"]"#))
  }

  @Test func `the server ends by the signal that has stopped it`() throws {
    let cluster = try started()
    cluster.signal(0, SIGINT)
    #expect(try cluster.waitForExit(0) == 130 && cluster.hasEndedBySignal(0))
    #expect(try cluster.log(0).contains("closed etcd server"))
  }

  @Test func `as 3.6 it refuses v2 keys that are only in the log`() throws {
    let cluster = try started("--enable-v2")
    let put = HTTPRequest("PUT", "/v2/keys/k?value=v")
    #expect(try cluster.send(put, to: cluster.members[0].clientURL).status == 201)
    cluster.signal(0, SIGTERM)
    try cluster.start(0, ["--etcd-version=3.6", "--enable-v2=false"])
    #expect(try cluster.waitForExit(0) == 1 && cluster.log(0).contains("disallowed v2 WAL"))
  }

  @Test func `a learner that 3.5.16 has promoted is a voter after the upgrade`() throws {
    let cluster = try ServerCluster(2, options: ["--etcd-version=3.5.16"])
    try cluster.start(0, ["--initial-cluster=m1=" + cluster.members[0].peerURL])
    try cluster.wait(0, toLog: "ready to serve client requests")
    let learner = #"{"peerURLs":["\#(cluster.members[1].peerURL)"],"isLearner":true}"#
    let id = try #require(cluster.call(0, "cluster/member/add", learner).jsonValue("ID"))
    try cluster.start(1, ["--initial-cluster-state=existing"])
    try cluster.wait(1, toLog: "ready to serve client requests")
    try cluster.wait("the learner is promoted") {
      let promotion = HTTPRequest("POST", "/v3/cluster/member/promote")
      return try cluster.send(promotion, to: cluster.members[0].clientURL, #"{"ID":"\#(id)"}"#)
        .status == 200
    }
    try cluster.wait(1, toLog: "promote member")
    for place in 0...1 { cluster.signal(place, SIGTERM) }
    for place in 0...1 { try cluster.start(place, ["--etcd-version=3.6"]) }
    try cluster.wait(1, toLog: "ready to serve client requests")
    #expect(try !cluster.call(0, "cluster/member/list").contains("isLearner"))
    try cluster.call(1, "kv/put", #"{"key":"YQ=="}"#)
    #expect(try cluster.log(0).contains("Forcibly apply member promotion request"))
    cluster.signal(0, SIGTERM)
    try cluster.start(0, ["--etcd-version=3.6"])
    try cluster.wait(0, toLog: "ignore already promoted member")
  }

  @Test func `as 3.6 it refuses v2 keys, warns of old flags, and names the flag for going back`()
    throws
  {
    let cluster = try started("--snapshot-count=2")
    cluster.signal(0, SIGTERM)
    try cluster.start(0, ["--enable-v2"])
    try cluster.wait(0, toLog: "ready to serve client requests")
    #expect(try cluster.log(0).contains("--enable-v2 is deprecated in 3.5"))
    for _ in 0..<8 {
      let put = HTTPRequest("PUT", "/v2/keys/k?value=v")
      #expect(try cluster.send(put, to: cluster.members[0].clientURL).status / 100 == 2)
    }
    try cluster.wait(0, toLog: "saved snapshot")
    cluster.signal(0, SIGTERM)
    try cluster.start(0, ["--etcd-version=3.6"])
    #expect(try cluster.waitForExit(0) == 1 && cluster.log(0).contains("disallowed custom content"))
    try cluster.start(0, ["--etcd-version=3.6", "--v2-deprecation=write-only-skip-check"])
    try cluster.wait(0, toLog: "updated cluster version")
    #expect(try cluster.log(0).contains("--v2-deprecation is deprecated"))
    cluster.signal(0, SIGTERM)
    try cluster.start(0)
    #expect(try cluster.waitForExit(0) == 1 && cluster.log(0).contains("--etcd-version=3.6"))
  }
}
