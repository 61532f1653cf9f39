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

  @Test(arguments: ["member/snap/db", "member/snap"])
  func `a restore from the database of a member names the later writes of its WAL`(part: String)
    throws
  {
    let member = Repository.path("Fixtures/etcd-3.5-three-members/m1")
    let desk = try Desk("cp -R '\(member)' m && cp m/member/snap/db alone")
    let run = try desk.run("assay snap restore m/\(part) --data-dir new")
    #expect(run.status == 0 && run.output.contains("lacks the writes of entries"), "\(run)")
    for source in ["m", "alone"] {
      let whole = try desk.run("assay snap restore \(source) --data-dir from-\(source)")
      #expect(whole.status == 0 && !whole.output.contains("lacks"), "\(whole)")
    }
    #expect(try desk.run("assay diff new from-m").status == 4)
  }

  @Test func `a backup of an earlier state names the v2 keys that it leaves out`() throws {
    let member = Repository.path("Fixtures/etcd-3.4")
    let run = try Desk("true").run("assay snap backup '\(member)' new.db --revision 5468")
    #expect(run.status == 0 && run.output.contains("leaves out 5 keys of the v2 API"), "\(run)")
  }

  @Test func `a restore in place names the v2 keys of the member that it replaces`() throws {
    let desk = try Desk("cp -R '\(Repository.path("Fixtures/etcd-3.4"))' old")
    for (member, hasKeys) in [("old", true), ("d", false)] {
      let run = try desk.run("assay snap restore backup.db --data-dir \(member) --in-place")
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
