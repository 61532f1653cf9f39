import Foundation
import TestRunning
import TestSupport
import Testing
import ToolDriver

/// Paths such as `ssh://HOST/PATH`, and digests that stand for members.
@Suite(.deadline)
struct HostTests {
  private let hosts: Hosts
  private let zeroPages = "dd if=/dev/zero of=m2/member/snap/db bs=4096 seek=2 count=6 conv=notrunc"

  init() throws { hosts = try Hosts() }

  /// Returns the block of commands that a report has.
  private func steps(of run: Run) throws -> String {
    String(
      try #require(run.output.firstMatch(of: /(?s)\n  \(set -e\n.*?\n  \)\n/), "\(run)").output
    )
  }

  @Test(arguments: [
    ("down", "no connection: ssh: connect to host down port 22: Connection refused"),
    ("bare", "assay is not found there"), ("old", "assay there is too old"),
    ("later", "assay there is version 99.0.0"), ("drops", "the connection has ended"),
    ("babbles", "the answer is not understood"),
  ])
  func `a host that fails gets one line, and the verdict says what it lacks`(
    host: String,
    cause: String
  ) throws {
    let run = try hosts.run("assay verify -v m1 ssh://chatty$PWD/m2 ssh://\(host)$PWD/m3")
    #expect(run.status == 8 && run.errorLines.count == 1 && run.errors.contains(cause), "\(run)")
    #expect(run.output.contains("the same up to entry 798"), "\(run)")
    #expect(run.output.contains("what is missing here"), "\(run)")
  }

  @Test func `a RemoteCommand of the configuration breaks neither the check nor the steps`() throws
  {
    let report = try hosts.run("\(zeroPages); assay verify -v m1 ssh://commanded$PWD/m2 m3")
    #expect(report.status == 4, "\(report)")
    _ = try hosts.run(steps(of: report))
    #expect(try hosts.run("assay verify -v m2").status == 0)
  }

  @Test(arguments: ["verify", "repair", "mvcc hash"])
  func `a path as for scp gets the right spelling`(verb: String) throws {
    let run = try hosts.run("assay \(verb) root@cp1:/var/lib/etcd")
    #expect(run.status == 8 && run.errors.contains("ssh://root@cp1/var/lib/etcd"), "\(run)")
  }

  @Test func `files that the login may not read lead to sudo`() throws {
    let run = try hosts.run("chmod 0 m2; assay verify -v ssh://plain$PWD/m2; chmod 700 m2")
    #expect(run.errors.contains("--remote-assay 'sudo assay'"), "\(run)")
  }

  @Test(arguments: ["-oProxyCommand=id", "a;b", "u@-x", "h:99999", ""])
  func `what is no name of a host never reaches ssh`(host: String) throws {
    let run = try hosts.run("assay verify -v 'ssh://\(host)/x'")
    #expect(run.status == 8 && run.errors.contains("not the name of a host"), "\(run)")
    #expect(try hosts.run("test ! -e bin/reached").status == 0)
  }

  @Test(arguments: ["", "--remote-assay 'env assay'", "--rsh kubectl"])
  func `the printed steps mend a member on its host, whatever its path`(options: String) throws {
    let odd = #"'a b'\''$(touch x) "ü;'"#
    let kubectl =
      #"printf '#!/bin/sh\necho $1 >> bin/reached; shift 2; exec "$@"\n' > bin/kubectl && chmod +x bin/kubectl"#
    let before = try hosts.run("assay export m2")
    try #require(hosts.run("\(zeroPages) && mv m2 \(odd) && \(kubectl)").status == 0)
    let report = try hosts.run(
      "assay verify -v \(options) m1 ssh://cp2$PWD/\(odd) ssh://cp3$PWD/m3"
    )
    #expect(report.status == 4)
    let done = try hosts.run("rm -f bin/reached; " + steps(of: report))
    #expect(done.status == 0 && done.output.contains("repaired in place"), "\(done)")
    #expect(try hosts.run("assay export \(odd)") == before)
    #expect(
      try hosts.run("test ! -e x && test ! -e /x && test $(sort -u bin/reached) = cp2").status == 0
    )
  }

  @Test func `digests of members give steps that name the host and the path of each`() throws {
    let writing = "for m in m1 m2 m3; do assay digest --with-errors $m $m.digest; done"
    let report = try hosts.run("\(zeroPages); \(writing) >/dev/null; assay verify -v m?.digest")
    #expect(report.status == 4)
    #expect(try hosts.run(steps(of: report)).output.contains("repaired in place"))
    #expect(try hosts.run("test -s bin/reached && assay verify -v m1 m2 m3").status == 0)
  }

  @Test func `the digest of a damaged member proves no row, and replaces no file`() throws {
    try #require(hosts.run("assay digest m2 sound && cp -a m2 copy && \(zeroPages)").status == 0)
    #expect(try hosts.run("assay digest --with-errors m2 sound").status == 8)
    #expect(try hosts.run("assay digest --with-errors m2 hurt").status == 4)
    let run = try hosts.run("assay verify -v copy hurt")
    #expect(run.status == 8 && run.errors.contains("it is of files with errors"), "\(run)")
  }

  @Test func `another host is never written to`() throws {
    let run = try hosts.run(
      "\(zeroPages); cp -a m2 before; assay repair ssh://cp$PWD/m2 --in-place"
    )
    #expect(run.status == 16 && run.errors.contains("run this on cp"), "\(run)")
    #expect(try hosts.run("assay repair ssh://cp$PWD/m2 --output new").status == 1)
    #expect(try hosts.run("diff -r m2 before && assay verify -v new").status == 0)
  }

  @Test func `a comparison moves no key, and some bytes for each row and entry`() throws {
    #expect(try hosts.run("assay verify -v m1 ssh://counted$PWD/m2").status == 0)
    let moved = try Data(contentsOf: URL(fileURLWithPath: hosts.scratch.path("bin/received")))
    #expect((798 * 8..<798 * 50 + 10_000).contains(moved.count))
    #expect(moved.firstRange(of: Data("obj-".utf8)) == nil)
  }

  @Test func `a page that the WAL cannot give is fetched from another host`() throws {
    let restored = Repository.path("Fixtures/etcd-3.5-restored")
    let run = try hosts.run(
      "cp -a '\(restored)' r && cp -a r copy && "
        + "dd if=/dev/zero of=r/member/snap/db bs=4096 seek=6 count=1 conv=notrunc && "
        + "assay repair r ssh://cp$PWD/copy --output new"
    )
    #expect(run.status == 1, "\(run)")
    let values = try ["new", "copy"].map { try hosts.run("assay export \($0) --prefix /") }
    #expect(values[0].status == 0 && values[0].output == values[1].output)
  }

  @Test func `a backup gets its digest in the same run`() throws {
    #expect(try hosts.run("assay backup m2 new.db --digest new.digest").status == 0)
    #expect(try hosts.run("assay verify -v m2 new.digest").output.contains("new.digest proves"))
  }
}
