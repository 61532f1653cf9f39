import TestRunning
import Testing
import ToolDriver

/// A power cut has taken the root page of the last commit, and the end of the WAL.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct LostRootTests {
  private let folder: OutageFolder
  private let server: Peer

  init() throws {
    folder = try OutageFolder()
    server = try folder.start("m")
  }

  /// Puts some keys, and lets etcd commit its database.
  private func commit(_ keys: some Sequence<String>) throws {
    for key in keys { try server.control("put", key, key + String(repeating: "v", count: 900)) }
    try server.control("snapshot", "save", folder.path("commit.db"))
  }

  /// Returns the number of the root page of the newer meta page.
  private static func root(in bytes: [UInt8]) -> Int {
    func number(at offset: Int) -> Int { Int(bytes[offset]) | Int(bytes[offset + 1]) << 8 }
    return number(at: number(at: 64) > number(at: 4096 + 64) ? 32 : 4096 + 32)
  }

  @Test func `a loss begins after the revision that the WAL reaches, and is repaired once`() throws
  {
    try commit(["first"])
    try commit(["second"])
    try folder.run("cp m/member/snap/db early.db")
    for _ in 1...5 { try server.control("del", "absent") }
    server.kill()
    try folder.run("mv early.db m/member/snap/db")
    try folder.damage("m") { bytes in
      let root = Self.root(in: bytes) * 4096
      bytes.replaceSubrange(root..<root + 4096, with: repeatElement(0, count: 4096))
      // Append an overflow page with a row at revision 20. Its leaf page was lost.
      let row: [UInt8] = [0, 0, 0, 0, 0, 0, 0, 20, 0x5f, 0, 0, 0, 0, 0, 0, 0, 0]
      let page = repeatElement(0x76, count: 100) + row + [0x0a, 1, 0x6b, 0x10, 2, 0x18, 20]
      bytes += page + repeatElement(0, count: 4096 - page.count)
    }
    let repair = try folder.repair("m", acceptsLoss: true)
    try #require(repair.status == 1, "\(repair)")
    #expect(repair.output.contains("revisions 4…20"), "\(repair)")
    #expect(try folder.run("assay repair new").status == 0)
    #expect(try folder.start("new").keys() == ["first", "second"])
  }

  @Test func `a leaf in the place of the root hides no rows, also if it has a wrong key`() throws {
    let keys = (10..<30).map { "key\($0)" }
    try commit(keys.prefix(10))
    try commit(keys.dropFirst(10))
    server.kill()
    try folder.cutLog(of: "m", before: "key15v")
    try folder.damage("m") { bytes in
      let (root, leaf) = (Self.root(in: bytes), bytes.firstRange(of: Array("key10v".utf8)))
      let start = (leaf?.lowerBound ?? 0) / 4096 * 4096
      var page = Array(bytes[start..<start + 4096])
      page[0] = UInt8(root)
      // Corrupt the second key of the leaf, so that it is not a valid revision.
      page[32 + Int(page[36]) + Int(page[37]) << 8 + 8] = 0
      bytes.replaceSubrange(root * 4096..<(root + 1) * 4096, with: page)
    }
    let repair = try folder.run("assay repair m --output new --accept-loss -w json")
    try #require(repair.status == 1, "\(repair)")
    // The keys of the last commit may be lost, because its root is.
    let missing = Set(keys).subtracting(try folder.start("new").keys())
    #expect(missing.isDisjoint(with: keys.prefix(10)), "\(repair)")
    #expect(missing.allSatisfy(repair.output.contains), "\(repair)")
  }
}
