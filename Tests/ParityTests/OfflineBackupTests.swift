import Foundation
import Replay
import SchemaFormat
import SystemIO
import TestRunning
import Testing
import ToolDriver

/// `assay backup` of a killed server's directory, beside `etcdctl snapshot save` after its
/// restart.
@Suite(.deadline, .serialized, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct OfflineBackupTests {
  /// Changes every kind of data, most of it after the database's last commit.
  private func change(_ peer: Peer) throws {
    for number in 0..<30 { try peer.control("put", "k\(number % 9)", "v\(number)") }
    try peer.control("del", "k3")
    try peer.control("compaction", "12")
    let lease = try peer.control("lease", "grant", "86400").split(separator: " ")[1]
    try peer.control("put", "leased", "x", "--lease", String(lease))
    try peer.control("role", "add", "reader")
    try peer.control("role", "grant-permission", "reader", "read", "k", "l")
  }

  @Test(arguments: Release.allCases, [[], ["--backend-batch-interval", "1h"]])
  func `a backup from the files is the one that the server makes`(
    release: Release,
    options: [String]
  ) throws {
    let scratch = try Scratch()
    let data = scratch.path("data")
    let first = try Peer(release, data: data, options: options)
    try change(first)
    first.kill()
    let before = try TreeFingerprint(data)
    let run = try Tool.assay("snap", "backup", data, scratch.path("ours.db"))
    #expect(run.status == 0, "\(run.output)\(run.errors)")
    #expect(try TreeFingerprint(data) == before)

    let second = try Peer(release, data: data)
    // It resumes the compaction when it starts.
    Thread.sleep(forTimeInterval: 0.5)
    try second.control("snapshot", "save", scratch.path("theirs.db"))
    #expect(try databases(scratch, "ours.db") == databases(scratch, "theirs.db"))

    // A server on the backup has the same keys.
    let restore = try Tool.assay(
      "snap",
      "restore",
      scratch.path("ours.db"),
      "--data-dir",
      scratch.path("new")
    )
    #expect(restore.status == 0, "\(restore.output)\(restore.errors)")
    let (old, new) = (try second.facts(), try Peer(release, data: scratch.path("new")).facts())
    #expect(new.revision == old.revision)
    #expect(new.compactRevision == old.compactRevision)
    #expect(new.hashKV == old.hashKV)
  }

  /// Rows of the buckets that a restart does not change.
  private func databases(_ scratch: Scratch, _ name: String) throws -> [EtcdBucket: [StoredRow]] {
    let path = scratch.path(name)
    let stored = try StoredDatabase(try DiskFileSystem().open(path), path: path, name: name)
    #expect(stored.damage.isEmpty)
    return stored.buckets.filter {
      [.lease, .alarm, .auth, .authUsers, .authRoles].contains($0.key)
    }
  }
}
