import TestRunning
import TestSupport
import Testing
import ToolDriver

/// Commands say what they leave out.
@Suite(.deadline)
struct LeftOutTests {
  @Test(arguments: ["db compact d --output new", "snap restore backup.db --output new"])
  func `an output that would not be written is wrong usage`(line: String) throws {
    let run = try Desk("true").run("assay \(line)")
    #expect(run.status == 16 && run.errors.contains("--output needs"), "\(run)")
  }

  @Test(
    arguments: [
      "restore $db --data-dir new", "backup $db new", "export $db", "kube list $db",
      "db alarm disarm $db --output new", "db defrag $db --output new",
    ],
    ["m/member/snap/db", "m/member/snap", "link"]
  )
  func `no verb takes the database of a member without the later writes of its WAL`(
    line: String,
    path: String
  ) throws {
    let member = Repository.path("Fixtures/etcd-3.5-three-members/m1")
    let desk = try Desk("cp -R '\(member)' m && ln -s m/member/snap/db link")
    let run = try desk.run("db=\(path); assay \(line)")
    #expect(
      run.status == 4 && (run.output + run.errors).contains("has later ones, in entries"),
      "\(run)"
    )
    #expect(try !desk.names().contains("new"))
  }

  @Test
  func
    `a restore of that database needs the loss accepted, and one of a copy or the directory not`()
    throws
  {
    let member = Repository.path("Fixtures/etcd-3.5-three-members/m1")
    let desk = try Desk("cp -R '\(member)' m && cp m/member/snap/db alone")
    #expect(try desk.run("assay restore m/member/snap/db --data-dir new --accept-loss").status == 0)
    for source in ["m", "alone"] {
      let whole = try desk.run("assay restore \(source) --data-dir from-\(source)")
      #expect(whole.status == 0 && !whole.output.contains("missing"), "\(whole)")
    }
    #expect(try desk.run("assay diff new from-m").status == 4)
  }

  @Test(arguments: ["restore $db --data-dir new", "backup $db new", "export $db"])
  func `the database of a member is enough exactly if its WAL is whole and has no more`(
    line: String
  ) throws {
    for (damage, status) in [
      ("true", 0), ("truncate -s 9000 d/member/wal/*.wal", 4), ("rm -r d/member/wal", 4),
    ] {
      let run = try Desk(damage).run("db=d/member/snap/db; assay \(line) > /dev/null")
      #expect(run.status == status, "\(damage): \(run)")
    }
  }

  @Test func `a repair of only the database of a member asks for the directory`() throws {
    let member = Repository.path("Fixtures/etcd-3.5-three-members/m1")
    let desk = try Desk(
      "cp -R '\(member)' m && dd if=/dev/zero of=m/member/snap/db bs=4096 count=2 conv=notrunc"
    )
    let run = try desk.run("assay repair m/member/snap/db --output new --accept-loss")
    #expect(run.status == 4 && run.output.contains("name the directory"), "\(run)")
  }

  @Test func `a backup of an earlier state names the v2 keys that it leaves out`() throws {
    let member = Repository.path("Fixtures/etcd-3.4")
    let run = try Desk("true").run("assay backup '\(member)' new.db --revision 5468")
    #expect(run.status == 0 && run.output.contains("leaves out 5 keys of the v2 API"), "\(run)")
  }

  @Test func `a restore in place names the v2 keys of the member that it replaces`() throws {
    let desk = try Desk("cp -R '\(Repository.path("Fixtures/etcd-3.4"))' old")
    for (member, hasKeys) in [("old", true), ("d", false)] {
      let run = try desk.run("assay restore backup.db --data-dir \(member) --in-place")
      #expect(run.status == 0 && run.errors.contains("5 keys of the v2 API") == hasKeys, "\(run)")
    }
  }

  @Test func `a removed member whose id is damaged is not listed as another`() throws {
    let script = "put members_removed not-hex removed\\ncommit\\n"
    let run = try Desk("printf '\(script)' | assay bolt exec d/member/snap/db")
      .run("assay cluster members d")
    #expect(run.status == 4 && (run.output + run.errors).contains("not-hex"), "\(run)")
  }
}
