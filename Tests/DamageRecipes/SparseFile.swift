package import Environment

/// A file as a real disk has it: long, and with holes where nothing was written.
package struct SparseFile: Sendable {
  /// Length of a segment that a server has preallocated, in bytes.
  package static let segmentByteCount = 64_000_000

  private var pieces: [(offset: Int, bytes: [UInt8])]
  private var byteCount: Int

  /// Creates a segment of real length that begins with some bytes.
  package init(segment bytes: [UInt8]) {
    pieces = [(0, bytes)]
    byteCount = max(bytes.count, Self.segmentByteCount)
  }

  /// Moves the bytes of the last piece from a position on, so that zeros lie before them.
  package mutating func insertHole(at position: Int, byteCount gap: Int) {
    let (offset, bytes) = pieces.removeLast()
    let cut = min(position, bytes.count)
    pieces += [(offset, Array(bytes[..<cut])), (offset + cut + gap, Array(bytes[cut...]))]
    byteCount = max(byteCount, offset + gap + bytes.count)
  }

  /// Replaces the content of a file.
  package func write(to path: String, on disk: some WritableFileSystem) throws(FileError) {
    let file = try disk.openForWriting(path)
    try file.truncate(to: 0)
    for (offset, bytes) in pieces where !bytes.isEmpty { try file.write(bytes, at: offset) }
    try file.truncate(to: byteCount)
  }
}
