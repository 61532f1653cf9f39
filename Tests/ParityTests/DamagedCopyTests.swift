import Foundation
import TestRunning
import Testing
import ToolDriver

/// Backups, exports and defragmented copies of a member in which `verify` finds an error.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct DamagedCopyTests {
  private static let keys = (10..<22).map { "key\($0)" }
  private let folder: OutageFolder

  init() throws { folder = try OutageFolder() }

  /// Writes the keys, saves the database after the fourth as `early.db`, and adds a last role.
  private func live(options: [String] = []) throws {
    let server = try folder.start("m", options: options)
    try server.control("role", "add", "reader")
    try server.control("user", "add", "alice:x")
    try server.control("user", "grant-role", "alice", "reader")
    for key in Self.keys {
      try server.control("put", key, key + "-" + String(repeating: "v", count: 600))
      if key == "key13" { try server.control("snapshot", "save", folder.path("early.db")) }
    }
    try server.control("snapshot", "save", folder.path("commit.db"))
    try server.control("role", "add", "last-role")
    try server.control("snapshot", "save", folder.path("commit.db"))
    server.kill()
  }

  @Test func `a snapshot file after the end of the WAL is named as a loss`() throws {
    try live(options: ["--snapshot-count", "15"])
    try folder.run("head -c -32 early.db > m/member/snap/db")
    try folder.cutLog(of: "m", before: "key14-")
    for command in ["export m", "snap backup m b.db", "snap restore m --data-dir new"] {
      let run = try folder.run("assay \(command) 2>&1")
      #expect(run.status == 4 && run.output.contains("had reached entry"), "\(run)")
    }
  }

  @Test func `damage among the applied entries costs no later entry`() throws {
    try live()
    try folder.run("head -c -32 early.db > m/member/snap/db")
    try folder.zeroLog(of: "m", from: "key10-", to: "key12-")
    let export = try folder.run("assay export m")
    #expect(export.status == 0 && export.output.split(separator: "\n").count == 12, "\(export)")
    try #require(try folder.run("assay backup m b.db").status == 0)
    try folder.restore("b.db", as: "new")
    #expect(try folder.start("new").keys() == Self.keys)
  }

  @Test func `a user that the WAL contradicts goes into no copy with status 0`() throws {
    try live()
    try folder.damage("m") { bytes in
      for range in bytes.ranges(of: Array("\u{1a}\u{6}reader".utf8)) {
        bytes[range.upperBound - 1] ^= 1
      }
    }
    let run = try folder.run("assay db defrag m --output new 2>&1")
    #expect(run.status == 4 && run.output.contains("differ from the WAL"), "\(run)")
    // These replay the WAL instead, so the user has the right role.
    for (name, command) in [("a", "export m --as db --output"), ("b", "snap backup m")] {
      try #require(try folder.run("assay \(command) \(name).db").status == 0)
      try folder.restore(name + ".db", as: name)
      #expect(try folder.start(name).control("user", "get", "alice").contains("Roles: reader\n"))
    }
  }

  @Test func `an export takes a value that has changed in the database from the WAL`() throws {
    try live()
    try folder.run("LC_ALL=C sed -i s/key15-v/key15-w/ m/member/snap/db")
    try #require(try folder.run("assay export m --as files --output keys").status == 0)
    #expect(try folder.run("head -c 8 keys/key15").output == "key15-vv")
  }

  @Test func `a deletion before damaged pages is not taken for the last one`() throws {
    let server = try folder.start("m")
    try server.control("put", "key", "first")
    try server.control("del", "key")
    for key in Self.keys { try server.control("put", key, String(repeating: "a", count: 1500)) }
    try server.control("snapshot", "save", folder.path("early.db"))
    try server.control("put", "key", "second-value")
    try server.control("del", "key")
    for key in Self.keys { try server.control("put", key, String(repeating: "b", count: 1500)) }
    try server.control("snapshot", "save", folder.path("late.db"))
    server.kill()
    try folder.run("head -c -32 late.db > m/member/snap/db && rm -r m/member/wal")
    try folder.zeroPages(of: "m", with: "second-value")
    let run = try folder.run("assay export m --source early.db --before-delete key")
    #expect(run.status == 4 && run.errors.contains("a later deletion may be"), "\(run)")
  }

  @Test(arguments: ["true", "truncate -s -10 commit.db"])
  func `a backup with a changed value is not passed on with status 0`(cut: String) throws {
    try live()
    try folder.run("LC_ALL=C sed -i s/key15-v/key15-w/ commit.db && " + cut)
    for command in ["export commit.db", "snap restore commit.db --data-dir new"] {
      #expect(try folder.run("assay " + command).status == 4, "\(command)")
    }
  }

  @Test func `a member whose WAL lies elsewhere is defragmented with status 0`() throws {
    try live()
    let run = try folder.run("mv m/member/wal wal && assay db defrag m --output new")
    try #require(run.status == 0 && run.output.contains("--wal-dir"), "\(run)")
    #expect(
      try folder.start("new", options: ["--wal-dir", folder.path("wal")]).keys() == Self.keys
    )
  }

  @Test func `a defragmentation says that etcd will not start on its result`() throws {
    try live()
    try folder.flipByteOfLog(of: "m", in: "key20-")
    let run = try folder.run("assay db defrag m --output new")
    #expect(run.status == 4 && run.output.contains("new has an error: checksum"), "\(run)")
  }

  @Test func `a defragmentation does not drop the only sign of lost writes`() throws {
    try live()
    try folder.cutLog(of: "m", before: "last-role")
    try folder.damage("m") { bytes in
      // The lowest byte of the transaction id tells which meta page is the newer one.
      let page = bytes[64] > bytes[4096 + 64] ? 0 : 4096
      bytes.replaceSubrange(page..<page + 4096, with: repeatElement(0, count: 4096))
    }
    let run = try folder.run("assay db defrag m --output new; test -e new")
    #expect(run.status == 1 && run.output.contains("a free page is from a commit"), "\(run)")
  }
}
