import Foundation
import TestRunning
import Testing
import ToolDriver

private let environment = ProcessInfo.processInfo.environment
private let peers = environment["ASSAY_PEERS"]
/// The folders of all releases in the lab; otherwise only that of 3.5.
private let releases = ["ASSAY_ETCD_3_5", "ASSAY_ETCD_3_4", "ASSAY_ETCD_OTHERS"]
  .flatMap { environment[$0]?.split(separator: ":").map(String.init) ?? [] }
  .prefix(peers == "lab" ? .max : 1)
private let canMount = (try? Tool.shell("unshare --mount mount -t tmpfs small /mnt").status) == 0

/// What `assay member replace` checks before it acts, with real etcd.
@Suite(
  .deadline,
  .enabled(if: peers == "1" || peers == "lab", "needs real etcd: run Tools/check peers")
)
struct ReplacementGuardTests {
  private static func replace(_ number: Int) -> String {
    "assay member replace --deployment m\(number).env --timeout 60 --yes"
  }

  /// Changes the value of `/x` in the databases of some members, from `RIGHT` to `WRONG`.
  private func corrupt(_ numbers: [Int], of cluster: ServedCluster) throws {
    try cluster.run("\(cluster.control(1)) put /x RIGHT")
    try cluster.put(21...22)
    for number in numbers {
      try cluster.wait("\(cluster.control(number)) get x")
      try cluster.run(
        "\(cluster.control(number)) snapshot save commit.db && systemctl stop m\(number) && "
          + "LC_ALL=C sed -i s/RIGHT/WRONG/g m\(number)/member/snap/db && systemctl start m\(number)"
      )
      try #require(try value(at: number, of: cluster) == "WRONG\n")
    }
  }

  private func value(at number: Int, of cluster: ServedCluster) throws -> String {
    try cluster.wait("\(cluster.control(number)) get /x --print-value-only")
  }

  private func lead(_ number: Int, of cluster: ServedCluster, user: String = "") throws {
    let control = cluster.control(1) + user
    let list = try cluster.wait("\(control) member list").split(separator: "\n")
    let id = try #require(list.first { $0.contains(" m\(number),") }).prefix { $0 != "," }
    let all = list.indices.map { "\(cluster.control($0 + 1))\(user) move-leader \(id)" }
    try cluster.wait(all.joined(separator: " || "))
  }

