import Foundation
import TestRunning
import Testing
import ToolDriver

/// A member that was restored with `--bump-revision` is restored or damaged again.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct RepeatedRestoreTests {
  @Test func `a second restore in place does not undo the writes since the first`() throws {
    let folder = try OutageFolder()
    var server = try folder.start("m")
    try server.control("put", "early", "value")
    try server.control("snapshot", "save", folder.path("0.db"))
    server.kill()
    let restore =
      "assay restore 0.db --data-dir m --in-place --bump-revision 1000 --mark-compacted"
    for _ in 1...2 { try #require(try folder.run(restore).status == 0) }
    server = try folder.start("m")
    try server.control("put", "late", "value")
    try server.control("snapshot", "save", folder.path("commit.db"))
    server.kill()
    let run = try folder.run(restore)
    #expect(run.status == 4 && run.output.contains("LOSES revisions 1003 to 1003"), "\(run)")
    #expect(try folder.start("m").keys() == ["early", "late"])
    try #require(try folder.run(restore + " --accept-loss").status == 0)
    #expect(try folder.start("m").keys() == ["early"])
  }

  @Test func `a restore in place says that it turns auth off`() throws {
    let folder = try OutageFolder()
    let server = try folder.start("m")
    try server.control("put", "key", "value")
    try server.control("snapshot", "save", folder.path("open.db"))
    try server.enableAuth()
    try server.control("snapshot", "save", folder.path("closed.db"), user: "root:x")
    server.kill()
    let same = try folder.run("assay restore closed.db --data-dir m --in-place")
    #expect(same.status == 0 && !same.errors.contains("auth"), "\(same)")
    let run = try folder.run("assay restore open.db --data-dir m --in-place")
    #expect(run.errors.contains("auth is on in m and off in open.db"), "\(run)")
    #expect(run.errors.contains("lacks 1 user of m, such as root"), "\(run)")
    #expect(try folder.start("m").keys() == ["key"])
  }

  @Test(arguments: ["m", "m 0.db"])
  func `the revision goes beyond a bump that only a compaction in the WAL shows`(paths: String)
    throws
  {
    let folder = try OutageFolder()
    var server = try folder.start("first")
    try server.control("put", "early", "value")
    try server.control("snapshot", "save", folder.path("0.db"))
    server.kill()
    try folder.run(
      "assay restore 0.db --data-dir m --bump-revision 3000000000 --mark-compacted"
    )
    server = try folder.start("m")
    try server.control("put", "late", "value")
    let seen = try server.facts().revision
    try server.control("compact", "\(seen)")
    server.kill()
    let run = try folder.run(
      "rm m/member/snap/db && assay repair \(paths) --accept-loss --output new"
    )
    try #require(run.status == 1, "\(run)")
    #expect(try folder.start("new").facts().revision >= seen, "\(run)")
  }

  @Test func `a repair soon after a restore does not take the root page of the backup`() throws {
    let folder = try OutageFolder()
    var server = try folder.start("first")
    let large = String(repeating: "v", count: 2000)
    for number in 0..<20 { try server.control("put", "key\(number)", large) }
    try server.control("snapshot", "save", folder.path("0.db"))
    server.kill()
    try folder.run("assay restore 0.db --data-dir m --bump-revision 1000 --mark-compacted")
    let file = URL(filePath: folder.path("m/member/snap/db"))
    let restored = Array(try Data(contentsOf: file))
    server = try folder.start("m")
    try server.enableAuth()
    try server.control("snapshot", "save", folder.path("commit.db"), user: "root:x")
    server.kill()
    try folder.damage("m") { bytes in
      bytes.replaceSubrange(0..<8192, with: repeatElement(0, count: 8192))
      // etcd may have reused the restore's root pages, so append copies of them to the file.
      for start in stride(from: 0, to: restored.count - 4095, by: 4096)
      where restored[start..<start + 4096].firstRange(of: "scheduledCompactRev".utf8) != nil {
        let number = (0..<8).map { UInt8(truncatingIfNeeded: (bytes.count / 4096) >> (8 * $0)) }
        bytes += number + restored[start + 8..<start + 4096]
      }
    }
    try #require(try folder.repair("m", acceptsLoss: true).status == 1)
    server = try folder.start("new")
    #expect(try server.control("auth", "status", user: "root:x").contains("true"))
  }
}
