import TestRunning
import TestSupport
import Testing
import ToolDriver

@testable import assay

@Suite(.deadline)
struct MVCCTests {
  private let path = Repository.path("Fixtures/etcd-3.5")

  @Test func `a revision that does not exist yet gives one line and exit status 8`() {
    let run = Verb.run("export", path, "--revision", "6416")
    #expect(run.status == 8 && run.output == "" && run.errorLines.count == 1, "\(run)")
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
    let run = Verb.run("export", path, "--prefix", "/registry/pods/last")
    #expect(
      run.output.contains(
        #""create_revision":6415,"mod_revision":6415,"version":1,"value":"b25l"}"#
      )
    )
  }
}
