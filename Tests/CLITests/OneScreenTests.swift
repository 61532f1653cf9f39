import DamageRecipes
import Foundation
import TestRunning
import TestSupport
import Testing
import ToolDriver

private let three = "cp -R '\(Repository.path("Fixtures/etcd-3.5-three-members"))'/m? ."

/// The short report of `assay verify`; `RecoverTests` follows its command with real etcd.
@Suite(.deadline)
struct OneScreenTests {
  @Test func `the report on one member has at most 15 lines, whatever the damage`() throws {
    let scratch = try Scratch()
    var commandCount = 0
    for (position, recipe) in DamageRecipe.all.enumerated() where recipe.subject == .directory {
      let report = try Tool.assay("verify", try scratch.write(recipe.files(), below: "\(position)"))
        .output
      #expect(report.count { $0 == "\n" } <= 15, "\(recipe.name): \(report)")
      if report.contains("\n  assay recover ") { commandCount += 1 }
    }
    #expect(commandCount > 30)
  }

  /// The fixture's WAL has its entry at byte 80, its hard state at 208, and a snapshot at 248.
  @Test(arguments: [80, 100, 208, 230, 248, 260, 287])
  func `the WAL of a restore has one plan, wherever it is cut`(byteCount: Int) throws {
    let restored = Repository.path("Fixtures/etcd-3.5-restored")
    let desk = try Desk("cp -R '\(restored)' r && truncate -s \(byteCount) r/member/wal/*.wal")
    let report = try desk.run("assay verify r").output
    #expect(
      report.contains("Plan (earlier, revision 6414)") && !report.contains("--option"),
      "\(report)"
    )
  }

  /// Truncates the WAL and zeroes a page, so that no file has the rows of that page.
  private static let twoDamages =
    "truncate -s 1390000 d/member/wal/*.wal"
    + " && dd if=/dev/zero of=d/member/snap/db bs=4096 seek=6 count=1 conv=notrunc"

  @Test func `the first line does not count keys as lost that are only perhaps lost`() throws {
    let report = try Desk(large: Self.twoDamages).run("assay verify d").output
    #expect(
      report.hasPrefix("1 page of the database is damaged; a repair loses writes\n"),
      "\(report)"
    )
  }

  @Test func `wal repair takes the option that it offers`() throws {
    let desk = try Desk(large: Self.twoDamages)
    #expect(try desk.run("assay wal repair d").output.contains("or, with --consistent"))
    for (option, hasLastKey) in [("--consistent", false), ("", true)] {
      let repair = try desk.run(
        "rm -rf new; assay wal repair d \(option) --accept-loss --output new"
      )
      let last = try desk.run("assay export new --prefix /registry/pods/last")
      #expect(repair.status == 1 && last.output.isEmpty != hasLastKey, "\(repair) \(last)")
    }
  }

  @Test func `backups of one history are compared in a chain, and another history is still found`()
    throws
  {
    let large = Repository.path("Fixtures/etcd-3.5-snapshot.db")
    let desk = try Desk("for n in 1 2 3 4 5; do cp '\(large)' $n.db; done")
    let equal = try desk.run("assay verify -w json [1-5].db")
    #expect(equal.status == 0 && equal.output.ranges(of: "witness").count == 4, "\(equal)")
    let other = try desk.run("cp backup.db 3.db && assay verify [1-5].db")
    #expect(
      other.status == 4 && other.output.contains("3.db and 5.db have different histories"),
      "\(other)"
    )
  }

  @Test func `the printed command accepts a loss only if the report names one`() throws {
    for (damage, isLossy) in [
      (zeroMetaPages, false), ("truncate -s 20000 $(ls d/member/wal/*.wal | tail -n 1)", true),
    ] {
      let report = try Desk(damage).run("assay verify d").output
      #expect(report.contains("LOSES") == isLossy, "\(report)")
      #expect(
        report.contains("\n  assay recover d\(isLossy ? " --accept-loss" : "")\n"),
        "\(report)"
      )
    }
  }

  @Test func `the replacement of a member names the others whose quorum it needs`() throws {
    let wal = "$(ls m1/member/wal/*.wal | tail -n 1)"
    let run = try Desk("\(three) && truncate -s 3000 \(wal)").run("assay verify m1")
    let report = run.output.split(whereSeparator: \.isWhitespace).joined(separator: " ")
    #expect(report.contains("Plan: replace m1 This needs a quorum of m2 and m3."), "\(run)")
  }

  @Test func `a parked manifest is no all-clear, and the plan puts it back`() throws {
    try requireYAML()
    let pod =
      "{kind: Pod, spec: {containers: [{name: etcd, command: [etcd, --data-dir=/in],"
      + " volumeMounts: [{name: v, mountPath: /in}]}], volumes: [{name: v, hostPath: {path: $PWD/d}}]}}"
    let desk = try Desk("mkdir -p k/manifests && echo \"\(pod)\" > k/etcd.yaml.stopped")
    let option = "--deployment $PWD/k/manifests/etcd.yaml"
    #expect(try desk.run("assay verify \(option)").status == 4)
    #expect(
      try desk.run(try desk.steps(option).joined(separator: " && ") + " && assay verify \(option)")
        .status == 0
    )
  }

  @Test func `a member that is marked by a recovery or a replacement is no all-clear`() throws {
    let notes =
      #"{"clusterID":1,"oldID":2,"newID":0,"name":"m1","peerURLs":[],"endpoints":[],"isFinished":false}"#
    for (mark, command) in [
      ("touch m1/assay-recover-1", "recover m1"),
      ("echo '\(notes)' > m1/assay-replace.json", "member replace m1"),
    ] {
      let run = try Desk("\(three) && \(mark)").run("assay verify m1")
      #expect(run.status == 4 && run.output.contains("\n  assay \(command)"), "\(run)")
    }
  }

  @Test(arguments: [
    "repair DIR --in-place",
    "restore backup.db --data-dir DIR --in-place --name a --initial-cluster a=http://a:1",
  ])
  func `new files lose the tombstone for which k3s would discard them`(command: String) throws {
    let directory = "k3s/server/db/etcd"
    let desk = try Desk(
      "\(zeroMetaPages) && mkdir -p k3s/server/db && mv d \(directory) && touch \(directory)/tombstone"
    )
    #expect(
      try desk.run("assay verify \(directory)").errors.contains("rm -f \(directory)/tombstone")
    )
    let run = try desk.run(
      "assay \(command.replacing("DIR", with: directory)) >out; ls \(directory)"
    )
    #expect(run.output.contains("member.") && !run.output.contains("tombstone"), "\(run)")
  }
}
