import Foundation
import TestRunning
import TestSupport
import Testing
import ToolDriver

/// Nobody gets to read keys or values who could not read them before.
@Suite(.deadline)
struct PrivacyTests {
  @Test(arguments: [
    "truncate -s 100 d/member/snap/db && assay repair d --output new",
    "assay db defrag d --output new", "assay db alarm disarm d --output new",
    "assay restore d --data-dir new",
    "mkdir new && assay restore d --data-dir new && chmod 700 new",
    "assay backup d new", "assay export d --as files --output new", "assay verify d --html new",
    "truncate -s 100 d/member/snap/db && assay repair d --in-place; mv d/member new",
  ])
  func `a result is private, although its source was open to all`(line: String) throws {
    let run = try Desk("chmod -R go+rX d").run(
      "umask 0; (\(line)) >/dev/null; find new -perm /go+rwx"
    )
    #expect(run.status == 0 && run.output == "", "\(run)")
  }

  @Test func `a group that could write the member can write its repair in place`() throws {
    let desk = try Desk("\(zeroMetaPages) && chmod -R a+rwX d")
    let run = try desk.run(
      "assay repair d --in-place >/dev/null; stat -c %a d/member d/member/snap/db"
    )
    #expect(run.output == "770\n660\n", "\(run)")
  }

  @Test(arguments: ["repair d --in-place", "restore backup.db --data-dir d --in-place"])
  func `a user who could write the member by an ACL can write what replaces it`(line: String) throws
  {
    try requireProgram("setfacl")
    let desk = try Desk("\(zeroMetaPages) && chmod -R go= d && setfacl -R -m u:65534:rwX d")
    let list = "getfacl -n d/member d/member/snap d/member/snap/db"
    let before = try desk.run(list)
    #expect(try desk.run("assay \(line) && ls d/member.*").status <= 1)
    #expect(try desk.run(list) == before && desk.run("ls d/member.*").status == 0)
  }

  @Test(arguments: ["setfacl -m u:65534:r s/etcd.env", "setfacl -d -m u:65534:r s"])
  func `an edited file has the ACL that it had`(grant: String) throws {
    try requireProgram("setfacl")
    let desk = try Desk(
      "mkdir s && echo ETCD_NAME=a > s/etcd.env && chmod 640 s/etcd.env && \(grant)"
    )
    let before = try desk.run("getfacl -n s/etcd.env")
    #expect(try desk.run("assay member flags s/etcd.env name=b --in-place").status == 0)
    #expect(
      try desk.run("getfacl -n s/etcd.env") == before
        && desk.scratch.text("s/etcd.env") == "ETCD_NAME=b\n"
    )
  }
}
