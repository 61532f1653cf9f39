import Foundation
import TestRunning
import Testing
import ToolDriver

private let peers = ProcessInfo.processInfo.environment["ASSAY_PEERS"]

/// `assay member replace` with real etcd; `etcdctl` says what the cluster then is.
@Suite(
  .deadline,
  .enabled(if: peers == "1" || peers == "lab", "needs real etcd: run Tools/check peers")
)
struct ReplacementTests {
  private static let replace = "assay member replace --deployment m3.env"

  /// Expects three started voters, the third with a new id and all keys.
  private func expectReplaced(_ cluster: ServedCluster, before: [String: String], keys: Int = 20)
    throws
  {
    #expect(try cluster.keyCount(3) == keys)
    let after = try cluster.members()
    #expect(after.keys.sorted() == ["m1", "m2", "m3"])
    #expect(after.values.allSatisfy { $0.contains(", started,") && $0.hasSuffix("false") })
    #expect(
      after["m1"] == before["m1"] && after["m2"] == before["m2"] && after["m3"] != before["m3"]
    )
  }

  @Test(arguments: ["ASSAY_ETCD_3_4", "ASSAY_ETCD_3_5"])
  func `the printed command replaces a member, and only with --yes`(release: String) throws {
    let cluster = try ServedCluster(release)
    let before = try cluster.members()
    try cluster.damage()
    // With these flags, an empty member would start a cluster of its own.
    try cluster.run("sed -i 's/^ETCD_INITIAL_CLUSTER=.*m3=/ETCD_INITIAL_CLUSTER=m3=/' m3.env")
    let steps = pastedSteps(of: try cluster.attempt("assay verify -v --deployment m3.env").output)
      .replacing("ENDPOINT ", with: cluster.clientURL(1) + " ")
    let state = "find m3 m3.env calls -type f | sort | xargs cksum"
    let files = try cluster.run(state)
    let plan = try cluster.attempt(
      "set -e\n" + steps.replacing(" --yes\n", with: " --timeout 60\n")
    )
    #expect(plan.status == 4 && plan.output.contains("systemctl stop m3"), "\(plan)")
    #expect(try cluster.run(state) == files && cluster.members() == before)
    let said = try cluster.run(steps)
    #expect(said.contains(/(?s)m3 and m[12] have the same keys and values.*is a voter/), "\(said)")
    try expectReplaced(cluster, before: before)
    let replaced = try cluster.members()
    #expect(try cluster.run(steps).contains("has been replaced"))
    #expect(try cluster.members() == replaced)
  }

  @Test func `killed after any step, the same command goes on and loses no write`() throws {
    let cluster = try ServedCluster()
    let points = [
      "etcd is stopped", "removed m3", "set the old files aside", "added m3", "changed ",
      "allowed etcd", "started etcd", "is a voter",
    ]
    try cluster.run("cp m3.env first.env && mkfifo lines")
    for (count, point) in zip(21..., points) {
      let before = try cluster.members()
      try cluster.damage()
      try cluster.run(
        "cp first.env m3.env; \(Self.replace) --timeout 60 --yes > lines & while read -r line; do "
          + "[[ $line == *'\(point)'* ]] && { kill -9 $!; seen=1; break; }; done < lines; "
          + "wait $!; [[ $seen ]]"
      )
      try cluster.put(count...count)
      try cluster.run("\(Self.replace) --timeout 60 --yes")
      try expectReplaced(cluster, before: before, keys: count)
    }
    // No second run has begun anew, and so set a new member's files aside.
    #expect(try cluster.run("ls -d m3/member.*").split(separator: "\n").count == points.count)
  }

  @Test func `without a quorum nothing changes, and the cluster later has every write`() throws {
    let cluster = try ServedCluster()
    let before = try cluster.members()
    try cluster.run("systemctl stop m1")
    try cluster.put(21...25, at: 2)
    try cluster.damage()
    try cluster.run("systemctl stop m2; systemctl start m1; rm calls")
    let refused = try cluster.attempt("\(Self.replace) --timeout 1 --yes")
    #expect(refused.status == 4 && refused.errors.contains("Nothing was changed"), "\(refused)")
    #expect(try cluster.run("ls m3; test ! -e calls") == "member\n")
    try cluster.run("systemctl start m2")
    #expect(try cluster.keyCount(1) == 25 && cluster.members() == before)
  }

  @Test func `a member is not stopped while the quorum needs it`() throws {
    let cluster = try ServedCluster()
    try cluster.run("systemctl stop m2; rm calls")
    try cluster.put(21...21)
    let refused = try cluster.attempt("\(Self.replace) --timeout 1 --yes")
    #expect(refused.status == 4 && refused.errors.contains("Nothing was changed"), "\(refused)")
    try cluster.run("test ! -e calls")
    #expect(try cluster.keyCount(3) == 21)
  }

  @Test func `the last copy of a wiped cluster is not replaced, although all ids are equal`() throws
  {
    let cluster = try ServedCluster()
    try cluster.run(
      "sleep 1; for m in m1 m2 m3; do systemctl stop $m; done; rm -r m1 m2; "
        + "systemctl start m1; systemctl start m2"
    )
    let before = try cluster.members()
    for keys in [1...2, 3...40] {
      try cluster.put(keys, value: "other")
      let refused = try cluster.attempt("\(Self.replace) --timeout 60 --yes")
      #expect(refused.status == 4 && refused.errors.contains("the cluster lacks"), "\(refused)")
    }
    #expect(try cluster.members() == before)
    #expect(try cluster.run("\(Self.replace) --yes --accept-loss").contains("LOSES"))
    try expectReplaced(cluster, before: before, keys: 40)
  }

  @Test func `a member with users is not replaced by a cluster restored without them`() throws {
    let cluster = try ServedCluster()
    let peers = (1...3).map { "m\($0)=\(cluster.peerURL($0))" }.joined(separator: ",")
    try cluster.run(
      """
      \(cluster.control(1)) snapshot save old.db && \(cluster.control(3)) user add app:x &&
      \(cluster.control(3)) snapshot save commit.db &&
      for m in m1 m2 m3; do systemctl stop $m; done &&
      for m in m1 m2; do
        assay restore old.db --data-dir $m --in-place --name $m --initial-cluster \(peers) \\
          --bump-revision 1000000000 --mark-compacted && systemctl start $m
      done
      """
    )
    try cluster.put(21...60)
    #expect(try cluster.run("\(cluster.control(1)) user list").isEmpty)
    let refused = try cluster.attempt("\(Self.replace) --timeout 60 --yes")
    #expect(refused.status == 4 && refused.errors.contains(/may lack: .*users.*app/), "\(refused)")
  }

  @Test func `a single member whose last write the others cannot show is not replaced`() throws {
    let cluster = try ServedCluster()
    try cluster.run(
      """
      \(cluster.control(3)) snapshot save commit.db && systemctl stop m3 &&
      { assay repair m3 --alone --in-place --accept-loss --no-bump; test $? = 1; }
      """
    )
    try cluster.put(1...30, value: "later")
    try cluster.run("\(cluster.control(1)) compact --physical 50")
    let refused = try cluster.attempt(
      "\(Self.replace) --endpoints \(cluster.clientURL(1)) --timeout 60 --yes"
    )
    #expect(refused.status == 4 && refused.errors.contains(/may lack: .*\/k\/1/), "\(refused)")
  }

  @Test func `a copy does not stand for a member that runs, nor its files for another member`()
    throws
  {
    let cluster = try ServedCluster()
    let before = try cluster.members()
    try cluster.run("cp -a m3 copy")
    let ofCopy = try cluster.attempt("assay member replace copy --no-start --timeout 60 --yes")
    #expect(ofCopy.status == 4 && ofCopy.errors.contains("m3 still answers"), "\(ofCopy)")
    try cluster.run("systemctl stop m3; rm -r m3; cp -a m2 m3")
    let ofOther = try cluster.attempt("\(Self.replace) --timeout 60 --yes")
    #expect(ofOther.status == 4 && ofOther.errors.contains("of one member"), "\(ofOther)")
    #expect(try cluster.members() == before)
    // Both `verify` and the refusal say what then helps.
    let report = try cluster.attempt("assay verify -v m1 m3 m2").output
    #expect(
      [report, ofOther.errors].allSatisfy { $0.contains("`assay member set-aside") },
      "\(report)"
    )
    try cluster.run("assay member set-aside m3 && \(Self.replace) --timeout 60 --yes")
    try expectReplaced(cluster, before: before)
  }

  @Test func `a member with an empty disk and flags for discovery joins again`() throws {
    let cluster = try ServedCluster()
    let before = try cluster.members()
    try cluster.run(
      "systemctl stop m3; rm -r m3/member; "
        + "sed -i 's|^ETCD_INITIAL_CLUSTER=.*|ETCD_DISCOVERY=\(cluster.clientURL(1))/token|' m3.env"
    )
    try cluster.run("\(Self.replace) --endpoints \(cluster.clientURL(2)) --timeout 60 --yes")
    try expectReplaced(cluster, before: before)
  }

  @Test func `a WAL that one run was not told of is set aside by the next`() throws {
    let cluster = try ServedCluster()
    let before = try cluster.members()
    try cluster.run("systemctl stop m3; mv m3/member/wal w3; echo ETCD_WAL_DIR=$PWD/w3 >> m3.env")
    let line =
      "assay member replace m3 --name m3 --endpoints \(cluster.clientURL(1)) --no-start "
      + "--timeout 60 --yes"
    #expect(try cluster.run(line).contains("has no WAL"))
    try cluster.run("\(line) --wal-dir w3; ls w3.old/*.wal; \(Self.replace) --timeout 60 --yes")
    try expectReplaced(cluster, before: before)
  }

  @Test func `the command that a comparison prints adds a member whose disk is new`() throws {
    let cluster = try ServedCluster()
    let before = try cluster.members()
    try cluster.run("sleep 1; for m in m1 m2 m3; do systemctl stop $m; done; rm -r m3/*")
    let report = try cluster.attempt("assay verify -v m1 m2 m3").output
    let command = try #require(report.firstMatch(of: /\n  (assay member replace .*)/), "\(report)")
    try cluster.run("systemctl start m1; systemctl start m2")
    let said = try cluster.run(command.output.1 + " --timeout 60")
    let flags = said.split(separator: "\n").filter { $0.hasPrefix("ETCD_") }
    try cluster.run(
      flags.map { "echo \($0) >> m3.env; " }.joined()
        + "rmdir m3/member/snap/db; systemctl start m3"
    )
    try cluster.put(21...21)
    #expect(try cluster.keyCount(3) == 21 && cluster.members()["m3"] != before["m3"])
  }

  @Test func `the second member joins as a learner, so the first keeps its quorum`() throws {
    let cluster = try ServedCluster()
    try cluster.run(
      "sleep 1; for m in m1 m2 m3; do systemctl stop $m; done; "
        + "assay repair m1 --alone --in-place --accept-loss; systemctl start m1"
    )
    try cluster.put(21...22)
    let replace =
      "assay member replace m3 --endpoints \(cluster.clientURL(1)) --no-start --timeout 60 --yes"
    let said = try cluster.run(replace)
    let flags = said.split(separator: "\n").filter { $0.hasPrefix("ETCD_") }
    try #require(flags.count == 2, "\(said)")
    try cluster.put(23...23)
    try cluster.run(
      flags.map { "echo \($0) >> m3.env; " }.joined()
        + "rmdir m3/member/snap/db; systemctl start m3"
    )
    try cluster.run(replace)
    try cluster.put(24...24)
    #expect(try cluster.keyCount(3) == 24 && cluster.members().count == 2)
  }

  @Test func `a member whose WAL breaks before it joined is not called removed`() throws {
    let cluster = try ServedCluster()
    try cluster.damage()
    try cluster.run("\(Self.replace) --timeout 60 --yes")
    let before = try cluster.members()
    try cluster.run(
      "systemctl stop m3; : > m3/member/snap/db; "
        + "dd if=/dev/urandom of=$(ls m3/member/wal/*.wal) bs=1 seek=1500 count=8 conv=notrunc"
    )
    let said = try cluster.attempt("assay repair m3").output
    #expect(said.contains("joined the cluster") && !said.contains("any more"), "\(said)")
    let command = try #require(said.firstMatch(of: /assay member replace .* --no-start/)).output
    try cluster.run("\(command) --endpoints \(cluster.clientURL(1)) --timeout 60 --yes")
    try cluster.run("\(Self.replace) --timeout 60 --yes")
    try expectReplaced(cluster, before: before)
  }

  @Test func `a founder whose WAL ends before the others joined is not repaired as a lone member`()
    throws
  {
    let cluster = try ServedCluster()
    try cluster.run(
      "sleep 1; for m in m1 m2 m3; do systemctl stop $m; done; rm -r m1 m2 m3; "
        + "sed -i 's/,m2=.*//' m1.env; sed -i 's/,m3=.*//' m2.env; "
        + "echo ETCD_INITIAL_CLUSTER_STATE=existing >> m2.env; systemctl start m1"
    )
    try cluster.put(1...3, value: "before")
    try cluster.wait("\(cluster.control(1)) member add m2 --peer-urls \(cluster.peerURL(2))")
    try cluster.run("systemctl start m2")
    try cluster.put(4...6)
    try cluster.run(
      "sleep 1; systemctl stop m1; log=$(ls m1/member/wal/*.wal); "
        + "truncate -s $(grep -abo /k/3 $log | head -n 1 | cut -d: -f1) $log; "
        + "dd if=/dev/zero of=m1/member/snap/db bs=4096 count=2 conv=notrunc"
    )
    let refused = try cluster.attempt("assay repair m1 --in-place --accept-loss")
    #expect(refused.status == 4 && refused.output.contains("other members joined"), "\(refused)")
    try cluster.run(
      "systemctl stop m2; assay repair m1 --alone --in-place --accept-loss; systemctl start m1"
    )
    #expect(try cluster.keyCount(1) == 6 && cluster.members().count == 1)
  }

  @Test func `a server of k3s is removed only if it would join the others again`() throws {
    let cluster = try ServedCluster()
    let (before, directory) = (try cluster.members(), "var/lib/rancher/k3s/server/db/etcd")
    try cluster.run(
      "systemctl stop m3; mkdir -p \(directory) etc/rancher/k3s; mv m3/member \(directory); "
        + "echo \"data-dir: $PWD/\(directory)\" > \(directory)/config; "
        + "echo 'cluster-init: true' > etc/rancher/k3s/config.yaml"
    )
    let line = "assay member replace \(directory) --no-start --timeout 60 --yes"
    let refused = try cluster.attempt(line)
    #expect(refused.status == 8 && refused.errors.contains("a new, empty cluster"), "\(refused)")
    #expect(try cluster.members() == before)
    try cluster.run(
      "echo '{server: \"https://other:6443\", token: t}' > etc/rancher/k3s/config.yaml; \(line)"
    )
    #expect(try cluster.members().keys.sorted() == ["m1", "m2"])
    #expect(try cluster.run("ls \(directory.dropLast(5))") == "etcd.old\n")
  }

  @Test func `what explain prints for a directory that is not empty restores the backup`() throws {
    let cluster = try ServedCluster()
    try cluster.run(
      "\(cluster.control(1)) snapshot save b.db; systemctl stop m1; systemctl stop m2"
    )
    let refused = try cluster.attempt(
      "etcdutl snapshot restore b.db --data-dir m1 2>&1 | assay explain"
    )
    let command = try #require(refused.output.firstMatch(of: /assay restore(?:.*\\\n)*.*/))
      .output
    let words = [
      ("BACKUP", "b.db"), ("DIR", "m1"), ("NAME", "m1"), ("CLUSTER", "m1=\(cluster.peerURL(1))"),
    ]
    try cluster.run(
      "systemctl stop m3; " + words.reduce(command) { $0.replacing($1.0, with: $1.1) }
    )
    try cluster.run("systemctl start m1")
    #expect(try cluster.keyCount(1) == 20 && cluster.members().count == 1)
  }
}
