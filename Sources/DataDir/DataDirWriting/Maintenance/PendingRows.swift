internal import BackendStore
package import BoltStore
package import Environment
internal import Replay

/// Rows of a bucket in a new database that wait for the next commit; put them in order.
package struct PendingRows {
  /// Number of rows of a commit.
  private static let rowCountMax = 10_000
  /// Number of bytes of a commit.
  private static let byteCountMax = 8 << 20

  private let database: Database
  private let bucket: [UInt8]
  private var rows: [StoredRow] = []
  private var byteCount = 0

  /// Begins with the rows of a bucket.
  package init(_ database: Database, _ bucket: [UInt8]) {
    self.database = database
    self.bucket = bucket
  }

  /// Adds the next row.
  package mutating func put(_ key: [UInt8], _ value: [UInt8]) throws(BoltStoreError) {
    rows.append(StoredRow(key, value))
    byteCount += key.count + value.count
    if rows.count >= Self.rowCountMax || byteCount >= Self.byteCountMax { try flush() }
  }

  /// Commits the rows, and creates the bucket if there is none.
  package mutating func flush() throws(BoltStoreError) {
    let (name, waiting) = (bucket, rows)
    try database.update { transaction throws(BoltStoreError) in
      let bucket = try transaction.createBucketIfNeeded(name)
      bucket.fillPercent = Backend.sequentialFillPercent
      for row in waiting { try bucket.put(row.value, for: row.key) }
    }
    rows = []
    byteCount = 0
  }
}

extension PendingRows {
  /// Creates a database, and lets a body fill it.
  ///
  /// - Returns: The file, which the caller makes durable.
  /// - Throws: ``MemberFilesError/database(_:)``, `FileError` and the errors of the body.
  package static func writeDatabase(
    _ path: String,
    _ pageByteCount: Int,
    on fileSystem: any WritableFileSystem,
    _ fill: (Database) throws -> Void
  ) throws -> any WritableFile {
    var options = BackendOptions().storage
    options.pageByteCount = pageByteCount
    options.initialMapByteCount = 0
    options.release = .v1_3_6
    // One sync at the end is enough, because the file has no name yet.
    (options.noSync, options.noGrowSync) = (true, true)
    do {
      let database = try Database.open(path, in: fileSystem, options)
      let filling = Result { try fill(database) }
      let closing = Result { try database.close() }
      // The first error tells more than that of closing.
      try filling.get()
      try closing.get()
    } catch let error as BoltStoreError {
      throw MemberFilesError.database(error)
    }
    return try fileSystem.openForWriting(path)
  }
}
