import Foundation
import TestRunning
import Testing
import ToolDriver

/// A member loses its rows soon after a repair or a restore, while its WAL has few writes.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct LostRowsTests {
  private let folder: OutageFolder

  /// Leaves the member `first` with two keys, and its backup `0.db`.
  init() throws {
    folder = try OutageFolder()
    let server = try folder.start("first")
    // Large values put the `key` bucket on separate pages.
    for key in ["one", "two"] {
      try server.control("put", key, String(repeating: "v", count: 1500))
    }
    for _ in 0..<20 { try server.control("role", "list") }
    try server.control("snapshot", "save", folder.path("0.db"))
    server.kill()
  }

  /// Repairs `first` so that it has a new WAL, saves `1.db`, writes `keys`, and deletes the db.
  private func repairAndWrite(_ keys: [String]) throws {
    try folder.cutLog(of: "first", before: "two")
    try #require(try folder.run("assay repair first --in-place --accept-loss").status == 1)
    let server = try folder.start("first")
    try server.control("snapshot", "save", folder.path("1.db"))
    for key in keys { try server.control("put", key, "value") }
    server.kill()
    try folder.run("rm first/member/snap/db")
  }

  /// Restores `m` with `--bump-revision 1000`, and writes the key `three` at revision 1004.
  private func restoreAndWrite() throws {
    try folder.run("assay restore 0.db --data-dir m --bump-revision 1000 --mark-compacted")
    let server = try folder.start("m")
    try server.control("put", "three", "value")
    try server.control("snapshot", "save", folder.path("commit.db"))
    server.kill()
  }

  @Test func `a backup is used if the member has neither a row nor a write`() throws {
    try repairAndWrite([])
    try #require(try folder.repair("first", "1.db", acceptsLoss: true).status == 1)
    #expect(try folder.start("new").keys() == ["one", "two"])
  }

  @Test func `a backup from before a repair gives its keys back, and nothing is proven`() throws {
    try repairAndWrite(["three"])
    let run = try folder.repair("first", "1.db", acceptsLoss: true)
    try #require(run.status == 1, "\(run)")
    #expect(try folder.start("new").keys() == ["one", "three", "two"])
    #expect(run.output.contains(/certainty about what comes from \S*1.db/), "\(run)")
  }

  @Test func `a repair from the backup of a restore repeats its bump`() throws {
    try restoreAndWrite()
    try folder.zeroPages(of: "m", with: "vvvvvvvv")
    try folder.zeroPages(of: "m", with: "three")
    try #require(try folder.repair("m", "0.db", acceptsLoss: true).status == 1)
    let server = try folder.start("new")
    #expect(try server.keys() == ["one", "three", "two"])
    #expect(try server.control("get", "three", "-w", "json").contains("\"mod_revision\":1004"))
  }
}
