import Foundation
import TestRunning
import TestSupport
import Testing
import ToolDriver

/// etcd uses a data directory, although it does not hold the lock of the `db` in it.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct HiddenServerTests {
  @Test(arguments: [Release.v3_4, .v3_5])
  func `a running member whose database was replaced is not repaired`(release: Release) throws {
    let folder = try OutageFolder(release)
    let server = try folder.start("m")
    try server.control("put", "before", "value")
    try folder.run("cd m/member/snap && rm db && yes | head -c 32768 > db")
    #expect(try folder.run("assay member wait m --timeout 0").status == 4)
    let refused = try folder.run("assay repair m --in-place")
    #expect(refused.status > 1, "\(refused)")
    try server.control("put", "later", "value")
    server.kill()
    try #require(try folder.run("assay repair m --in-place").status == 1)
    #expect(try folder.start("m").keys() == ["before", "later"])
  }

  @Test(arguments: [Release.v3_4, .v3_5])
  func `files are not exchanged under a server that waits for the old database`(release: Release)
    throws
  {
    let folder = try OutageFolder(release)
    let server = try folder.start("m")
    try server.control("snapshot", "save", folder.path("empty.db"))
    try server.control("put", "kept", "value")
    server.kill()
    let port = Ports.takeTwo()
    let (client, peer) = ("http://127.0.0.1:\(port)", "http://127.0.0.1:\(port + 1)")
    // The shell's lock makes etcd wait, as that of a repair does.
    let run = try folder.run(
      """
      exec 9<m/member/snap/db && flock -s 9
      '\(release.program("etcd"))' --data-dir m --listen-peer-urls \(peer) \\
        --listen-client-urls \(client) --advertise-client-urls \(client) 9<&- >log 2>&1 &
      for try in $(seq 300); do ls -l /proc/$!/fd | grep -q snap/db && break; sleep 0.1; done
      assay restore empty.db --data-dir m --in-place; status=$?
      kill -9 $!; wait; exit $status
      """
    )
    #expect(run.status == 8 && run.errors.contains("--data-dir m"), "\(run)")
    #expect(try folder.run("ls m").output == "member\n")
    #expect(try folder.start("m").keys() == ["kept"])
  }
}
