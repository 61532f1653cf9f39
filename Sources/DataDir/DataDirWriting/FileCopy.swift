internal import ByteCoding
package import Environment

/// Copies files in pieces, so that large files need little memory.
package struct FileCopy {
  /// Size of a piece in bytes.
  static let pieceByteCount = 1 << 20
  /// Number of bytes after which writeback is started.
  static let writebackByteCount = 8 << 20
  /// Greatest depth of nested directories; a data directory has three levels.
  static let depthMax = 32

  /// Where files are read and written.
  private let fileSystem: any WritableFileSystem
  /// Where the sources of copies are read.
  private let reader: any FileSystem
  /// Receives the number of bytes copied.
  private let progress: any ProgressSink

  /// Creates a copier.
  package init(
    _ fileSystem: any WritableFileSystem,
    reading reader: (any FileSystem)? = nil,
    progress: any ProgressSink = SilentProgress()
  ) {
    self.fileSystem = fileSystem
    self.reader = reader ?? fileSystem
    self.progress = progress
  }

  /// Copies the first bytes of a file to a new file, and makes them durable.
  ///
  /// - Complexity: O(*n*) in `byteCount`
  package func copy(_ source: String, to target: String, byteCount: Int? = nil) throws(FileError) {
    try copyWithoutSync(source, to: target, byteCount: byteCount).sync()
  }

  /// Copies the first bytes of a file to a new file, which the caller makes durable.
  ///
  /// Pieces of zeros are not written. The copy is sparse there, so preallocated space costs
  /// nothing. The kernel copies the other pieces where it can.
  ///
  /// - Returns: The new file, to sync it.
  /// - Throws: `FileError` if a file cannot be read or written.
  /// - Complexity: O(*n*) in `byteCount`
  package func copyWithoutSync(
    _ source: String,
    to target: String,
    byteCount: Int? = nil
  ) throws(FileError) -> any WritableFile {
    let input = try reader.open(source)
    let output = try fileSystem.create(target)
    let end = min(byteCount ?? input.byteCount, input.byteCount)
    progress.begin("copy", totalByteCount: end)
    var offset = 0
    while offset < end {
      let range = offset..<min(offset + Self.pieceByteCount, end)
      let head = try input.bytes(at: offset, byteCount: min(512, range.count))
      if head.rawSpan.isZero(0..<head.count) || !input.copy(range, to: output) {
        let piece = try input.bytes(at: offset, byteCount: range.count)
        guard piece.count == range.count else {
          throw .failed(
            path: source,
            operation: "read",
            reason: "the file shrank while it was read"
          )
        }
        if !piece.rawSpan.isZero(0..<piece.count) { try output.write(piece, at: offset) }
      }
      offset = range.upperBound
      if offset % Self.writebackByteCount == 0 { output.startWriteback() }
      progress.advance(byteCount: range.count)
    }
    try output.truncate(to: end)
    output.startWriteback()
    return output
  }

  /// Returns whether two files hold the same bytes.
  ///
  /// - Complexity: O(*n*) in their size
  package func isSame(_ left: String, _ right: String) throws(FileError) -> Bool {
    let first = try fileSystem.open(left)
    let second = try fileSystem.open(right)
    guard first.byteCount == second.byteCount else { return false }
    var offset = 0
    while offset < first.byteCount {
      let piece = try first.bytes(at: offset, byteCount: Self.pieceByteCount)
      let other = try second.bytes(at: offset, byteCount: Self.pieceByteCount)
      guard !piece.isEmpty, piece == other else { return false }
      offset += piece.count
    }
    return true
  }

  /// Lists all subdirectories and files below a directory, with relative paths and parents first.
  package func tree(_ root: String) throws(FileError) -> (directories: [String], files: [String]) {
    var directories: [String] = []
    var files: [String] = []
    var pending = [(path: "", depth: 0)]
    while let (path, depth) = pending.popLast() {
      guard depth <= Self.depthMax else {
        throw .failed(path: path, operation: "copy", reason: "directories are nested too deep")
      }
      for entry in try fileSystem.list(path.isEmpty ? root : root + "/" + path) {
        let below = path.isEmpty ? entry.name : path + "/" + entry.name
        switch entry.status.kind {
        case .directory:
          directories.append(below)
          pending.append((below, depth + 1))
        case .file: files.append(below)
        case .other: continue
        }
      }
    }
    return (directories, files)
  }
}
