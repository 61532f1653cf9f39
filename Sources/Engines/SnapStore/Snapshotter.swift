internal import ByteCoding
package import Environment
package import EtcdMessages
package import ProtoWire
internal import SnapFormat

/// The snapshots of a member, in the directory that also holds its database.
///
///     0000000000000002-0000000000001b66.snap      v2 store and membership, as of term and index
///     0000000000001b66.snap.db                    database received from the leader
///     db                                          the member's database
///
/// A member saves a `.snap` file and then a snapshot record in its log; the snapshot counts only with
/// that record. So a crash may leave a `.snap` file that no record mentions, and ``load(matching:)``
/// ignores it. Every file is written under a temporary name, which a crash may leave, too;
/// ``removeLeftovers()`` removes these.
///
/// The type has no state besides the files, so it can be used on any thread. The caller does not save
/// and purge at the same time.
///
/// > Source: formats.md §3.1, §3.2; features.md §12; `server/etcdserver/api/snap`, `Snapshotter`, in
/// > etcd.
package struct Snapshotter: Sendable {
  /// The directory, `member/snap`.
  package let path: String
  let files: any WritableFileSystem
  private let generation: WireGeneration

  /// Suffix of a snapshot that a server could not load.
  private static let brokenSuffix = ".broken"

  /// Creates the store of an existing directory.
  ///
  /// - Parameters:
  ///   - path: The directory.
  ///   - files: File system of the directory.
  ///   - generation: The protobuf encoder of the emulated release.
  package init(
    _ path: String,
    in files: any WritableFileSystem,
    _ generation: WireGeneration = .gogo
  ) {
    self.path = path
    self.files = files
    self.generation = generation
  }
}

// MARK: - Saving

extension Snapshotter {
  /// Saves a snapshot; it is durable afterwards.
  ///
  /// - Throws: ``SnapError/file(_:)``; the snapshot may then exist or not.
  ///
  /// > Source: formats.md §3.1; `SaveSnap`, since 3.6.
  /// > Deviation: upstream does not sync the directory, so a crash could lose the file although the
  /// > log has a record of it.
  package func save(_ snapshot: RaftSnapshot) throws(SnapError) {
    let metadata = snapshot.metadata
    guard metadata.index > 0 else { return }
    let name = SnapName.snapshotFile(term: metadata.term, index: metadata.index)
    let bytes = SnapFile(snapshot: snapshot).encoded(as: generation)
    try withFiles { () throws(FileError) in
      let temporary = path + "/" + name + Self.temporarySuffix
      if try files.exists(temporary) { try files.remove(temporary) }
      do throws(FileError) {
        try files.createFile(temporary, bytes)
        try files.rename(temporary, to: path + "/" + name)
      } catch {
        if try files.exists(temporary) { try files.remove(temporary) }
        throw error
      }
      try files.syncDirectory(path)
    }
  }

  /// Suffix of a snapshot that is being written.
  static var temporarySuffix: String { ".tmp" }
}

// MARK: - Loading

extension Snapshotter {
  /// Loads the newest snapshot that the log knows.
  ///
  /// A file that cannot be read gets the suffix `.broken`, and the next older one is tried.
  ///
  /// - Parameter records: Snapshot records of the log; see `WAL.validSnapshots`.
  /// - Returns: The snapshot; nil if there is none.
  /// - Throws: ``SnapError/file(_:)``.
  ///
  /// > Source: formats.md §3.1; `LoadNewestAvailable`.
  package func load(matching records: [WALSnapshot]) throws(SnapError) -> RaftSnapshot? {
    try load { metadata in
      records.contains { $0.term == metadata.term && $0.index == metadata.index }
    }
  }

  /// Loads the newest snapshot.
  ///
  /// > Source: formats.md §3.1; `Load`.
  package func load() throws(SnapError) -> RaftSnapshot? { try load { _ in true } }

  private func load(_ isWanted: (SnapshotMetadata) -> Bool) throws(SnapError) -> RaftSnapshot? {
    for name in try names(suffix: Self.snapshotSuffix).reversed() {
      if let snapshot = try read(name), isWanted(snapshot.metadata) { return snapshot }
    }
    return nil
  }

