import Foundation
import TestRunning
import Testing
import ToolDriver

private let peers = ProcessInfo.processInfo.environment["ASSAY_PEERS"]

/// An earlier recovery or change has left flags, a journal or a member behind.
@Suite(
  .deadline,
  .enabled(if: peers == "1" || peers == "lab", "needs real etcd: run Tools/check peers")
)
struct LeftoverTests {
  private static let replace = "assay member replace --deployment m3.env --timeout 60"

  @Test func `the steps take --force-new-cluster away before they start a member`() throws {
    let cluster = try ServedCluster()
    let before = try cluster.members()
    try cluster.run(
      "systemctl stop m3; dd if=/dev/zero of=m3/member/snap/db bs=4096 count=2 conv=notrunc; echo ETCD_FORCE_NEW_CLUSTER=true >> m3.env"
    )
    let report = try cluster.attempt("assay verify -v --deployment m3.env")
    #expect(report.errors.contains("--force-new-cluster"), "\(report)")
    try #require(report.output.contains("systemctl start m3 --no-block"), "\(report)")
    try cluster.run(pastedSteps(of: report.output))
    try cluster.put(21...21)
    #expect(try cluster.keyCount(3) == 21)
    #expect(try cluster.members() == before)
  }

  @Test(arguments: [
    "echo ETCD_FORCE_NEW_CLUSTER=true >> m1.env; cp -a old m1",
    "assay restore old.db --data-dir m1 --name m1 --initial-cluster $CLUSTER"
      + " --bump-revision 1000000000 --mark-compacted; assay restore old.db --data-dir m2"
      + " --name m2 --initial-cluster $CLUSTER --bump-revision 1000000000 --mark-compacted;"
      + " systemctl start m2",
  ])
  func `a compaction does not make the others seem to have lost writes`(recovery: String) throws {
    let cluster = try ServedCluster()
    let peers = (1...3).map { "m\($0)=\(cluster.peerURL($0))" }.joined(separator: ",")
    try cluster.run("\(cluster.control(1)) snapshot save old.db && cp -a m1 old")
    try cluster.put(21...25, at: 3)
    try cluster.run(
      "\(cluster.control(3)) snapshot save commit.db; for m in m1 m2 m3; do systemctl stop $m; done;"
        + " rm -r m1 m2; CLUSTER=\(peers); \(recovery); systemctl start m1"
    )
    try cluster.put(26...60)
    let status = try cluster.run("\(cluster.control(1)) endpoint status -w json")
    let revision = try #require(status.firstMatch(of: /"revision":(\d+)/)).1
    try cluster.run("\(cluster.control(1)) compact --physical \(revision)")
    try #require(try cluster.keyCount(1) == 55)
    let plan = try cluster.attempt("\(Self.replace) --endpoints \(cluster.clientURL(1))")
    #expect(plan.status == 4 && plan.output.isEmpty, "\(plan)")
    #expect(plan.errors.contains(/the cluster may lack: .* \/k\/25/), "\(plan)")
  }

  @Test func `a member is not added at the peer URL from before its update`() throws {
    let cluster = try ServedCluster()
    let (id, url) = (
      try #require(cluster.members()["m3"]).prefix { $0 != "," },
      "http://127.0.0.1:\(Ports.takeTwo())"
    )
    try cluster.run(
      "\(cluster.control(1)) member update \(id) --peer-urls \(url) && systemctl stop m3"
        + " && echo ETCD_LISTEN_PEER_URLS=\(url) >> m3.env"
    )
    let before = try cluster.members()
    let refused = try cluster.attempt("\(Self.replace) --yes")
    #expect(refused.status == 4 && refused.errors.contains("correct that flag"), "\(refused)")
    #expect(try cluster.members() == before)
    try cluster.run("echo ETCD_INITIAL_ADVERTISE_PEER_URLS=\(url) >> m3.env; \(Self.replace) --yes")
    #expect(try cluster.keyCount(3) == 20)
  }

  @Test func `a learner of an interrupted run is promoted, also with --no-start`() throws {
    let cluster = try ServedCluster()
    try cluster.damage()
    try cluster.run("cp bin/systemctl real && sed -i 's/^  start)/  start) exit 1;/' bin/systemctl")
    try #require(try cluster.attempt("\(Self.replace) --yes").status != 0)
    try cluster.run("cp real bin/systemctl && systemctl start m3")
    try cluster.wait("\(cluster.control(3)) get --consistency s /k/20 | grep v")
    try #require(try cluster.members()["m3"]?.hasSuffix("true") == true)
    try cluster.run("\(Self.replace) --no-start --yes")
    #expect(try cluster.members()["m3"]?.hasSuffix("false") == true)
  }

  @Test func `a voter is replaced although its journal is from when it was a learner`() throws {
    let cluster = try ServedCluster()
    try cluster.damage()
    try cluster.run("\(Self.replace) --yes")
    let before = try cluster.members()
    try cluster.run("sed -i 's/\"isLearner\": *false/\"isLearner\":true/' m3/assay-replace.json")
    try cluster.damage()
    try cluster.run("\(Self.replace) --yes")
    let after = try cluster.members()["m3"]
    #expect(try cluster.keyCount(3) == 20 && after != before["m3"])
    #expect(after?.hasSuffix("false") == true)
  }

  @Test func `the link to the directory of a k3s server still leads to a directory`() throws {
    let cluster = try ServedCluster()
    let directory = "var/lib/rancher/k3s/server/db/etcd"
    try cluster.run(
      "systemctl stop m3; mkdir -p \(directory.dropLast(5)) etc/rancher/k3s; "
        + "ln -s $PWD/m3 \(directory); echo \"data-dir: $PWD/\(directory)\" > m3/config; "
        + "echo '{server: \"https://other:6443\", token: t}' > etc/rancher/k3s/config.yaml"
    )
    try cluster.run("assay member replace \(directory) --no-start --timeout 60 --yes")
    #expect(try cluster.members().keys.sorted() == ["m1", "m2"])
    #expect(try cluster.run("ls \(directory)/ && ls m3.old").contains("member"))
  }
}
