import Foundation
import TestRunning
import TestSupport
import Testing
import ToolDriver

extension Desk {
  /// Returns the printed commands of `assay verify`, without those that need a real server.
  ///
  /// These are the starts by hand and the checks, which `WholePlanTests` runs.
  func steps(_ arguments: String) throws -> [String] {
    try run("assay verify -v \(arguments)").output.split(separator: "\n")
      .filter { $0.firstMatch(of: /^  [a-z]/) != nil }.filter {
        !$0.hasPrefix("  nohup ") && !$0.hasPrefix("  assay member wait --endpoints")
      }
      .map { String($0.dropFirst(2).replacing(" || test $? = 1", with: "")) }
  }
}

private let three = "cp -R '\(Repository.path("Fixtures/etcd-3.5-three-members"))'/m? ."

@Suite(.deadline)
struct RecoveryTests {
  @Test func `a log under --wal-dir and a link to member are kept through a repair`() throws {
    let desk = try Desk(
      "\(zeroMetaPages) && mv d/member/wal w && mv d/member m && ln -s ../m d/member"
    )
    let steps = try desk.steps("d --wal-dir w")
    #expect(steps == ["assay member wait d", "assay repair d --wal-dir w --in-place"])
    #expect(try desk.run(steps.joined(separator: " && ")).status == 1)
    #expect(try desk.names() == ["backup.db", "d", "m", "m.before-repair", "w", "w.before-repair"])
    #expect(
      try desk.run("test -L d/member && test ! -e m/wal && assay verify d --wal-dir w").status == 0
    )
  }

  @Test func `a member on a new disk is named in its command, and is no history`() throws {
    let desk = try Desk("\(three) && rm -r m3 && mkdir -p disk/lost+found")
    #expect(try desk.run("assay verify -v m1 m2 disk").output.contains("replace disk --name m3"))
    #expect(try desk.run("assay repair m1 m2 disk").errors.contains("leave it out"))
    let text = try desk.run("mkdir -p m3/member/wal m3/member/snap; assay verify -v m1 m2 m3")
      .output
    #expect(text.contains("\none history\n"))
    #expect(text.contains("assay repair m3 m1 m2"))
    #expect(!text.contains("member replace"))
  }

  /// With the same ids, the backup is at entry 7058 and the WAL begins anew at entry 1.
  @Test func `a backup from before a restore is not ranked by its index`() throws {
    let desk = try Desk(
      large: "U=http://127.0.0.1:33380 && assay restore backup.db --data-dir r --name m1"
        + " --initial-cluster m1=$U --initial-advertise-peer-urls $U"
        + " && dd if=/dev/zero of=r/member/snap/db bs=4096 count=2 conv=notrunc"
    )
    let text = try desk.run("assay verify -v r backup.db").output
    #expect(text.contains("backup.db  lacks all that was written after revision 6414"), "\(text)")
  }

  @Test func `the repair of one member of several says that it needs a quorum`() throws {
    let desk = try Desk("\(three) && rm -r d && mv m1 d && \(zeroMetaPages) && cp -R d e")
    #expect(try desk.run("assay verify d").output.contains("--alone"))
    #expect(try desk.run("assay repair d --in-place").output.contains("assay repair d --alone"))
    let alone = try desk.run("assay repair e --in-place --alone --accept-loss")
    #expect(alone.status == 1)
    #expect(!alone.output.contains("needs a quorum"))
  }

  @Test func `without a log, the steps ask about --wal-dir first`() throws {
    let words = try Desk("mv d/member/wal w").run("assay verify d").output.split {
      " #\n".contains($0)
    }
    #expect(words.joined(separator: " ").contains("If etcd runs with --wal-dir, do none of this"))
  }

  @Test func `a restore in place puts the old log aside, and raises the revision`() throws {
    let desk = try Desk(large: "mv d/member/wal w")
    let restore = "assay restore backup.db --data-dir d --wal-dir w --in-place"
    #expect(try desk.run(restore + " --no-bump").status == 0)
    #expect(try desk.run("assay verify d --wal-dir w").output.contains(/revision \d{4},/))
    #expect(try desk.run(restore).status == 0)
    #expect(try desk.names() == ["backup.db", "d", "w", "w.old", "w.old-2"])
    #expect(try desk.run("assay verify d --wal-dir w").output.contains("revision 100000"))
  }

  @Test func `a voter whose log is cut beside other damage is replaced, and not repaired`() throws {
    let cut = "truncate -s 9000 m2/member/wal/*.wal && rm m2/member/snap/db m2/member/snap/*.snap"
    let desk = try Desk("\(three) && \(cut)")
    #expect(try desk.steps("m2").contains { $0.hasPrefix("assay member replace m2 ") })
    #expect(try !desk.run("assay verify m2").output.contains("loses nothing"))
  }

  @Test func `with the other members, one repair is recommended, once`() throws {
    let desk = try Desk("\(three) && rm -r m2/member/wal")
    let steps = try desk.steps("m1 m2 m3")
    #expect(steps == ["assay member wait m2", "assay repair m2 m1 m3 --in-place"])
    #expect(
      try desk.run("assay verify m1 m2 m3").output.hasPrefix("m2: the WAL is missing; a repair")
    )
    #expect(try desk.run(steps.joined(separator: " && ") + "; assay verify m1 m2 m3").status == 0)
  }

  @Test func `without a planned repair, no loss is forecast and no step writes`() throws {
    let desk = try Desk(zeroMetaPages)
    #expect(try desk.steps("d --no-replay") == ["assay repair d"])
    #expect(try desk.run("assay bolt check d").output.hasSuffix("next: assay verify d\n"))
  }

  @Test func `the keys of two histories are listed, unless they are redacted`() throws {
    let desk = try Desk(
      "\(three) && assay restore m3 --revision 136 --data-dir old --name m3 "
        + "--initial-cluster m3=$(assay verify -v m3 | awk '/this member$/ { print $3 }')"
    )
    for form in ["simple", "json"] {
      let verify = "assay verify m1 m2 old -w \(form)"
      #expect(try desk.run(verify).output.contains("/obj-"))
      #expect(try !desk.run(verify + " --redact").output.contains("obj-"))
    }
    #expect(
      try PrintedPlan(json: desk.run("assay verify m1 m2 old -w json").output).situation == "choose"
    )
  }

  @Test func `the first line names the objects of damaged pages, unless it is redacted`() throws {
    let page =
      "$(assay bolt pages d | awk '$2 == \"leaf\" && $3 > 5 { last = $1 } END { print last }')"
    let desk = try Desk(
      large: "dd if=/dev/zero of=d/member/snap/db bs=4096 count=1 conv=notrunc seek=\(page)"
    )
    let first = try desk.run("assay verify d | head -1").output
    #expect(
      first.wholeMatch(of: /1 page of the database is damaged; it held \d+ objects?, .*\/obj-.*\n/)
        != nil
    )
    #expect(try !desk.run("assay verify d --redact").output.contains("obj-"))
    #expect(
      try desk.run("assay verify d --html p; grep -c -e --in-place p").output.hasSuffix("\n1\n")
    )
  }

  @Test func `the survivor of a lost quorum goes on alone, if it accepts what the others may have`()
    throws
  {
    let desk = try Desk(three)
    #expect(try desk.steps("m1").isEmpty)
    #expect(
      try desk.steps("m1 --alone").contains("assay repair m1 --alone --in-place --accept-loss")
    )
    let asked = try desk.run("assay repair m1 --alone --in-place")
    #expect(asked.status == 4 && asked.output.contains("the last writes, which only m3 and m2 had"))
    #expect(try desk.run("assay repair m1 m2 --alone --in-place").status == 1)
    #expect(try desk.run("assay verify m1").status == 0)
    #expect(try desk.steps("m1").isEmpty)
  }

  @Test(arguments: ["k3s", "k3s/server", "k3s/server/db"])
  func `the folders of k3s lead to its member`(path: String) throws {
    let desk = try Desk(
      "mkdir -p k3s/server/db && cp -R d k3s/server/db/etcd-old && mv d k3s/server/db/etcd"
    )
    let run = try desk.run("assay verify \(path)")
    #expect(run.status == 0 && run.errors.contains("checked k3s/server/db/etcd in it"))
  }

  @Test func `an archive is repaired into a new directory`() throws {
    let desk = try Desk("\(zeroMetaPages) && tar cf d.tar d && rm -r d")
    let steps = try desk.steps("d.tar")
    #expect(steps.count == 1)
    #expect(try desk.run(steps[0] + "; assay verify repaired.etcd").status == 0)
  }

  @Test func `a deletion behind a compaction is undone, and the later writes are the loss`() throws
  {
    let (desk, key) = (try Desk(three), "/registry/configmaps/ns4/obj-19")
    let repair = "assay repair m1 --alone --before-delete \(key) --output new"
    #expect(try desk.run(repair).output.contains("LOSES the changes of revisions 137 and later"))
    #expect(try desk.run(repair + " --accept-loss").status == 1)
    #expect(
      try desk.run("assay restore m1 --before-delete \(key) --data-dir restored").status == 0
    )
    let wanted = try desk.run("assay export m1 --revision 136").output
    #expect(wanted.contains(key))
    for path in ["new", "restored"] {
      #expect(try desk.run("assay export \(path)").output == wanted)
    }
  }

  @Test func `a key file that is not understood gets one line without its keys`() throws {
    try requireYAML()
    let desk = try Desk(
      "echo '{kind: EncryptionConfiguration, resources: [providers: [aescbc: {keys: [{name: k, secret: c2VjcmV0}]}]]}' > e"
    )
    let run = try desk.run("assay kube get secrets d --encryption-config e")
    #expect(run.status == 8 && run.errorLines.count == 1 && !run.errors.contains("c2VjcmV0"))
    #expect(run.errors.contains("aescbc keys[0]"))
  }
}
