import Foundation
import TestRunning
import TestSupport
import Testing
import ToolDriver

/// etcd has cut committed entries off the WAL of `m1`, `m2` lags, and only `m3` is whole.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct UnnamedHolderTests {
  private static let options = ["--heartbeat-interval", "50", "--election-timeout", "500"]

  @Test func `no step gives up entries before the member that may have them is verified`() throws {
    let scratch = try Scratch()
    let cluster = PeerCluster(.v3_5, in: scratch.path)
    try cluster.start(0, 1, 2, options: Self.options)
    try cluster.putAndBackUp("shared")
    try cluster.run("cp -a m2 old-m2 && cp m1/member/snap/db old.db")
    try cluster.control(0, "put", "hit", "start" + String(repeating: "x", count: 1_500))
    for key in ["later", "last", "end"] { try cluster.putAndBackUp(key) }
    cluster.kill()
    try cluster.run(
      "rm -r m2 && mv old-m2 m2 && cp m1/member/snap/db new.db && cp old.db m1/member/snap/db;"
        + " f=$(ls m1/member/wal/*.wal); at=$(head -c 99999 $f | grep -abo startxxx | cut -d: -f1);"
        + " dd if=/dev/zero of=$f bs=1 seek=$((at + 5)) count=1400 conv=notrunc"
    )
    try cluster.start(0, options: Self.options)
    try cluster.run("until test -e m1/member/wal/*.broken; do sleep 0.1; done; sleep 1")
    cluster.kill()
    let verify = { try Tool.shell("cd '\(scratch.path)' && \"$ASSAY\" verify -v m1 m2") }

    var report = try verify()
    #expect(report.output.contains("\nBefore you start or change any member"), "\(report)")
    #expect(report.status == 4 && report.output.contains("directory of m3 too"), "\(report)")

    // This database has applied the entries, and nothing shows whether there were more.
    try cluster.run("cp new.db m1/member/snap/db")
    report = try verify()
    #expect(report.status == 4 && report.output.contains("directory of m3 too"), "\(report)")
    #expect(!report.output.contains(/acknowledged\s+writes|assay restore/), "\(report)")

    try cluster.start(1, 2, options: Self.options)
    try cluster.waitForLeader(1)
    #expect(try cluster.keys(1) == ["shared", "hit", "later", "last", "end"])
  }
}
