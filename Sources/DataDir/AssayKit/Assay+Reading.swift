internal import ByteCoding
internal import DataDirReading
internal import EtcdMessages
internal import SchemaFormat
internal import WALFormat

extension Assay {
  /// A record of a write-ahead log.
  public struct Record: Equatable, Sendable {
    /// Name of its segment.
    public let segment: String
    /// Byte offset of its frame.
    public let offset: Int
    /// `metadata`, `entry`, `state`, `crc` or `snapshot`.
    public let kind: String
    /// Raft term of an entry, a state or a snapshot.
    public let term: UInt64?
    /// Raft index of an entry or a snapshot.
    public let index: UInt64?
    /// The record in one line, as `assay wal dump` prints it.
    public let summary: String
    /// Its protobuf message, such as `raftpb.Entry`.
    public let message: [UInt8]
  }

  /// One change of one key, as the database keeps it.
  public struct Row: Equatable, Sendable {
    /// The key.
    public let key: [UInt8]
    /// The value; nil if the change deleted the key.
    public let value: [UInt8]?
    /// The revision of the change.
    public let revision: Int64
    /// The revision that created the key; 0 in a deletion.
    public let createRevision: Int64
    /// Number of puts since then; 0 in a deletion.
    public let version: Int64
    /// The lease of the key; 0 for none.
    public let lease: Int64
  }

  /// Calls a body with each record of a log, also behind damage, until it returns false.
  ///
  /// - Parameters:
  ///   - path: A data directory, or its log.
  ///   - body: Receives the records in the order of the files.
  /// - Throws: ``AssayError`` if the log cannot be read, or after the last record if damage hid some.
  public func forEachRecord(inLogAt path: String, _ body: (Record) -> Bool) throws(AssayError) {
    let damageCount = try cancelable {
      unpack([path])
      let directory = try WALDirectory.find(fileSystem, at: path)
      return try WALWalk(fileSystem, directory).forEach(progress: progress) {
        segment,
        step,
        window in
        guard case .record(let found) = step else { return true }
        let record = LogRecord(found, in: window)
        return body(
          Record(
            segment: segment.fileName,
            offset: record.offset,
            kind: record.kind.name,
            term: record.term,
            index: record.index,
            summary: record.description,
            message: window.array(found.data ?? 0..<0)
          )
        )
      }.damageCount
    }
    try Self.requireWhole(path, "WAL", damageCount)
  }

  /// Calls a body with each row of a database, also behind damage, until it returns false.
  ///
  /// Entries of the log that the database has not applied yet are not among them.
  ///
  /// - Parameters:
  ///   - path: A data directory, a database or a backup.
  ///   - body: Receives the rows in revision order.
  /// - Throws: ``AssayError`` if there is no database, or after the last row if damage hid some.
  public func forEachRow(at path: String, _ body: (Row) -> Bool) throws(AssayError) {
    let damageCount = try cancelable {
      unpack([path])
      var rows = try RowStream(
        BoltBrowser(opening: path, acceptsOtherPrograms: false, in: fileSystem)
      )
      try rows.forEach(progress: progress) { row, bytes in
        body(
          Row(
            key: bytes.array(row.view.key),
            value: row.at.isTombstone ? nil : bytes.array(row.view.value),
            revision: row.main,
            createRevision: row.view.createRevision,
            version: row.view.version,
            lease: row.view.lease
          )
        )
      }
      return rows.damage.count
    }
    try Self.requireWhole(path, "database", damageCount)
  }

  private static func requireWhole(_ path: String, _ part: String, _ count: Int) throws(AssayError)
  {
    guard count > 0 else { return }
    throw AssayError(
      description: "\(path): the \(part) is damaged in \(counted(count, "position"))"
    )
  }
}