  @Test(arguments: releases)
  func `a corrupt survivor is not copied, and can itself be replaced`(release: String) throws {
    let cluster = try ServedCluster(programs: release)
    try corrupt([1], of: cluster)
    try lead(1, of: cluster)
    let before = try cluster.members()
    let refused = try cluster.attempt("rm calls; " + Self.replace(3))
    #expect(refused.status == 4 && refused.errors.contains("differ in /x"), "\(refused)")
    #expect(try cluster.members() == before && cluster.attempt("grep -w stop calls").status != 0)
    #expect(try cluster.run(Self.replace(1)).contains("m1 has other bytes for /x"))
    #expect(
      try (1...3).map { try value(at: $0, of: cluster) } == ["RIGHT\n", "RIGHT\n", "RIGHT\n"]
    )
  }

  @Test func `the only right value is kept, and a learner that differs is never promoted`() throws {
    let cluster = try ServedCluster()
    try corrupt([1, 2], of: cluster)
    let before = try cluster.members()
    let refused = try cluster.attempt(Self.replace(3))
    #expect(refused.status == 4 && refused.errors.contains("(/x)"), "\(refused)")
    #expect(try value(at: 3, of: cluster) == "RIGHT\n" && cluster.members() == before)
    // The learner gets all entries, and so the right value.
    try cluster.run("systemctl stop m3; rm -r m3/member")
    var learners: Set<String?> = []
    for _ in 0..<2 {
      let run = try cluster.attempt(Self.replace(3))
      #expect(run.status == 4 && run.errors.contains("differ in /x, so m3 stays"), "\(run)")
      learners.insert(try cluster.members()["m3"])
    }
    #expect(learners.count == 1 && learners.allSatisfy { $0?.hasSuffix("true") == true })
  }

  @Test(arguments: releases)
  func `with a password, only root replaces a member, and through a follower`(release: String)
    throws
  {
    let cluster = try ServedCluster(programs: release)
    for words in [
      "user add root:pw", "user grant-role root root", "user add app:pw", "role add all",
      "role grant-permission all readwrite '' --prefix", "user grant-role app all", "auth enable",
    ] {
      try cluster.run("\(cluster.control(1)) \(words)")
    }
    // After a restore, a new member gets a snapshot, which has no tokens.
    let urls = (1...3).map { "m\($0)=\(cluster.peerURL($0))" }.joined(separator: ",")
    try cluster.run(
      """
      \(cluster.control(1)) --user root:pw snapshot save b.db || exit
      for m in m1 m2 m3; do systemctl stop $m; done
      for m in m1 m2 m3; do
        rm -r $m && assay restore b.db --data-dir $m --name $m --initial-cluster \(urls) &&
          systemctl start $m || exit
      done
      """
    )
    try lead(2, of: cluster, user: " --user root:pw")
    let list = "\(cluster.control(1)) --user root:pw member list"
    let before = try cluster.run(list)
    let refused = try cluster.attempt("rm calls; ETCDCTL_USER=app:pw " + Self.replace(3))
    #expect(refused.status == 4 && refused.errors.contains("give --user root"), "\(refused)")
    #expect(try cluster.run(list) == before && cluster.attempt("grep -w stop calls").status != 0)
    try cluster.run(
      "ETCDCTL_USER=root ETCDCTL_PASSWORD=pw \(Self.replace(3)) --endpoints "
        + "\(cluster.clientURL(1)),\(cluster.clientURL(2))"
    )
    let after = try cluster.wait("\(cluster.control(3)) --user root:pw get x && \(list)")
    #expect(after != before && after.matches(of: /, started, .*false/).count == 3, "\(after)")
  }

  @Test(.enabled(if: peers == "lab", "takes minutes: run Tools/check lab"), arguments: releases)
  func `five members with certificates are replaced, whichever is asked first`(release: String)
    throws
  {
    let cluster = try ServedCluster(programs: release, count: 5, isSecure: true)
    for words in ["user add root:pw", "user grant-role root root", "auth enable"] {
      try cluster.run("\(cluster.control(1)) \(words)")
    }
    let root = "ETCDCTL_CERT=root.pem ETCDCTL_KEY=root.key "
    let refused = try cluster.attempt(
      root + "assay member replace --deployment m3.env --cacert other.pem --timeout 1"
    )
    #expect(refused.status == 4 && refused.errors.contains("certificate"), "\(refused)")
    for first in 1...5 {
      let before = try cluster.members()
      let urls = ([first] + (1...5)).map(cluster.clientURL).joined(separator: ",")
      try cluster.run("systemctl stop m3; \(root)\(Self.replace(3)) --endpoints \(urls)")
      let after = try cluster.members()
      #expect(after["m3"] != before["m3"] && after.values.count { $0.hasSuffix("false") } == 5)
      #expect(try cluster.keyCount(3) == 20)
    }
  }

  @Test func `a member is started again if the quorum goes while it stops`() throws {
    let cluster = try ServedCluster()
    let before = try cluster.members()
    // As if the same command ran on the host of m2.
    try cluster.run(
      """
      cp bin/systemctl bin/real && printf '%s\\n' '#!/bin/bash' '[[ $1 = stop ]] && real stop m2' \\
        'exec real "$@"' > bin/systemctl
      """
    )
    let run = try cluster.attempt("assay member replace --deployment m3.env --timeout 15 --yes")
    try cluster.run("cp bin/real bin/systemctl")
    #expect(run.status == 4 && run.errors.contains("etcd was started again"), "\(run)")
    try cluster.put(21...21, at: 3)
    #expect(try cluster.members() == before && cluster.run("ls -A m3") == "member\n")
  }

  @Test func `a unit that never gets ready holds no wait, and no second run begins anew`() throws {
    let cluster = try ServedCluster()
    try cluster.damage()
    try cluster.run(
      """
      cp bin/systemctl bin/real && printf '%s\\n' '#!/bin/bash' \\
        '[[ $1 = start ]] || exec real "$@"' '[[ $* = *--no-block* ]] || sleep 1000' > bin/systemctl
      """
    )
    try cluster.wait("\(Self.replace(3)) --wait 3 2> errors; grep 'etcd has not started' errors")
    #expect(try cluster.run("tail -n 1 errors").contains("refused"))
    let id = try #require(try cluster.members()[""]).prefix { $0 != "," }
    try cluster.run("cp bin/real bin/systemctl; \(Self.replace(3))")
    // The last run seems to have failed after the promotion.
    try cluster.run(
      "systemctl stop m3; sed -i 's/\"isFinished\": *true/\"isFinished\":false/' m3/*.json; "
        + Self.replace(3)
    )
    #expect(try cluster.members()["m3"]?.hasPrefix(id) == true && cluster.keyCount(3) == 20)
  }

  @Test(
    .enabled(if: canMount, "needs a private mount"),
    arguments: [
      ("size=100m", "true", "Make room"), ("size=1g", "mount -o remount,ro v", "must write"),
    ]
  )
  func `a member stays if its disk is full or cannot be written`(
    size: String,
    change: String,
    advice: String
  ) throws {
    let cluster = try ServedCluster()
    let before = try cluster.members()
    let run = try cluster.attempt(
      "systemctl stop m3; rm -f m3/member/wal/*.tmp; mkdir v; "
        + "unshare --mount sh -ec 'mount -t tmpfs -o \(size) v v; "
        + "cp -a m3/member v; \(change); assay member replace v --no-start --timeout 60 --yes'"
    )
    #expect(run.status == 4 && run.errors.contains(advice), "\(run)")
    #expect(try cluster.members() == before)
  }

  @Test(arguments: ["true", ": > m3/member/snap/db"])
  func `a compaction since the member has stopped is no loss`(damage: String) throws {
    let cluster = try ServedCluster()
    try cluster.run("\(cluster.control(3)) snapshot save commit.db; systemctl stop m3; \(damage)")
    try cluster.put(2...20, value: "later")
    try cluster.run("\(cluster.control(1)) compact --physical 40")
    let plan = try cluster.attempt("assay member replace --deployment m3.env --timeout 60")
    #expect(plan.output.contains("add --yes"), "\(plan)")
    #expect(plan.output.contains("it has compacted 19") == (damage == "true"), "\(plan)")
  }

  @Test func `a WAL without a database shows what a wiped cluster lacks`() throws {
    let cluster = try ServedCluster()
    try cluster.run(
      "for m in m1 m2 m3; do systemctl stop $m; done; rm -r m1 m2; : > m3/member/snap/db; "
        + "systemctl start m1; systemctl start m2"
    )
    try cluster.put(21...60)
    for change in ["true", "\(cluster.control(1)) compact --physical 40"] {
      let refused = try cluster.attempt("\(change) && \(Self.replace(3))")
      #expect(refused.status == 4 && refused.errors.contains("(/k/1, "), "\(refused)")
    }
  }
}
