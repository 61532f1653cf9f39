internal import BoltFormat
internal import BoltStore
internal import ByteCoding
internal import DataDirReading
internal import Environment
internal import Replay
internal import SchemaFormat

/// Writes the rows of a database into a new file without free pages, as a defragmentation does.
///
/// The source is read page by page and the new file only appended to, so memory does not depend on
/// their sizes.
///
/// > Source: formats.md §5.16.
struct DatabaseRewrite {
  let fileSystem: any WritableFileSystem
  let progress: any ProgressSink
  /// Rows that replace those of some buckets.
  var buckets: [EtcdBucket: [StoredRow]] = [:]
  /// The rows that stay in bucket `key`; nil for all.
  var compaction: DatabaseContinuation.Compaction?

  /// Writes the new file, which is durable afterwards.
  ///
  /// - Throws: `FileError` or ``MemberFilesError``.
  func write(_ source: String, to target: String) throws {
    let browser = try BoltBrowser(file: try fileSystem.open(source), path: source)
    progress.begin("rewrite", totalByteCount: browser.fileByteCount)
    try PendingRows.writeDatabase(target, browser.pageByteCount, on: fileSystem) { database in
      for name in try names(browser) { try copy(name, from: browser, to: database) }
    }.sync()
  }

  /// Returns the names of all top-level buckets.
  private func names(_ browser: BoltBrowser) throws -> [[UInt8]] {
    var names: [[UInt8]] = []
    try forEachItem(of: [], browser) { key, _ in names.append(key) }
    return names
  }

  private func copy(_ name: [UInt8], from browser: BoltBrowser, to database: Database) throws {
    let known = EtcdBucket(rawValue: String(decoding: name, as: UTF8.self))
    var batch = PendingRows(database, name)
    try batch.flush()
    if let known, known != .key, let rows = buckets[known] {
      for row in rows { try batch.put(row.key, row.value) }
    } else {
      try forEachItem(of: [name], browser) { key, value in
        progress.advance(byteCount: key.count + value.count)
        if known == .key, let compaction, !compaction.keeps(try revision(key)) { return }
        try batch.put(key, value)
      }
    }
    try batch.flush()
  }

  private func revision(_ key: [UInt8]) throws -> Revision {
    try RevisionKey(parsing: key.rawSpan).revision
  }

  /// Calls a body with each item of a bucket, in order.
  private func forEachItem(
    of path: [[UInt8]],
    _ browser: BoltBrowser,
    _ body: ([UInt8], [UInt8]) throws -> Void
  ) throws {
    var damage: [BoltDamage] = []
    let bucket = try browser.findBucket(path, damage: &damage)
    var failure: (any Error)?
    try browser.walk(bucket) { event in
      switch event {
      case .page: return true
      case .damage(let found):
        damage.append(found)
        return false
      case .item(let page, _, let element):
        let bytes = page.bytes.rawSpan
        do {
          try body(bytes.array(element.key), bytes.array(element.value))
          return true
        } catch {
          failure = error
          return false
        }
      }
    }
    if let failure { throw failure }
    if let damage = damage.first {
      throw FileError.failed(path: browser.path, operation: "read", reason: damage.line)
    }
  }
}
