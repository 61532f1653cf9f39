internal import BackendStore
internal import BoltStore
package import Environment
package import SchemaFormat

/// A database that is made anew, while it is written.
///
/// No commit is synced. One sync at the end is enough, since an unfinished file is not used.
package final class RebuiltFile {
  /// A part of the database.
  package enum Part: Sendable {
    /// The next rows of bucket `key`.
    case rows(EncodedRows)
    /// All other buckets; this part is the last.
    case smallBuckets([EtcdBucket: [StoredRow]])
  }

  /// Bytes of rows in one commit; writeback is started after each.
  private static let commitByteCount = 4 << 20

  private let file: any WritableFile
  private let database: Database
  private var transaction: Transaction?
  private var pendingByteCount = 0

  /// Writes a database whose parts another thread makes; the caller makes it durable.
  ///
  /// - Parameters:
  ///   - path: Path of the new file; nothing may exist there.
  ///   - pageByteCount: Size of its pages; nil for the usual one.
  ///   - fileSystem: File system of the path.
  ///   - runner: Runs `produce`.
  ///   - produce: Hands the parts to its argument, until that returns false.
  /// - Returns: The file, to sync it.
  /// - Throws: `BoltStoreError`, `FileError` or the error of `produce`; the file is then not complete.
  package static func write(
    _ path: String,
    pageByteCount: Int? = nil,
    on fileSystem: any WritableFileSystem,
    runner: any WorkRunner,
    _ produce: @escaping @Sendable ((Part) -> Bool) throws -> Void
  ) throws -> any WritableFile {
    let target = try RebuiltFile(path, pageByteCount, on: fileSystem)
    var outcome = Result<Void, any Error>.success(())
    runner.pipe { (send: (Result<Part, any Error>) -> Bool) in
      do { try produce { send(.success($0)) } } catch { _ = send(.failure(error)) }
    } consume: { part in
      outcome = Result { try target.write(try part.get()) }
      return if case .success = outcome { true } else { false }
    }
    let closing = Result { try target.close() }
    // The first error tells more than that of closing.
    try outcome.get()
    try closing.get()
    return target.file
  }

  private init(_ path: String, _ pageByteCount: Int?, on fileSystem: any WritableFileSystem) throws
  {
    var options = BackendOptions().storage
    if let pageByteCount { options.pageByteCount = pageByteCount }
    (options.noSync, options.noGrowSync) = (true, true)
    options.initialMapByteCount = 0
    // Nearly all pages are written only once.
    options.writeByteCountMax = 256 << 10
    database = try Database.open(path, in: fileSystem, options)
    file = try fileSystem.openForWriting(path)
  }

  /// Writes the next part.
  ///
  /// - Complexity: O(*n*) in its bytes
  private func write(_ part: Part) throws(BoltStoreError) {
    switch part {
    case .rows(let rows):
      let target = try bucket(.key)
      target.fillPercent = Backend.sequentialFillPercent
      try rows.visit { key, value throws(BoltStoreError) in try target.put(value, for: key) }
      pendingByteCount += rows.byteCount
      if pendingByteCount >= Self.commitByteCount { try commit() }
    case .smallBuckets(let buckets):
      for name in EtcdBucket.allCases {
        guard let rows = buckets[name] else { continue }
        let target = try bucket(name)
        for row in rows { try target.put(row.value, for: row.key) }
      }
      try commit()
      // With an empty commit, both meta pages lead to the whole database.
      try database.update { _ in }
    }
  }

  /// Closes the database, without what is not committed.
  private func close() throws(BoltStoreError) {
    transaction.take()?.rollback()
    try database.close()
  }

  private func bucket(_ name: EtcdBucket) throws(BoltStoreError) -> Bucket {
    let open = if let transaction { transaction } else { try database.beginWrite() }
    transaction = open
    return try open.createBucketIfNeeded(Array(name.rawValue.utf8))
  }

  private func commit() throws(BoltStoreError) {
    try transaction.take()?.commit()
    pendingByteCount = 0
    file.startWriteback()
  }
}