  /// Reads a file; returns nil after renaming it if it is damaged.
  private func read(_ name: String) throws(SnapError) -> RaftSnapshot? {
    let file = path + "/" + name
    let bytes = try withFiles { () throws(FileError) in
      try files.contents(of: file, byteCountMax: SnapFile.byteCountMax)
    }
    do throws(SnapFileError) {
      return try SnapFile(decoding: bytes.rawSpan).snapshot
    } catch {
      try withFiles { () throws(FileError) in try files.rename(file, to: file + Self.brokenSuffix) }
      return nil
    }
  }

  private static var snapshotSuffix: String { ".snap" }
  private static var databaseSuffix: String { ".snap.db" }

  /// File names with a suffix, in the order of time.
  private func names(suffix: String) throws(SnapError) -> [String] {
    try withFiles { () throws(FileError) in
      try files.list(path).map(\.name).filter { $0.hasSuffix(suffix) }
    }
  }
}

// MARK: - Removing

extension Snapshotter {
  /// Removes what crashes and unfinished work have left; for the start of a member.
  ///
  /// These are copies of a defragmentation, databases that were received in part, and snapshots that
  /// were written in part. Of the broken snapshots, the newest stays.
  ///
  /// - Returns: Names of the removed files.
  ///
  /// > Source: formats.md §3.1, §3.2; `cleanupSnapdir` and `cleanupBrokenSnapshots`.
  @discardableResult
  package func removeLeftovers() throws(SnapError) -> [String] {
    let broken = try names(suffix: Self.snapshotSuffix + Self.brokenSuffix).dropLast()
    return try remove { name in
      switch SnapName(name) {
      case .defragmentation, .reception: true
      case _: name.hasSuffix(Self.snapshotSuffix + Self.temporarySuffix) || broken.contains(name)
      }
    }
  }

  /// Removes received databases that are older than a snapshot.
  ///
  /// > Source: formats.md §3.2; `ReleaseSnapDBs`.
  @discardableResult
  package func releaseDatabases(before index: UInt64) throws(SnapError) -> [String] {
    try remove { name in
      if case .databaseSnapshot(let found) = SnapName(name) { found < index } else { false }
    }
  }

  /// Removes the oldest snapshots and the oldest received databases, until a number of each is left.
  ///
  /// A server calls this every 30 seconds, by default with 5; 0 keeps all.
  ///
  /// - Parameters:
  ///   - count: Number of files of each kind that stay.
  ///   - needed: Index of the snapshot that a start after a crash would load; it stays in any case.
  /// - Returns: Names of the removed files.
  /// - Throws: ``SnapError/file(_:)``.
  ///
  /// > Deviation: upstream only counts files. Those without a durable record in the log could then
  /// > push out the last one that has such a record.
  ///
  /// > Source: formats.md §2.9; features.md ES-9; `purgeFile` in `server/etcdserver`.
  @discardableResult
  package func purge(keeping count: Int, and needed: UInt64? = nil) throws(SnapError) -> [String] {
    guard count > 0 else { return [] }
    let old =
      try names(suffix: Self.snapshotSuffix).dropLast(count)
      + names(suffix: Self.databaseSuffix).dropLast(count)
    return try remove { name in
      switch SnapName(name) {
      case .snapshot(_, needed), .databaseSnapshot(needed): false
      case _: old.contains(name)
      }
    }
  }

  /// Removes files, oldest first, and returns their names.
  private func remove(_ isOld: (String) -> Bool) throws(SnapError) -> [String] {
    try withFiles { () throws(FileError) in
      let names = try files.list(path).map(\.name).filter(isOld)
      for name in names { try files.remove(path + "/" + name) }
      return names
    }
  }
}

/// Errors of the snapshot store; the messages are those of etcd if it has one.
package enum SnapError: Error, Equatable, Sendable {
  /// No database was received for the index; upstream `ErrNoDBSnapshot`.
  case noDatabase(index: UInt64)
  /// All names for a temporary file are taken.
  case temporaryFilesLeft(path: String, count: Int)
  /// The file system returned an error.
  case file(FileError)
}

extension SnapError {
  /// The error as one line of text.
  package var message: String {
    switch self {
    case .noDatabase: "snap: snapshot file doesn't exist"
    case .temporaryFilesLeft(let path, let count):
      "\(path): \(count) temporary files are left over, remove them first"
    case .file(let error): error.message
    }
  }
}

/// Runs a body that uses the file system, and converts its errors.
func withFiles<Value>(_ body: () throws(FileError) -> Value) throws(SnapError) -> Value {
  do throws(FileError) {
    return try body()
  } catch {
    throw .file(error)
  }
}
