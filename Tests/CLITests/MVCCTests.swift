import TestRunning
import TestSupport
import Testing
import ToolDriver

@testable import assay

@Suite(.deadline)
struct MVCCTests {
  private let path = Repository.path("Fixtures/etcd-3.5")

  @Test func `for a key that does not exist nothing is printed, which is no error`() {
    let run = Verb.run("mvcc", "get", path, "/nowhere")
    #expect(run == Run(status: 0, output: "", errors: ""))
  }

  @Test(arguments: [
    ("6289", "revision 6289 has been compacted: revisions 6290 to 6415 can be read"),
    ("6416", "revision 6416 is a future revision: the current one is 6415"),
  ])
  func `a revision that cannot be read gives one line and exit status 8`(
    revision: String,
    reason: String
  ) {
    let run = Verb.run("mvcc", "get", path, "x", "--rev", revision)
    #expect(run.status == 8 && run.output == "")
    #expect(run.errors == "assay mvcc get: \(path)/member/snap/db: \(reason)\n")
  }

  /// Revision 6406 comes from one entry that deletes and writes: 7039, term 2, says `assay wal
  /// dump`.
  @Test func `history shows the raft entry that wrote a revision`() {
    let run = Verb.run("mvcc", "history", path, "/registry/pods/ns6/obj-76")
    #expect(
      run.output.contains("6406.0 put version 2, create 6275, 4 bytes: t989 (entry 7039, term 2)")
    )
    #expect(run.status == 0 && run.errors == "")
  }

  @Test func `JSON has etcdctl's fields in base64`() {
    let run = Verb.run("mvcc", "get", path, "/registry/pods/last", "-w", "json")
    #expect(
      run.output.contains(
        #""create_revision":6415,"mod_revision":6415,"version":1,"value":"b25l"}],"count":1}"#
      )
    )
  }
}
