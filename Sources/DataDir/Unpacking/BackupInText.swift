internal import BoltFormat
internal import ByteCoding
internal import Environment

/// A backup with text before or after it, as when it was piped together with a tool's messages.
///
/// > Source: formats.md §4.1: a backup is whole pages and their SHA-256.
enum BackupInText {
  /// Greatest length of the text on each side, in bytes.
  static let textByteCountMax = 64 << 10

  /// Finds the backup with its checksum; nil if the file is anything else, such as a backup alone.
  ///
  /// - Throws: ``UnpackError/damaged(_:)`` if a database follows text, and no checksum proves it.
  /// - Complexity: O(*n*) if the file has such text, and O(1) otherwise
  static func range(in file: any ReadableFile) throws(UnpackError) -> Range<Int>? {
    let headCount = min(file.byteCount, Self.textByteCountMax + 512)
    let head = try file.exactBytes(at: 0, byteCount: headCount, of: "its first page")
    // The first page begins with its number, which is zero.
    let start = head.prefix(while: Self.isText).count
    guard let pageByteCount = Self.pageByteCount(in: Array(head[start...])) else { return nil }
    let tailStart = max(start, file.byteCount - Self.textByteCountMax)
    let tail = try file.exactBytes(at: tailStart, byteCount: file.byteCount - tailStart, of: "text")
    let textStart = file.byteCount - tail.reversed().prefix(while: Self.isText).count

    let pageCount = max(1, (textStart - start - 32 + pageByteCount - 1) / pageByteCount)
    let ends = stride(
      from: start + pageCount * pageByteCount + 32,
      through: start == 0 ? file.byteCount - 1 : file.byteCount,
      by: pageByteCount
    )
    if let end = try sealedEnd(among: Array(ends), from: start, in: file) { return start..<end }
    guard start > 0 else { return nil }
    throw .damaged("a database follows \(start) bytes of text, and no SHA-256 at its end fits it")
  }

  /// Returns the first end before which stands the checksum of all bytes from the start on.
  private static func sealedEnd(among ends: [Int], from start: Int, in file: any ReadableFile)
    throws(UnpackError) -> Int?
  {
    var hash = SHA256()
    var hashed = start
    for end in ends {
      while hashed < end - 32 {
        let count = min(1 << 20, end - 32 - hashed)
        let piece = try file.exactBytes(at: hashed, byteCount: count, of: "a page")
        hash.update(piece.rawSpan)
        hashed += count
      }
      let trailer = try file.exactBytes(at: hashed, byteCount: 32, of: "its checksum")
      if hash.finalized() == trailer { return end }
    }
    return nil
  }

  private static func isText(_ byte: UInt8) -> Bool {
    byte >= 0x20 || (7...13).contains(byte) || byte == 0x1B
  }

  /// Returns the page size of the meta page at the beginning of some bytes; nil if there is none.
  private static func pageByteCount(in bytes: [UInt8]) -> Int? {
    do throws(BoltError) {
      let meta = try Meta(decoding: bytes.rawSpan)
      let isValid =
        meta.checksum == meta.computedChecksum && PageSize.isSupported(Int(meta.pageSize))
      return isValid ? Int(meta.pageSize) : nil
    } catch {
      return nil
    }
  }
}
