import TestRunning
import TestSupport
import Testing
import ToolDriver

/// A restore over a member keeps its name and its peers, or writes nothing.
@Suite(.deadline)
struct RestoreInPlaceTests {
  private func three(_ damage: String = "true") throws -> Desk {
    try Desk(
      "cp -R '\(Repository.path("Fixtures/etcd-3.5-three-members"))'/m? . && assay backup m1 0.db && \(damage)"
    )
  }

  private func list(in desk: Desk) throws -> String {
    let hint = try desk.run("assay restore 0.db").output
    #expect(hint.contains("--name NAME --initial-cluster"), "\(hint)")
    return String(try #require(hint.firstMatch(of: /--initial-cluster (\S+)/)).1)
  }

  @Test(arguments: ["true", "rm m2/member/snap/db", "truncate -s 900 m2/member/wal/*.wal"])
  func `each member gets the files that the full options give`(damage: String) throws {
    let desk = try three(damage)
    let list = try list(in: desk)
    for name in ["m1", "m2", "m3"] {
      let run = try desk.run("assay restore 0.db --data-dir \(name) --in-place --no-bump")
      #expect(run.status == 0 && run.output.contains("from the same file"), "\(run)")
      let same = try desk.run(
        "assay restore 0.db --data-dir new-\(name) --name \(name) --initial-cluster \(list) && "
          + "diff -r new-\(name)/member/wal \(name)/member/wal"
      )
      #expect(same.status == 0, "\(same)")
    }
  }

  @Test(arguments: [
    "rm m2/member/wal/*", "rm m2/member/*/*",
    "rm m2/member/snap/* && truncate -s 200 m2/member/wal/*.wal",
  ])
  func `files that do not show the member are left as they are`(damage: String) throws {
    let desk = try three(damage)
    let before = try TreeFingerprint(desk.scratch.path("m2"))
    let run = try desk.run("assay restore 0.db --data-dir m2 --in-place")
    #expect(run.status == 16 && run.errors.contains("--name NAME --initial-cluster m1="), "\(run)")
    #expect(try TreeFingerprint(desk.scratch.path("m2")) == before)
  }

  @Test func `a member without a WAL is restored once the place of that is named`() throws {
    let desk = try three("rm -r m2/member/wal")
    let line = "assay restore 0.db --data-dir m2 --name m2 --in-place"
    #expect(try desk.run(line).status == 16)
    #expect(try desk.run(line + " --wal-dir m2/member/wal && assay verify m2").status == 0)
  }

  @Test func `the name of another member is refused`() throws {
    #expect(try three().run("assay restore 0.db --data-dir m2 --name m1 --in-place").status == 16)
  }

  @Test func `a deployment gives name and directories, and peers only if the backup has the same`()
    throws
  {
    let desk = try three("mv m2/member/wal w && rm w/* m2/member/snap/*")
    let list = try list(in: desk)
    func restore(cluster: Substring) throws -> Run {
      try desk.run(
        "printf 'ETCD_%s\\n' NAME=m2 DATA_DIR=$PWD/m2 WAL_DIR=$PWD/w INITIAL_CLUSTER=\(cluster) > e.env"
          + " && assay restore 0.db --in-place --deployment e.env"
      )
    }
    // As kubeadm writes it for the second member that joins.
    #expect(
      try restore(cluster: list.split(separator: ",").prefix(2).joined(separator: ",")[...]).status
        == 16
    )
    let run = try restore(cluster: list[...])
    #expect(run.status == 0 && run.output.contains("restore m1 and m3"), "\(run)")
    #expect(try desk.run("assay verify m2 --wal-dir w && ls w.old").status == 0)
  }
}
