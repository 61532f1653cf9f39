import Foundation
import TestRunning
import TestSupport
import Testing
import ToolDriver

/// `assay verify`, and then the one command that it prints, on members of real etcd.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct RecoverTests {
  private static let keys = (1...9).map { "k\($0)" }
  private let cluster: SupervisedCluster

  init() throws { cluster = try SupervisedCluster() }

  /// Returns the command of a report that fits on one screen.
  private func command(for arguments: String) throws -> String {
    let report = try cluster.run("assay verify \(arguments)").output
    #expect(report.count { $0 == "\n" } <= 30, "\(report)")
    let commands = report.matches(of: /\n  (assay .*)/).map { String($0.1) }
    try #require(commands.count == 1 && commands[0].hasPrefix("assay recover "), "\(report)")
    return commands[0]
  }

  private func expectRecovery(by line: String, of keys: [String] = Self.keys) throws {
    let run = try cluster.run(line)
    try #require(run.status == 1, "\(run)")
    #expect(try cluster.keysOfVoters() == [keys, keys, keys])
    #expect(try cluster.run("ls m?/assay-recover* state/assay/*/notes.json").output == "")
  }

  /// Leaves m1, whose WAL does not go back to the first entry, and the WAL of m2.
  private func loseQuorum() throws {
    try cluster.succeed(
      """
      ctl m1 snapshot save first.db && assay recover m1 m2 m3 --from first.db --accept-loss --yes
      test $? = 1 && ctl m1 put k9 again && sleep 1 && stop m1 m2 m3 && rm -r m?/member.old m3/member &&
        truncate -s 0 m2/member/snap/db && echo 7 >m3/member_id
      """
    )
  }

  /// The first kills it whenever its notes have changed, the second with its step, ever later.
  @Test(arguments: [
    """
    next() { grep -ho '"next":[0-9]*' state/assay/*/notes.json 2>/dev/null; }
    for _ in $(seq 99); do
      at=$(next); COMMAND >out 2>&1 & run=$!
      while kill -0 $run 2>/dev/null && [ "$(next)" = "$at" -o "$(next)" = '"next":0' -o -z "$(next)" ]; do sleep 0.01; done
      kill -9 $run 2>/dev/null; wait $run; status=$?; [ $status = 137 ] || break
      assay verify m1 m2 m3 >/dev/null 2>&1 && ls m?/assay-recover* && exit 2
    done; cat out; exit $status
    """,
    """
    for tenths in 3 4 5 6 7 8 9 10 12 15 20 25 30 40 60 3000; do
      timeout -s KILL $((tenths / 10)).$((tenths % 10)) COMMAND >out 2>&1; status=$?; [ $status = 137 ] || break
    done; cat out; exit $status
    """,
  ])
  func
    `a lost quorum comes back over hosts that do not reach each other, however often it is killed`(
      killing: String
    ) throws
  {
    try loseQuorum()
    try expectRecovery(
      by: killing.replacing("COMMAND", with: try command(for: cluster.remotePaths) + " --yes")
    )
  }

  @Test func `all members go back to a backup as one cluster, but only if the loss is accepted`()
    throws
  {
    try cluster.succeed(
      "ctl m1 snapshot save backup.db && ctl m1 put later v && stop m3 && rm -r m3/member && touch m3/tombstone"
    )
    let line = "assay recover \(cluster.remotePaths) --from backup.db"
    for refused in [
      "\(line) --yes", "echo no | \(line) --accept-loss", "\(line) --dry-run",
      "assay recover m1 m2 --from backup.db --accept-loss --yes",
    ] {
      #expect(try cluster.run(refused).status == 4, "\(refused)")
      try cluster.succeed("ctl m2 get later | grep -q later && test ! -e state")
    }
    try expectRecovery(by: "echo y | \(line) --accept-loss")
  }

  @Test(arguments: [
    "rm -r m3/member && echo ETCD_INITIAL_CLUSTER_STATE=existing >>m3.env && systemctl start m3 && until grep -q 'out of range' m3.log; do sleep 0.2; done; sleep 1",
    "rm m3/member/wal/*.wal && shred -n 0 -z m3/member/snap/db",
  ])
  func `a wiped or hopeless member is replaced, and never started empty`(damage: String) throws {
    // A leader that knows how far the member has come makes it panic.
    try cluster.succeed(
      "stop m3 && start m1 && ctl m1 put k1 v && start m3 && ctl m1 put k1 v && ctl m3 get k1 && sleep 1 && stop m3 && \(damage)"
    )
    try expectRecovery(by: try command(for: "m3") + " --yes")
  }

  @Test func `a run that stops before its first mark leaves no notes behind the next one`() throws {
    try cluster.succeed("stop m3 && rm m3/member/wal/*.wal && shred -n 0 -z m3/member/snap/db")
    try cluster.succeed("mkdir bad && ln -s /bin/false bad/touch")
    let line = try command(for: "m3") + " --yes"
    try #require(try cluster.run("PATH=$PWD/bad:$PATH \(line)").status == 4)
    try cluster.succeed("ls state/assay/*/notes.json")
    try expectRecovery(by: line)
  }

  @Test func `a member is replaced beside two that have one name`() throws {
    try cluster.succeed(
      "for n in m1 m2; do stop $n && sed -i /^ETCD_NAME/d $n.env && start $n; done"
    )
    try cluster.succeed("assay member replace --unit m3 --yes --wait 60")
    #expect(try cluster.keysOfVoters().last == Self.keys)
  }

  @Test func `without a supervisor it says what to start, and the quorum is never lost again`()
    throws
  {
    try loseQuorum()
    try cluster.succeed("rm -r units/* m2/member")
    let line = """
      \(try command(for: "m1 m2 m3")) --yes | while read -r first rest; do
        [ "$first" = etcd ] || continue
        name=$(cut -d' ' -f2 <<<"$rest")
        [ ! -e served ] || ctl $(cat served) put k1 v || touch lost
        eval "etcd $rest" >>$name.log 2>&1 </dev/null & echo $! >$name.pid; [ -e served ] || echo $name >served
      done; status=${PIPESTATUS[0]}; [ -e lost ] || exit $status
      """
    try expectRecovery(by: line)
  }

  @Test func `a member without a leader is no all-clear, and one with a leader is`() throws {
    try cluster.succeed("assay verify m1 && stop m3 && ctl m1 put k1 v || ctl m1 put k1 v")
    try cluster.succeed("assay verify m1 && stop m2")
    try cluster.succeed(
      "until ctl m1 endpoint status 2>&1 | grep -q 'no leader'; do sleep 0.2; done"
    )
    for line in ["assay verify m1", "assay recover m1 --yes"] {
      let run = try cluster.run(line)
      #expect(run.status == 4 && run.output.contains("m1 has no leader"), "\(run)")
    }
    let far = try cluster.run("assay verify -v \(cluster.remotePaths.prefix { $0 != " " })")
    #expect(far.output.contains("whether it has a leader: it could not be asked"), "\(far)")
    let run = try cluster.run(try command(for: "m1 --alone") + " --yes")
    try #require(run.status == 1, "\(run)")
    try cluster.succeed("ctl m1 put k1 v && assay verify m1")
  }

  @Test func `nothing is stopped if a host lacks a program`() throws {
    try cluster.succeed(
      "ctl m1 snapshot save backup.db && mkdir few && ln -s \"$ASSAY\" /bin/sh few"
    )
    let run = try cluster.run(
      "PATH=$PWD/few assay recover m1 m2 m3 --from backup.db --accept-loss --yes"
    )
    #expect(run.status == 4 && run.output.contains("this host has no systemctl"), "\(run)")
    #expect(try cluster.keysOfVoters().first == Self.keys)
  }
}
