package import Environment

/// Writes a long text to a new file, which gets its name when it is complete and durable.
package struct TextFile {
  /// Number of bytes that are written at once.
  private static let pieceByteCount = 1 << 20

  private let name: StagedOutput
  private let file: any WritableFile
  private var waiting: [UInt8] = []
  private var offset = 0

  /// Creates the file.
  ///
  /// - Throws: `FileError` if the target exists.
  package init(_ target: String, on fileSystem: any WritableFileSystem) throws(FileError) {
    name = try StagedOutput(file: target, on: fileSystem)
    file = try fileSystem.create(name.path)
  }

  /// Appends bytes.
  package mutating func append(_ bytes: [UInt8]) throws(FileError) {
    waiting += bytes
    if waiting.count >= Self.pieceByteCount { try flush() }
  }

  private mutating func flush() throws(FileError) {
    try file.write(waiting, at: offset)
    offset += waiting.count
    waiting.removeAll(keepingCapacity: true)
  }

  /// Makes the file durable, and gives it its name.
  package mutating func finish() throws {
    try flush()
    try file.sync()
    try name.complete { _ in }
  }
}
