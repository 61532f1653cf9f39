package import Environment

/// The first bytes of a file, followed by zeros: a segment as it was before later records came.
package struct FileHead: ReadableFile {
  /// Length of the whole file.
  package let byteCount: Int
  private let file: any ReadableFile
  private let end: Int

  /// Hides the bytes from an offset on.
  package init(_ file: any ReadableFile, end: Int) {
    (self.file, self.end, byteCount) = (file, end, file.byteCount)
  }

  package func read(
    at offset: Int,
    into buffer: inout [UInt8],
    from start: Int,
    byteCount wanted: Int
  ) throws(FileError) -> Int {
    let count = max(min(wanted, byteCount - offset), 0)
    let stored = max(min(count, end - offset), 0)
    let found = try file.read(at: offset, into: &buffer, from: start, byteCount: stored)
    let zeros = [UInt8](repeating: 0, count: count - found)
    buffer.replaceSubrange(start + found..<start + count, with: zeros)
    return count
  }

  package func nextData(from offset: Int) throws(FileError) -> Range<Int>? {
    guard offset < end, let data = try file.nextData(from: offset), data.lowerBound < end else {
      return nil
    }
    return data.clamped(to: 0..<end)
  }
}
