internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import EtcdMessages
package import Findings

/// Recoveries that change single files.
extension RecoveryFacts {
  /// Removes damaged segments that a snapshot has made obsolete.
  var setSegmentsAside: [RecoveryStep]? {
    guard let wal = parts.wal, isDatabaseSound,
      wal.supersededCount(snapshotIndex: parts.snap?.loaded?.index ?? 0) > 0
    else { return nil }
    return repair(.dropSegments)
  }

  /// Cuts the torn write off the log.
  var cutTail: [RecoveryStep]? {
    guard let wal = parts.wal, case .torn = wal.end else { return nil }
    let last = max(wal.lastValidIndex, parts.backend?.consistentIndex ?? 0)
    return repair(.cutTail, loss: .tornWrites(after: last))
  }

  /// Defragments the database, which removes its unreachable pages.
  var defragment: [RecoveryStep]? {
    guard isDatabaseSound, let root else { return nil }
    return [RecoveryStep([offlineTool, "defrag", "--data-dir", root], .defragmentFile)]
  }

  /// Adds `.broken` to the name of a snapshot file, as etcd does, if a server can start without it.
  package func setAside(_ place: Place) -> [RecoveryStep]? {
    guard let snap = parts.snap, let wal = parts.wal,
      isLogSound, isDatabaseSound,
      let file = snap.files.first(where: { snap.path($0.name) == place.file })
    else { return nil }
    let older = snap.candidates.first { other in
      guard other.name < file.name, other.fault == nil, let index = other.metadata?.index else {
        return false
      }
      return wal.snapshots.contains { $0.snapshot.index == index }
    }
    let start = older?.metadata?.index ?? 0
    guard let first = wal.firstIndex, first - 1 <= start else { return nil }
    return repair(.newSnapshot)
  }

  /// Copies the database, then deletes the key or bucket that a finding is about.
  func delete(_ finding: Finding) -> [RecoveryStep]? {
    if finding.has(.deletable) { return repair(.deleteStray) }
    if finding.has(.memberRows) {
      return repair(.replaceMembers)
    }
    guard let root, let backend = parts.backend, let path = parts.layout.database?.path,
      let bucket = finding.place.bucket, let change = deletion(at: finding.place, in: backend)
    else { return nil }
    let copy = root + "/db.before"
    let script = "\(change)\\ncommit\\n"
    return [
      RecoveryStep(["cp", "-p", path, copy], .keepDatabase),
      RecoveryStep(
        ShellCommand(["printf", script]).followed(by: .pipe, ["assay", "bolt", "exec", path]),
        .deleteKey(bucket: bucket),
        loses: finding.problem.layer == .mvcc ? .oneChange : nil
      ),
    ]
  }

  /// The line of a script that deletes the pair or the nested bucket at a place.
  private func deletion(at place: Place, in backend: BackendFacts) -> String? {
    guard let deletion = backend.deletion(at: place) else { return nil }
    let parent = scriptWord(Array(deletion.bucket.utf8))
    return deletion.isBucket
      ? "delete-bucket \(parent)/\(scriptWord(deletion.key))"
      : "delete \(parent) \(scriptWord(deletion.key))"
  }

  /// A word of a `bolt exec` script: plain letters and digits, or hexadecimal.
  private func scriptWord(_ bytes: [UInt8]) -> String {
    let isPlain = bytes.allSatisfy { byte in
      switch byte {
      case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
        UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "_"):
        true
      case _: false
      }
    }
    if isPlain, !bytes.isEmpty, !bytes.starts(with: "0x".utf8) {
      return String(decoding: bytes, as: UTF8.self)
    }
    return "0x" + bytes.map { hexadecimal(UInt64($0), digits: 2) }.joined()
  }

  /// Extends a backup that was cut off after its last used page, and restores it.
  var fillBackup: [RecoveryStep]? {
    guard parts.layout.isSealable, hasOnly(.backupSize, .fileTooShort),
      let path = parts.layout.database?.path, let backend = parts.backend, backend.rowCount > 0
    else { return nil }
    let (byteCount, isHuge) =
      backend.pageCount.multipliedReportingOverflow(by: UInt64(backend.pageByteCount))
    guard !isHuge else { return nil }
    let whole = path + ".whole"
    return [
      RecoveryStep(["cp", path, whole], .keepBackup),
      RecoveryStep(["truncate", "-s", "\(byteCount)", whole], .extendBackup),
      restore(backup: whole, backend, loses: .proofOfBackup),
    ]
  }

  /// Restores a backup whose digest is missing or does not match.
  var restoreBackup: [RecoveryStep]? {
    guard parts.layout.isSealable, isDatabaseSound, let path = parts.layout.database?.path,
      let backend = parts.backend
    else { return nil }
    return [restore(backup: path, backend, loses: has(.backupDigest) ? .changedBytes : nil)]
  }

  private func restore(backup: String, _ backend: BackendFacts, loses loss: Loss?) -> RecoveryStep {
    RecoveryStep(
      ShellCommand.restore(backup, to: "restored.etcd").adding(["--skip-hash-check"]),
      .restoreBackup(revision: backend.revision),
      loses: loss
    )
  }
}

/// A key, or a bucket inside of a bucket, that must go from a database.
package struct DatabaseDeletion: Equatable, Sendable {
  /// Name of the top-level bucket.
  package var bucket: String
  /// The key, or the name of the nested bucket.
  package var key: [UInt8]
  /// Whether it is a nested bucket.
  package var isBucket: Bool
}

extension BackendFacts {
  /// Returns what is at the place of a finding; nil if that cannot be deleted.
  package func deletion(at place: Place) -> DatabaseDeletion? {
    guard let bucket = place.bucket, let key = place.key?.bytes else { return nil }
    let isBucket = nestedBuckets.contains { $0.parent == bucket && $0.name == key }
    guard isBucket || pairs(bucket).contains(where: { $0.key == key }) else { return nil }
    return DatabaseDeletion(bucket: bucket, key: key, isBucket: isBucket)
  }
}
