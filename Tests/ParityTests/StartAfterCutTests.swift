import Foundation
import TestRunning
import Testing
import ToolDriver

/// A supervisor has started etcd after a power cut, before anybody has looked at the files.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct StartAfterCutTests {
  /// The database is then committed only for a backup.
  private static let options = ["--backend-batch-interval", "1h"]

  /// Writes `kept` and then further keys, of which the disk keeps only the root page.
  ///
  /// - Returns: The index of the first lost entry.
  private func loseLastCommit(in folder: OutageFolder, writeCount: Int) throws -> Int {
    var server = try folder.start("m", options: Self.options)
    try server.control("put", "kept", "value")
    try server.control("snapshot", "save", folder.path("before.db"))
    try folder.run("head -c 8192 m/member/snap/db >metas")
    let status = try server.control("endpoint", "status", "-w", "json")
    let last = try #require(status.firstMatch(of: /"raftIndex":(\d+)/).flatMap { Int($0.1) })
    // So many pages that the root page of this commit lies beyond those that a start writes.
    let values = (0..<40).map { "put lost-\($0) \(String(repeating: "x", count: 1_500))\\n" }
    let control = "\(server.program("etcdctl")) --endpoints \(server.endpoint)"
    try folder.run("printf '\\n\(values.joined())\\n\\n' | ETCDCTL_API=3 \(control) txn")
    for number in 1..<writeCount { try server.control("put", "later-\(number)", "value") }
    try server.control("snapshot", "save", folder.path("after.db"))
    server.kill()
    try folder.run("dd if=metas of=m/member/snap/db conv=notrunc")
    for text in ["lost-", "later-"] { try folder.zeroPages(of: "m", with: text) }
    try folder.cutLog(of: "m", before: "lost-0")
    server = try folder.start("m")
    #expect(try server.keys() == ["kept"])
    try server.control("snapshot", "save", folder.path("commit.db"))
    server.kill()
    return last + 1
  }

  @Test(arguments: [(Release.v3_5, 1), (.v3_5, 8), (.v3_4, 8)])
  func `lost entries are named although the start has used their indexes again`(
    release: Release,
    writeCount: Int
  ) throws {
    let folder = try OutageFolder(release)
    let first = try loseLastCommit(in: folder, writeCount: writeCount)
    let plan = try folder.run("assay repair m -w json")
    #expect(plan.status == 4, "\(plan)")
    #expect(plan.output.contains(try Regex(#""firstIndex": ?\#(first)\b"#)), "\(first): \(plan)")
    #expect(try !folder.verify("m").output.hasSuffix("clean\n"))
    try #require(try folder.repair("m", acceptsLoss: true).status == 1)
    #expect(try folder.repair("new").status == 0)
    #expect(try folder.start("new").keys().contains("kept"))
  }

  /// Writes `kept`, and then a transaction of which the disk keeps only an overflow page.
  ///
  /// With `isInUse`, that page takes the place of an overflow page of `kept`.
  private func loseAllButOverflowPage(in folder: OutageFolder, isInUse: Bool = false) throws {
    let server = try folder.start("m")
    try server.control("put", "kept", isInUse ? String(repeating: "y", count: 9_000) : "value")
    try server.control("snapshot", "save", folder.path("before.db"))
    try folder.run("cp m/member/snap/db old")
    let puts = "put lost-first \(String(repeating: "x", count: 5_000))\\nput lost-second value\\n"
    let control = "\(server.program("etcdctl")) --endpoints \(server.endpoint)"
    try folder.run("printf '\\n\(puts)\\n\\n' | ETCDCTL_API=3 \(control) txn")
    try server.control("snapshot", "save", folder.path("after.db"))
    server.kill()
    try folder.cutLog(of: "m", before: "lost-first", asZeros: true)
    let old = Array(try Data(contentsOf: URL(filePath: folder.path("old"))))
    try folder.damage("m") { bytes in
      let page = (bytes.firstRange(of: Array("lost-second".utf8))?.lowerBound ?? 0) / 4096 * 4096
      let later = bytes[page..<page + 4096]
      if isInUse {
        let leaf = (old.firstRange(of: Array("yyyy".utf8))?.lowerBound ?? 0) / 4096 * 4096
        bytes = old
        bytes.replaceSubrange(leaf + 4096..<leaf + 8192, with: later)
      } else {
        // Put the page at offset 1 MiB, where etcd does not overwrite it at startup.
        bytes = old + repeatElement(0, count: (1 << 20) - old.count) + later
      }
    }
  }

  @Test func `a later row on an overflow page that an old tree uses is a loss`() throws {
    let folder = try OutageFolder()
    try loseAllButOverflowPage(in: folder, isInUse: true)
    let plan = try folder.repair("m")
    #expect(
      plan.status == 4 && plan.output.contains(/LOSES the changes of revision 3\b/),
      "\(plan)"
    )
    try #require(try folder.repair("m", acceptsLoss: true).status == 1)
    #expect(try folder.start("new").keys() == ["kept"])
  }

  @Test func `an early backup adds no key that is served right to those that are lost`() throws {
    let folder = try OutageFolder()
    let server = try folder.start("m", options: Self.options)
    for key in ["first", "second", "third", "unlogged", "kept"] {
      try server.control("put", key, String(repeating: "x", count: 5_000))
      if key == "first" { try server.control("snapshot", "save", folder.path("early.db")) }
    }
    for number in 0..<10 {
      try server.control("put", "late-\(number)", String(repeating: "x", count: 5_000))
    }
    try server.control("snapshot", "save", folder.path("commit.db"))
    server.kill()
    try folder.cutLog(of: "m", before: "unlogged")
    try folder.zeroPages(of: "m", with: "late-3")
    let run = try folder.run(
      "assay repair m early.db --consistent --output new --accept-loss -w json"
    )
    let (lost, served) = (try folder.keys(lostBy: run), try folder.start("new").keys())
    #expect(served.contains("third") && lost.contains("late-9"), "\(run)")
    #expect(Set(lost).isDisjoint(with: served), "\(run)")
  }

  @Test(arguments: [Release.v3_4, .v3_5], [true, false])
  func `a later row on an overflow page is a loss, also after starts and without a root page`(
    release: Release,
    isRootLost: Bool
  ) throws {
    let folder = try OutageFolder(release)
    try loseAllButOverflowPage(in: folder)
    if isRootLost {
      try folder.zeroPages(of: "m", with: "consistent_index")
    } else {
      for _ in 1...2 {
        let server = try folder.start("m", options: Self.options)
        #expect(try server.keys() == ["kept"])
        server.kill()
      }
    }
    #expect(try !folder.verify("m").output.hasSuffix("clean\n"))
    let plan = try folder.repair("m")
    #expect(plan.status == 4 && plan.output.contains("LOSES"), "\(plan)")
    try #require(try folder.repair("m", acceptsLoss: true).status == 1)
    #expect(try folder.repair("new").status == 0)
    #expect(try folder.start("new").keys() == ["kept"])
  }

  @Test func `a repair takes a pair out of the root bucket, so that etcd can defragment`() throws {
    let folder = try OutageFolder()
    var server = try folder.start("m")
    try server.control("put", "kept", "value")
    try server.control("snapshot", "save", folder.path("commit.db"))
    server.kill()
    try folder.run("printf 'create-bucket zzzz\\ncommit\\n' | assay bolt exec m/member/snap/db")
    try folder.damage("m") { bytes in
      // The last element of the root page loses the flag of a bucket.
      for page in bytes.ranges(of: Array("zzzz".utf8)).map({ $0.lowerBound / 4096 * 4096 }) {
        bytes[page + 16 * Int(bytes[page + 10])] = 0
      }
    }
    #expect(try folder.verify("m").output.contains("not a bucket"))
    try #require(try folder.repair("m").status == 1)
    #expect(try folder.verify("new").output.hasSuffix("clean\n"))
    server = try folder.start("new")
    try server.control("defrag")
    #expect(try server.keys() == ["kept"])
  }
}
