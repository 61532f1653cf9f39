import Foundation
import TestRunning
import Testing
import ToolDriver

/// Tests that every named file counts, and that a grade claims no more than the files show.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct EverySourceTests {
  private let folder: OutageFolder

  init() throws { folder = try OutageFolder() }

  private func put(_ numbers: ClosedRange<Int>, on server: Peer, byteCount: Int = 20) throws {
    for number in numbers {
      try server.control("put", "key\(number)", String(repeating: "v", count: byteCount))
    }
  }

  /// Fills the first segment of the WAL, and leaves no row of that in the database.
  private func fillSegment(of server: Peer) throws {
    try folder.run(
      """
      head -c 1400000 /dev/zero | tr '\\0' x >large &&
      for n in $(seq 47); do \(server.controlCommand(user: nil)) put large <large; done
      """
    )
    try server.control("del", "large")
    try server.control("compact", "--physical", "\(try server.facts().revision)")
    try server.control("defrag")
  }

  /// Returns a member `m` that was restored from the backup of another server.
  private func restore(_ server: Peer) throws -> Peer {
    try server.control("snapshot", "save", folder.path("origin.db"))
    server.kill()
    try folder.restore("origin.db", as: "m")
    return try folder.start("m")
  }

  @Test func `a backup of the same index disputes a role that is older than the WAL`() throws {
    var server = try folder.start("first")
    try server.control("role", "add", "app")
    try server.control("role", "grant-permission", "app", "read", "--prefix", "/public/AAAA")
    server = try restore(server)
    try put(10...20, on: server)
    try server.control("snapshot", "save", folder.path("now.db"))
    server.kill()
    #expect(try folder.verify("m", "now.db").status == 0)

    try folder.damage("m") { $0.replace("/public/AAAA".utf8, with: "/aublic/AAAA".utf8) }
    #expect(try folder.verify("m", "now.db").status == 4)
    #expect(try folder.repair("m", "now.db").status == 4)
  }

  @Test func `an archived segment continues a restored backup, and nothing is lost`()
    throws
  {
    let server = try folder.start("first")
    try put(10...19, on: server)
    try fillSegment(of: server)
    try put(20...29, on: server)
    try server.control("snapshot", "save", folder.path("backup.db"))
    try put(30...39, on: server)
    let served = try server.values()
    server.kill()
    try folder.restore("backup.db", as: "m")
    try folder.run("cp first/member/wal/0000000000000001-*.wal m/member/wal")

    let repair = try folder.repair("m", "backup.db")
    try #require(repair.status == 1, "\(repair)")
    #expect(try folder.start("new").values() == served)
  }

  @Test func `a cut database keeps the keys of a backup that ends before the WAL`() throws {
    let server = try folder.start("m", options: ["--snapshot-count", "10"])
    try put(10...49, on: server, byteCount: 2_000)
    try server.control("snapshot", "save", folder.path("backup.db"))
    let saved = try server.keys()
    try fillSegment(of: server)
    try put(50...59, on: server)
    server.kill()
    try folder.run("rm m/member/wal/0000000000000000-*.wal && truncate -s 40960 m/member/snap/db")

    let plan = try folder.run("assay repair m backup.db -w json")
    #expect(try folder.keys(lostBy: plan) == [])
    #expect(try folder.repair("m", "backup.db", acceptsLoss: true).status == 1)
    #expect(try folder.start("new").keys() == saved + (50...59).map { "key\($0)" })
  }

  @Test func `a proven earlier state has the keys and the users of one moment`() throws {
    let server = try folder.start("m")
    try server.control("user", "add", "alice:a")
    try put(10...14, on: server)
    try put(15...15, on: server, byteCount: 9_000)
    try server.control("user", "delete", "alice")
    try server.control("user", "add", "bob:b")
    try put(16...16, on: server)
    try server.control("snapshot", "save", folder.path("commit.db"))
    server.kill()
    try folder.cutLog(of: "m", before: "key12")

    let repair = try folder.run("assay repair m --consistent --accept-loss --output new -w json")
    try #require(repair.output.contains(/"grade": ?"earlier"/), "\(repair)")
    let result = try folder.start("new")
    let hasLastKey = try result.keys().contains("key16")
    #expect(try result.control("user", "list") == (hasLastKey ? "bob\n" : "alice\n"))
  }

  @Test func `a page of zeros in a value that is older than the WAL is told with its key`() throws {
    var server = try folder.start("first")
    try put(1...1, on: server, byteCount: 20_000)
    server = try restore(server)
    try put(10...12, on: server)
    try server.control("defrag")
    server.kill()
    #expect(try !folder.verify("m").output.contains("key1"))

    let start = try #require(
      try Data(contentsOf: URL(filePath: folder.path("m/member/snap/db")))
        .firstRange(of: Data("key1\u{10}".utf8))
    ).lowerBound
    try folder.damage("m") { bytes in
      let page = start / 4_096 * 4_096 + 8_192
      bytes.replaceSubrange(page..<page + 4_096, with: repeatElement(0, count: 4_096))
    }
    #expect(try folder.verify("m").output.contains("key1"))
    #expect(try folder.start("m").control("get", "key1").contains("\0"))
  }
}
