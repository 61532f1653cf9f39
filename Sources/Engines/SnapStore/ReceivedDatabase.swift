internal import ByteCoding
internal import Environment
internal import SnapFormat

/// A database that a leader is sending, until it is complete.
///
/// > Source: formats.md §3.2; `server/etcdserver/api/snap/db.go`, `SaveDBFrom`, in etcd.
package struct ReceivedDatabase: ~Copyable, Sendable {
  private let temporary: String
  private let path: String
  private let index: UInt64
  private let files: any WritableFileSystem
  private let file: any WritableFile
  /// Number of bytes received so far.
  package private(set) var byteCount = 0

  fileprivate init(
    _ temporary: String,
    path: String,
    index: UInt64,
    in files: any WritableFileSystem
  ) throws(FileError) {
    // Swift 6.2 aborts if this can throw after the other properties are set.
    file = try files.create(temporary)
    self.temporary = temporary
    self.path = path
    self.index = index
    self.files = files
  }

  /// Appends the next bytes.
  package mutating func append(_ bytes: RawSpan) throws(SnapError) {
    let offset = byteCount
    try withFiles { () throws(FileError) in try file.write(bytes, at: offset) }
    byteCount += bytes.byteCount
  }

  /// Makes the database durable under its name; one that was received before is kept instead.
  package consuming func finish() throws(SnapError) {
    try withFiles { () throws(FileError) in
      let target = path + "/" + SnapName.databaseSnapshotFile(index: index)
      if try files.exists(target) { return try files.remove(temporary) }
      try file.sync()
      try files.rename(temporary, to: target)
      try files.syncDirectory(path)
    }
  }

  /// Removes what was received.
  package consuming func cancel() throws(SnapError) {
    try withFiles { () throws(FileError) in try files.remove(temporary) }
  }
}

extension Snapshotter {
  /// Maximum number of databases that are received at the same time, or left by crashes.
  private static var receivedCountMax: Int { 1000 }

  /// Begins to receive the database of a snapshot from the leader.
  ///
  /// - Parameter index: Index of the last entry that the snapshot contains.
  /// - Returns: The empty database.
  /// - Throws: ``SnapError/temporaryFilesLeft(path:count:)`` or ``SnapError/file(_:)``.
  package func receiveDatabase(index: UInt64) throws(SnapError) -> ReceivedDatabase {
    for number in 0..<Self.receivedCountMax {
      do throws(FileError) {
        return try ReceivedDatabase("\(path)/tmp\(number)", path: path, index: index, in: files)
      } catch .alreadyExists {
        continue
      } catch {
        throw .file(error)
      }
    }
    throw .temporaryFilesLeft(path: path, count: Self.receivedCountMax)
  }

  /// Puts the received database of a snapshot in the place of the member's database.
  ///
  /// The caller has closed the old database, and opens the new one afterwards. A crash leaves the old
  /// database or the new one. In the first case, the start finds that the database is older than the
  /// snapshot, and calls this again.
  ///
  /// - Throws: ``SnapError/noDatabase(index:)`` or ``SnapError/file(_:)``.
  ///
  /// > Source: formats.md §3.2; `OpenSnapshotBackend` and `RecoverSnapshotBackend` in
  /// > `server/storage`.
  package func installDatabase(index: UInt64) throws(SnapError) {
    let received = path + "/" + SnapName.databaseSnapshotFile(index: index)
    guard try withFiles({ () throws(FileError) in try files.exists(received) }) else {
      throw .noDatabase(index: index)
    }
    try withFiles { () throws(FileError) in
      try files.rename(received, to: path + "/db")
      try files.syncDirectory(path)
    }
  }
}
