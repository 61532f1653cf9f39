package import Environment
internal import EtcdMessages
internal import WALFormat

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
