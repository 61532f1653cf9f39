internal import BoltFormat
internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import Environment

/// Turns a copy of a database into what `etcdctl snapshot save` writes.
///
/// > Source: formats.md §4.1; bbolt `tx.go`, `WriteTo`.
struct DatabaseSeal {
  let fileSystem: any WritableFileSystem
  let progress: any ProgressSink

  /// Makes both metas describe the last commit, cuts off unused pages and appends the SHA-256
  /// checksum; the file is durable afterwards.
  func seal(_ path: String) throws {
    let pages = try DatabaseFile(try fileSystem.open(path), name: path)
    guard let active = pages.activeMeta, var meta = pages.metas[active] else {
      throw DatabaseRefusal.noDatabase(path: path)
    }
    let pageByteCount = Int(meta.pageSize)
    let file = try fileSystem.openForWriting(path)
    for id in [UInt64(0), 1] {
      if id == 1 { meta.txid &-= 1 }
      let page = meta.checksummed().encodedPage(id: PageID(id), pageByteCount: pageByteCount)
      try file.write(page, at: Int(id) * pageByteCount)
    }
    let byteCount = Int(meta.highWaterMark.rawValue) * pageByteCount
    try file.truncate(to: byteCount)
    progress.begin("sha256", totalByteCount: byteCount)
    let digest = try BackupAudit.digest(
      of: try fileSystem.open(path),
      byteCount: byteCount,
      progress
    )
    try file.write(digest, at: byteCount)
    try file.sync()
  }
}
