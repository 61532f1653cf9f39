package import Environment
package import EtcdMessages
internal import WALFormat

// Opening an existing log for appending.
extension WAL {
  /// Opens the log at a snapshot, reads what follows it, and prepares the log for appending.
  ///
  /// A torn write at the end is cut off first; see ``repair(_:in:_:)``. Behind the last record,
  /// records of a torn write may follow that were never acknowledged. They are cleared, because later
  /// records would only overwrite some of them.
  ///
  /// - Parameters:
  ///   - path: Directory of the segments.
  ///   - snapshot: Index and term of the snapshot that the member has loaded; 0 for none.
  ///   - files: File system of the log.
  ///   - options: The release whose bytes are written, and more.
  /// - Returns: The log, and what it holds after the snapshot.
  /// - Throws: Any error of reading, and ``WALError/file(_:)`` with `locked` if another server uses
  ///   the log.
  ///
  /// > Source: formats.md §2.11, §2.14; `Open`, `ReadAll`, and `openWALFromSnapshot` in
  /// > `server/etcdserver`.
  package static func open(
    _ path: String,
    after snapshot: WALSnapshot = WALSnapshot(index: 0, term: 0),
    in files: any WritableFileSystem,
    _ options: WALOptions = WALOptions()
  ) throws(WALError) -> (log: WAL, contents: WALContents) {
    do throws(WALError) {
      return try openOnce(path, after: snapshot, in: files, options)
    } catch {
      guard case .unexpectedEnd = error else { throw error }
      do throws(WALError) {
        try repair(path, in: files, options)
      } catch .file(let failure) {
        throw .file(failure)
      } catch _ {
        // The end was in an earlier segment, and the last one is damaged, too.
        throw error
      }
      return try openOnce(path, after: snapshot, in: files, options)
    }
  }

  private static func openOnce(
    _ path: String,
    after snapshot: WALSnapshot,
    in files: any WritableFileSystem,
    _ options: WALOptions
  ) throws(WALError) -> (log: WAL, contents: WALContents) {
    var list = try SegmentList(path, in: files)
    try list.removeSegments(before: snapshot.index)
    var held: [HeldSegment] = []
    for (segment, path) in zip(list.segments, list.paths) {
      let lock = try withFiles { () throws(FileError) in try files.lock(path) }
      held.append(HeldSegment(name: segment.name, lock: lock))
    }
    var reader = try LogReader(list.paths, in: files, options.release.generation)
    let contents = try WALContents(&reader, after: snapshot, acceptsTornEnd: false)
    let last = list.segments.count - 1
    guard contents.lastIndex < .max, held[last].name.sequence < .max else {
      throw .exhausted(path: path)
    }
    let end = reader.offset
    let (file, byteCount) = try withFiles { () throws(FileError) in
      // A process that was killed may not have synced the name of its last segment.
      try files.syncDirectory(path)
      return try openTail(list.paths[last], clearedFrom: end, in: files)
    }
    let parts = Parts(
      metadata: contents.metadata,
      state: contents.state,
      lastIndex: contents.lastIndex,
      encoder: LogEncoder(offset: end, crc: reader.crc, options.release.generation),
      tail: Tail(name: held[last].name, file: file, allocatedByteCount: byteCount),
      held: held
    )
    return (WAL(parts, path: path, in: files, options), contents)
  }

  /// Opens the last segment, and replaces everything behind its records by zeros.
  ///
  /// > Deviation: upstream does not sync this. After a crash, the old bytes might then follow records
  /// > that were synced since. And records that a killed process had not synced would be confirmed,
  /// > although a crash can still lose them.
  private static func openTail(
    _ path: String,
    clearedFrom end: Int,
    in files: any WritableFileSystem
  ) throws(FileError) -> (file: any WritableFile, byteCount: Int) {
    let file = try files.openForWriting(path)
    let byteCount = try files.status(path).byteCount
    if end < byteCount {
      try file.truncate(to: end)
      try file.allocate(byteCount: byteCount)
    }
    try file.sync()
    return (file, byteCount)
  }
}

// MARK: - Repair

extension WAL {
  /// Cuts off a torn write at the end of the last segment, after the segment was copied.
  ///
  /// The copy gets the name of the segment with `.broken`. Only this damage is repaired, because a
  /// torn write was never acknowledged. All other damage is in records that were durable.
  ///
  /// - Throws: The error of any other damage in the last segment, and ``WALError/file(_:)``.
  ///
  /// > Source: formats.md §2.14; `server/storage/wal/repair.go`, `Repair`.
  package static func repair(
    _ path: String,
    in files: any WritableFileSystem,
    _ options: WALOptions = WALOptions()
  ) throws(WALError) {
    guard let segment = try SegmentList(path, in: files).paths.last else { return }
    let lock = try withFiles { () throws(FileError) in try files.lock(segment) }
    defer { lock.unlock() }
    var reader = try LogReader([segment], in: files, options.release.generation)
    do throws(WALError) {
      while try reader.next() != nil {}
    } catch .unexpectedEnd {
      let end = reader.offset
      try withFiles { () throws(FileError) in
        try copy(segment, to: segment + ".broken", in: files)
        let file = try files.openForWriting(segment)
        try file.truncate(to: end)
        try file.sync()
      }
    }
  }

