internal import BoltFormat
internal import BoltStore
internal import Environment

// MARK: - Snapshots

extension Backend {
  /// Commits pending writes and begins a copy of the whole database in that state.
  ///
  /// - Precondition: No critical section is open.
  ///
  /// > Source: `server/storage/backend/backend.go`, `Snapshot`, in etcd.
  package func beginSnapshot() throws(BackendError) -> BackendSnapshot {
    try forceCommit()
    let file = try withFiles { () throws(FileError) in try files.open(path) }
    return try BackendSnapshot(of: self, file)
  }
}

/// A consistent copy of the database, read in pieces while commits continue.
///
/// Both meta pages of the copy describe the same state, the second with the transaction id before,
/// so that the copy opens with either of them. The other pages come from the file. Pages in use by
/// the snapshot are not overwritten while it is open; free pages may hold anything.
///
///      0              page size       2 × page size                     byteCount
///     ┌──────────────┬──────────────┬─────────────────────────────────────┐
///     │ meta, txid n │ meta, n − 1  │ pages 2 … high-water mark, of file  │
///     └──────────────┴──────────────┴─────────────────────────────────────┘
///
/// > Source: bbolt `tx.go`, `WriteTo`; formats.md §5.2.
package final class BackendSnapshot {
  /// Default size of a piece.
  ///
  /// > Source: `server/etcdserver/api/v3rpc/maintenance.go`, `snapshotSendBufferSize`, in etcd.
  package static let pieceByteCount = 32 << 10

  private let backend: Backend
  private let shared: SharedRead
  private let file: any ReadableFile
  /// The two meta pages.
  private let head: [UInt8]
  /// Size of the copy in bytes.
  package let byteCount: Int
  /// Number of bytes returned so far.
  package private(set) var offset = 0
  /// Whether the snapshot was ended.
  package private(set) var isEnded = false

  init(of backend: Backend, _ file: any ReadableFile) throws(BackendError) {
    self.backend = backend
    self.file = file
    shared = try SharedRead(of: backend.database)
    let transaction = shared.buckets.transaction
    byteCount = transaction.byteCount
    head = Self.head(
      transaction.meta,
      pageByteCount: backend.database.database.pageByteCount
    )
    backend.snapshotCount += 1
  }

  /// Returns the two meta pages of a copy.
  private static func head(_ meta: Meta, pageByteCount: Int) -> [UInt8] {
    var meta = meta
    var head = meta.checksummed().encodedPage(id: 0, pageByteCount: pageByteCount)
    meta.txid &-= 1
    head += meta.checksummed().encodedPage(id: 1, pageByteCount: pageByteCount)
    return head
  }

  /// Returns the next piece.
  ///
  /// - Parameter byteCountMax: Largest size of the piece in bytes.
  /// - Returns: The bytes after those returned before; empty at the end.
  /// - Throws: ``BackendError/storage(_:)``, also if the file has become too short.
  /// - Precondition: The snapshot has not ended.
  package func next(
    byteCountMax: Int = pieceByteCount
  ) throws(BackendError) -> [UInt8] {
    precondition(!isEnded, "the snapshot has ended")
    let wanted = min(byteCountMax, byteCount - offset)
    guard wanted > 0 else { return [] }
    var piece: [UInt8]
    if offset < head.count {
      piece = Array(head[offset..<min(head.count, offset + wanted)])
    } else {
      piece = try withFiles { () throws(FileError) in
        try file.bytes(at: offset, byteCount: wanted)
      }
      guard !piece.isEmpty else {
        let page = PageID(UInt64(offset / shared.database.database.pageByteCount))
        throw .storage(.pagePastEnd(page: page, expected: byteCount, found: offset))
      }
    }
    offset += piece.count
    return piece
  }

  /// Ends the snapshot; its pages may then be reused.
  package func end() throws(BackendError) {
    precondition(!isEnded, "a snapshot ended twice")
    isEnded = true
    backend.snapshotCount -= 1
    try shared.retire()
  }
}
