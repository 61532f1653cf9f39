import TestRunning
import TestSupport
import Testing
import ToolDriver

/// An operator runs printed commands twice, or only some of them, and then asks again.
@Suite(.deadline)
struct RepeatedStepsTests {
  private static let copyMembers =
    "cp -R '\(Repository.path("Fixtures/etcd-3.5-three-members"))'/m? ."

  /// Returns the first printed command that begins with some words.
  private func command(_ start: String, in run: Run) throws -> String {
    let lines = run.output.split(separator: "\n").map { $0.drop(while: \.isWhitespace) }
    return String(try #require(lines.first { $0.hasPrefix(start) }, "\(run)"))
  }

  @Test func `an undo brings the old files back, also if it is run twice or after an earlier one`()
    throws
  {
    let desk = try Desk(zeroMetaPages)
    let before = try TreeFingerprint(desk.scratch.path("d/member/wal"))
    let database = try desk.run("cksum < d/member/snap/db").output
    for _ in 1...2 {
      let undo = try command("test -d", in: desk.run("assay repair d --in-place --accept-loss"))
      #expect(try desk.run(undo).status == 0)
      #expect(try desk.run(undo).status != 0)
      #expect(try desk.run("cksum < d/member/snap/db").output == database)
    }
    #expect(try TreeFingerprint(desk.scratch.path("d/member/wal")) == before)
    #expect(try desk.run("ls d").output == "member\nmember.undone\nmember.undone-2\n")
  }

  @Test func `after half of a restore, the plan names what may be lost and where it may be`() throws
  {
    let desk = try Desk(Self.copyMembers + " && assay backup m1 0.db")
    let cluster = try command("to keep", in: desk.run("assay restore 0.db"))
    let urls = try #require(cluster.firstMatch(of: /--initial-cluster (\S+)/)).1
    for name in ["m1", "m2"] {
      let restore = "assay restore 0.db --data-dir \(name) --name \(name) --in-place"
      try #require(
        try desk.run("\(restore) --initial-cluster \(urls) --initial-cluster-token assay-fixtures")
          .status == 0
      )
    }
    let run = try desk.run("assay verify -v m1 m2 m3")
    #expect(
      run.output.contains("may have what is lost") && run.output.contains("m1/member.old"),
      "\(run)"
    )
    // Later, m2 has the entries of the running cluster; the same step must not set them aside.
    let setAside = try command("assay member set-aside m2", in: run)
    try #require(try desk.run("\(setAside) && \(setAside)").status == 0)
    #expect(try desk.run("assay verify -v m2").errors.contains("rmdir m2/member/snap/db"))
    let again = try desk.run("rm -r m2/member && cp -R m3/member m2 && \(setAside)")
    #expect(again.status == 4, "\(again)")
    #expect(try desk.run("cmp m2/member/snap/db m3/member/snap/db").status == 0)
  }

  @Test func `a member without any data is not healthy beside a backup with keys`() throws {
    let desk = try Desk("rm -r d/member/wal d/member/snap/*")
    let run = try desk.run("assay verify -v d backup.db")
    let restore = try #require(run.output.firstMatch(of: /`(assay restore [^`]*)`/), "\(run)")
    #expect(run.status == 4)
    #expect(try desk.run("\(restore.1) && assay verify -v NEW").status == 0)
  }

  @Test func `the file that an interrupted exchange leaves is explained`() throws {
    let desk = try Desk("mv d/member d/member.before-repair && echo interrupted > d/member")
    let run = try desk.run("assay repair d")
    #expect(run.status == 8 && run.errors.contains("`member` is a file"), "\(run)")
  }
}