  /// Copies a file without its holes.
  private static func copy(
    _ source: String,
    to target: String,
    in files: any WritableFileSystem
  ) throws(FileError) {
    if try files.exists(target) { try files.remove(target) }
    let old = try files.open(source)
    let new = try files.create(target)
    var offset = 0
    while let data = try old.nextData(from: offset) {
      let bytes = try old.bytes(at: data.lowerBound, byteCount: min(data.count, 1 << 20))
      guard !bytes.isEmpty else { break }
      try new.write(bytes, at: data.lowerBound)
      offset = data.lowerBound + bytes.count
    }
    try new.truncate(to: old.byteCount)
    try new.sync()
  }
}

// Creating a log.
extension WAL {
  /// Creates a log with its first segment.
  ///
  /// The segment is made in the directory `<path>.tmp`, which is then renamed. So there is either a
  /// whole log at the path or none.
  ///
  /// - Parameters:
  ///   - path: Directory of the segments; may exist if it is empty.
  ///   - metadata: Member ID and cluster ID, encoded.
  ///   - files: File system of the log.
  ///   - options: The release whose bytes are written, and more.
  /// - Returns: The log, which is locked and can be appended to.
  /// - Throws: ``WALError/exists(path:)`` if there is a log, or ``WALError/file(_:)``.
  ///
  /// > Source: formats.md §2.7; `Create`.
  package static func create(
    _ path: String,
    metadata: [UInt8],
    in files: any WritableFileSystem,
    _ options: WALOptions = WALOptions()
  ) throws(WALError) -> WAL {
    guard try !exists(path, in: files) else { throw .exists(path: path) }
    let temporary = path + ".tmp"
    return try withFiles { () throws(FileError) in
      try removeTemporary(temporary, in: files)
      do throws(FileError) {
        return try create(path, by: temporary, metadata: metadata, in: files, options)
      } catch {
        try removeTemporary(temporary, in: files)
        throw error
      }
    }
  }

  /// Whether a directory holds a log, so that a member must restart instead of joining or founding.
  ///
  /// > Source: formats.md §1; `Exist`.
  package static func exists(
    _ path: String,
    in files: any FileSystem
  ) throws(WALError) -> Bool {
    try withFiles { () throws(FileError) in
      guard try files.exists(path) else { return false }
      return try files.list(path).contains { $0.name.hasSuffix(SegmentName.suffix) }
    }
  }

  private static func create(
    _ path: String,
    by temporary: String,
    metadata: [UInt8],
    in files: any WritableFileSystem,
    _ options: WALOptions
  ) throws(FileError) -> WAL {
    try files.createDirectory(temporary)
    let name = SegmentName(sequence: 0, firstIndex: 0)
    let file = try files.create(temporary + "/" + name.fileName)
    let lock = try files.lock(temporary + "/" + name.fileName)
    try file.allocate(byteCount: options.segmentByteCount)

    var encoder = LogEncoder(offset: 0, crc: 0, options.release.generation)
    encoder.appendHead(metadata)
    encoder.append(WALSnapshot(index: 0, term: 0))
    try encoder.buffer.write(to: file, all: true)
    try file.sync()
    // Upstream relies on the file system to store the name with the file.
    try files.syncDirectory(temporary)

    // Upstream also removes what is in the directory.
    if try files.exists(path) { try files.remove(path) }
    try files.rename(temporary, to: path)
    do throws(FileError) {
      try files.syncDirectory(parent(of: path))
    } catch {
      // It is unknown whether there is a log now. Upstream renames it to `.broken` with the time.
      try files.rename(path, to: temporary)
      throw error
    }
    let parts = Parts(
      metadata: metadata,
      state: nil,
      lastIndex: 0,
      encoder: encoder,
      tail: Tail(
        name: name,
        file: try files.openForWriting(path + "/" + name.fileName),
        allocatedByteCount: options.segmentByteCount
      ),
      held: [HeldSegment(name: name, lock: lock)]
    )
    return WAL(parts, path: path, in: files, options)
  }

  private static func parent(of path: String) -> String {
    guard let slash = path.lastIndex(of: "/") else { return "." }
    return slash == path.startIndex ? "/" : String(path[..<slash])
  }

  /// Removes the directory of a log whose creation did not finish.
  private static func removeTemporary(
    _ path: String,
    in files: any WritableFileSystem
  ) throws(FileError) {
    guard try files.exists(path) else { return }
    for entry in try files.list(path) { try files.remove(path + "/" + entry.name) }
    try files.remove(path)
  }
}
