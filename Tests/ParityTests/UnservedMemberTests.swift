import Foundation
import TestRunning
import TestSupport
import Testing
import ToolDriver

/// `clean` and `whole` are claims, which real etcd must bear out.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct UnservedMemberTests {
  @Test func `a learner on which a forced start has failed is not clean`() throws {
    let scratch = try Scratch()
    let cluster = PeerCluster(.v3_5, in: scratch.path, names: ["m1", "m2"])
    let (first, second) = (cluster.members[0], cluster.members[1])
    try cluster.start(0, options: ["--initial-cluster", "m1=\(first.peerURL)"])
    try cluster.waitForLeader(0)
    try cluster.control(0, "member", "add", "m2", "--learner", "--peer-urls", second.peerURL)
    try cluster.start(1, options: ["--initial-cluster-state", "existing"])
    try cluster.waitForLeader(1)
    try cluster.control(0, "put", "key", "value")
    try cluster.run(
      "timeout 60 sh -c 'until etcdctl --endpoints \(second.clientURL) get key --consistency s | grep -q value; do sleep 0.1; done'"
    )
    cluster.kill()
    #expect(try Tool.assay("verify", scratch.path("m2")).status == 0)
    try cluster.run(
      "timeout 60 etcd --data-dir m2 --force-new-cluster --listen-peer-urls \(second.peerURL)"
        + " --listen-client-urls \(second.clientURL) --advertise-client-urls \(second.clientURL)"
        + " 2>&1 | grep -q 'removed all voters'"
    )
    let report = try Tool.assay("verify", "-v", scratch.path("m2"))
    #expect(report.status == 4 && report.output.contains("removed all voters"), "\(report)")
  }

  /// Only a tmpfs takes a sparse file of that size.
  @Test func `a database that is too long to be mapped is an error, and is repaired`() throws {
    let folder = try OutageFolder()
    let server = try folder.start("m")
    try server.control("put", "key", "value")
    server.kill()
    let shared = "/dev/shm/assay-\(UUID().uuidString)"
    defer { try? FileManager.default.removeItem(atPath: shared) }
    let grown = try folder.run(
      "mv m/member/snap \(shared) && ln -s \(shared) m/member/snap && truncate -s 800T \(shared)/db"
    )
    try #require(grown.status == 0, "\(grown)")
    let report = try folder.verify("m")
    #expect(report.status == 4 && report.output.contains("too long"), "\(report)")
    #expect(try folder.repair("m").status == 1 && folder.start("new").keys() == ["key"])
    #expect(throws: PeerError.self) { try folder.start("m") }
  }

  @Test func `a v2 backup of 3-4, from which etcd serves, has no error`() throws {
    let folder = try OutageFolder(.v3_4)
    // A forced start adds the copy at the default peer URL, and fails if the old member has that.
    let url = "http://localhost:2381"
    let ids = ["--initial-advertise-peer-urls", url, "--initial-cluster", "default=\(url)"]
    let options = ["--enable-v2", "--snapshot-count", "10"] + ids
    var server = try folder.start("m", options: options)
    let etcdctl = "ETCDCTL_API=2 '\(server.program("etcdctl"))'"
    try folder.run(
      "for i in $(seq 15); do \(etcdctl) --endpoints \(server.endpoint) --no-sync set /k$i v; done"
    )
    server.kill()
    try #require(try folder.run("\(etcdctl) backup --data-dir m --backup-dir copy").status == 0)
    let report = try folder.verify("copy")
    #expect(report.status == 0, "\(report)")
    server = try folder.start("copy", options: options + ["--force-new-cluster"])
    #expect(
      try folder.run("\(etcdctl) --endpoints \(server.endpoint) --no-sync get /k9").output == "v\n"
    )
  }

  @Test func `a WAL from entry 1 that compacts beyond its own writes is not the whole history`()
    throws
  {
    let folder = try OutageFolder()
    var server = try folder.start("old")
    for number in 1...9 { try server.control("put", "old\(number)", "value") }
    try server.control("snapshot", "save", folder.path("backup.db"))
    server.kill()
    try folder.restore("backup.db", as: "m")
    try folder.run("rm -r m/member/wal")
    server = try folder.start("m")
    try server.control("put", "new", "value")
    try server.control("compact", "11")
    try #require(try server.keys().count == 10)
    server.kill()
    try folder.damage("m") { $0 = $0.map { _ in 0 } }
    let run = try folder.repair("m")
    #expect(run.status == 4 && !run.output.contains("nothing is lost"), "\(run)")
  }
}
