internal import DataDirReading
package import Environment

/// Writes a long text to a new file, which gets its name when it is complete and durable.
package struct TextFile {
  /// Number of bytes that are written at once.
  private static let pieceByteCount = 1 << 20

  private let name: StagedOutput
  /// The open file; nil once it is complete.
  private var file: (any WritableFile)?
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
    try file?.write(waiting, at: offset)
    offset += waiting.count
    waiting.removeAll(keepingCapacity: true)
  }

  /// Makes the file durable, and gives it its name.
  package mutating func finish() throws {
    try flush()
    try file.take()?.sync()
    try name.complete { _ in }
  }
}

extension TextFile {
  /// Replaces the contents of a file atomically, and keeps its owner, permissions and ACL.
  ///
  /// - Parameters:
  ///   - given: The file.
  ///   - bytes: Its new contents.
  ///   - stem: The path to which `.new` and `.old` are added; nil for that of the file.
  ///   - fileSystem: Where it is.
  /// - Returns: The path of the old file, which stays.
  /// - Throws: `FileError`; the file is then as it was.
  package static func replace(
    _ given: String,
    by bytes: [UInt8],
    beside stem: String? = nil,
    on fileSystem: any WritableFileSystem
  ) throws -> String {
    let path = try fileSystem.realPath(given)
    let (new, old) = (
      try fileSystem.freeName((stem ?? path) + ".new"),
      try fileSystem.freeName((stem ?? path) + ".old")
    )
    var file = try TextFile(new, on: fileSystem)
    try file.append(bytes)
    if let details = try fileSystem.details(path) {
      try fileSystem.setOwnership(of: file.name.path, to: details)
    }
    try fileSystem.copyAttributes(of: path, to: file.name.path)
    try file.finish()
    try fileSystem.link(path, as: old)
    try fileSystem.rename(new, to: path)
    try fileSystem.syncDirectory(path.parentDirectory)
    return old
  }
}
