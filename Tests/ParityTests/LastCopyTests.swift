import Foundation
import TestRunning
import Testing
import ToolDriver

/// Backups of members whose files are damaged or deleted, and the way out of a full quota.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct LastCopyTests {
  private static let keys = (10..<20).map { "key\($0)" }
  private let folder: OutageFolder

  init() throws { folder = try OutageFolder() }

  /// Starts a member `m`, and waits until its database has some keys.
  private func live() throws -> Peer {
    let server = try folder.start("m")
    for key in Self.keys { try server.control("put", key, key + "-value") }
    try server.control("snapshot", "save", folder.path("commit.db"))
    return server
  }

  @Test(arguments: [
    "dd if=/dev/zero of=m/member/snap/db bs=4096 count=2 conv=notrunc", "rm m/member/snap/db",
    ": > m/member/snap/db", "LC_ALL=C sed -i s/key15-value/key15-wrong/ m/member/snap/db",
  ])
  func `a member whose repair is whole gives a backup with all its values`(damage: String) throws {
    let server = try live()
    let values = try server.values()
    server.kill()
    try folder.run(damage)
    let before = try TreeFingerprint(folder.path("m"))
    let run = try folder.run("assay backup m new.db && ! ls -d new.db.*")
    try #require(run.status == 0, "\(run)")
    #expect(try TreeFingerprint(folder.path("m")) == before)
    try folder.restore("new.db", as: "new")
    #expect(try folder.start("new").values() == values)
  }

  @Test func `a member whose repair loses writes gives no backup`() throws {
    try live().kill()
    try folder.run("dd if=/dev/zero of=m/member/snap/db bs=4096 count=64 conv=notrunc")
    try folder.zeroLog(of: "m", from: "key12-", to: "key14-")
    for options in ["", "--accept-loss"] {
      #expect(try folder.run("assay backup m new.db \(options)").status == 4)
    }
    #expect(try folder.run("ls -d new.db*").status != 0)
  }

  @Test(arguments: [
    "assay verify -v $db && assay restore $db --data-dir new",
    "assay backup $db new.db --accept-loss && assay restore new.db --data-dir new",
  ])
  func `the deleted database of a running member is read through its process`(line: String) throws {
    let server = try live()
    // A server ends when it next looks for old files to purge, which is every 30 seconds.
    let run = try folder.run(
      "pid=\(server.processID) && kill -STOP $pid && rm -r m"
        + " && db=$(find /proc/$pid/fd -lname '*/snap/db*') && \(line)"
    )
    server.kill()
    try #require(run.status == 0 && run.errors.contains("without the later writes"), "\(run)")
    #expect(try folder.start("new").keys() == Self.keys)
  }

  @Test func `a quota that is full of live keys leads to them, and then to a compaction`() throws {
    let first = try folder.start("m")
    let value = String(repeating: "x", count: 100_000)
    for number in 0..<12 { try first.control("put", "/large/\(number)", value) }
    // Up to 3.5.5, a defragmentation commits rows without their index, and a start applies them again.
    try first.control("snapshot", "save", folder.path("commit.db"))
    try first.control("defrag")
    first.kill()
    let server = try folder.start("m", options: ["--quota-backend-bytes", "1048576"])
    #expect(throws: PeerError.self) { try server.control("put", "small", "x") }
    try server.control("snapshot", "save", folder.path("commit.db"))
    let full = try folder.run("assay verify -v m").output
    #expect(!full.contains(" compact "), "\(full)")
    let command = try #require(full.firstMatch(of: /(?m)^ +(assay space .*)$/), "\(full)").1
    #expect(try folder.run(String(command)).output.contains("/large/"))

    try server.control("del", "--prefix", "/large/")
    try server.control("snapshot", "save", folder.path("commit.db"))
    #expect(try folder.run("assay verify -v m").output.contains(" compact "))
  }
}
