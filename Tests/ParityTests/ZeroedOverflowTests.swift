import Foundation
import TestRunning
import TestSupport
import Testing
import ToolDriver

/// A control plane has values of some kilobytes, so most pages of its database are overflow pages.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct ZeroedOverflowTests {
  @Test func `a zeroed page with revisions casts no doubt on the rows of other pages`() throws {
    let folder = try OutageFolder()
    let server = try folder.start("m")
    let keys = (10..<34).map { "key-\($0)" }
    for (position, key) in keys.enumerated() {
      try server.control("put", key, String(repeating: "v", count: 5_000))
      // `snapshot save` forces a bbolt commit. Each commit frees a page with copies of rows.
      if position >= 18 { try server.control("snapshot", "save", folder.path("commit.db")) }
    }
    try server.control("snapshot", "save", folder.path("backup.db"))
    server.kill()
    try folder.restore("backup.db", as: "sound")
    let sound = Array(try Data(contentsOf: URL(filePath: folder.path("sound/member/snap/db"))))
    // A leaf has two such rows, and the second begins in an overflow page.
    let pages = Set(sound.ranges(of: Array("key-".utf8)).map { $0.lowerBound / 4096 })
      .filter { sound[$0 * 4096] == UInt8(ascii: "v") }
    try #require(pages.count >= 8)
    for page in pages.sorted() {
      try folder.run("rm -rf d && cp -a sound d")
      try folder.damage("d") {
        $0.replaceSubrange(page * 4096..<(page + 1) * 4096, with: repeatElement(0, count: 4096))
      }
      let plan = try folder.run("assay repair d -v").output
      let losses = plan.split(separator: "\n").prefix { !$0.hasPrefix("or, with") }
      #expect(keys.count { key in losses.contains { $0.contains(key) } } <= 2, "\(plan)")
      #expect(!losses.contains { $0.contains("leases") || $0.contains("users") }, "\(plan)")
    }
  }
}
