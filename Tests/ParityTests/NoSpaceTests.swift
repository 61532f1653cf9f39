import TestRunning
import Testing
import ToolDriver

/// The disk of a member, or the quota of a cluster, is exhausted.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct NoSpaceTests {
  private static let mayMount =
    (try? Tool.shell("unshare --mount mount -t tmpfs small /mnt").status) == 0
  private let folder: OutageFolder

  init() throws { folder = try OutageFolder() }

  @Test(.enabled(if: mayMount, "needs the right to mount a tmpfs in a namespace"))
  func `etcd serves after the operator frees the space that a repair asks for`() throws {
    let cluster = PeerCluster(.v3_5, in: folder.path(""), names: ["m1"])
    try cluster.start(0)
    try cluster.waitForLeader(0)
    try cluster.putAndBackUp("key")
    cluster.kill()
    let member = cluster.members[0]
    let script = """
      mkdir disk; mount -t tmpfs -o size=180m small disk
      cp -a --sparse=always m1 disk; yes | head -c 32768 >disk/m1/member/snap/db
      head -c 150M /dev/zero >disk/filler
      \(Tool.path) repair disk/m1 --in-place >repair.txt || test $? = 1
      \(Tool.path) verify -v disk/m1 >before.txt
      truncate -s "-$(grep -o "free [0-9]* MB" repair.txt | tr -dc 0-9)MB" disk/filler
      \(Tool.path) verify -v disk/m1 >after.txt
      exec etcd --data-dir disk/m1 --listen-peer-urls \(member.peerURL) \
        --listen-client-urls \(member.clientURL) --advertise-client-urls \(member.clientURL)
      """
    try cluster.run(server: "unshare --mount sh -ec '\(script)'", for: 0)
    try cluster.waitForLeader(0)
    try cluster.control(0, "put", "later", "value")
    #expect(try cluster.keys(0) == ["key", "later"])
    #expect(try !folder.run("cat repair.txt").output.contains("start etcd as before"))
    #expect(try folder.run("grep -q D8 before.txt && grep -qx clean after.txt").status == 0)
  }

  @Test func `the steps for NOSPACE can be pasted twice while a member is down`() throws {
    let cluster = PeerCluster(.v3_5, in: folder.path(""))
    try cluster.start(0, 1, 2, options: ["--quota-backend-bytes", "1048576"])
    try cluster.waitForLeader(0)
    try cluster.putAndBackUp("small")
    let value = String(repeating: "x", count: 100_000)
    #expect(throws: PeerError.self) {
      for _ in 0..<40 { try cluster.control(0, "put", "large", value) }
    }
    try cluster.control(0, "snapshot", "save", folder.path("commit.db"))
    cluster.kill(2)
    try cluster.run("until etcdctl --endpoints \(cluster.members[0].clientURL) get a; do :; done")
    try cluster.run("assay verify -v m1 | sed -n '/(set -e/,/^ *)$/p' >steps; grep -q disarm steps")
    for _ in 0..<2 { try cluster.run("sh steps") }
    try cluster.control(0, "put", "after", "value")
    #expect(try cluster.keys(0) == ["small", "large", "after"])
  }
}
