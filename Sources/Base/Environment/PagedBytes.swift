/// The content of a file, split into pieces; copies share the memory of unchanged pieces.
///
/// Ranges that were never written are holes. They read as zeros and take almost no memory, so a
/// test can use a file of terabytes. An empty piece is a hole, and so are the pieces after the last
/// one that a block has.
///
/// - Invariant: there are just enough blocks for the bytes, and all bytes past the end are zero.
struct PagedBytes: Equatable, Sendable {
  /// Length of a piece in bytes.
  static let pieceByteCount = 4096
  /// Greatest number of pieces in a block.
  static let blockPieceCount = 1024
  private static let blockByteCount = pieceByteCount * blockPieceCount

  /// Number of bytes.
  private(set) var byteCount = 0
  private var blocks: [[[UInt8]]] = []

  /// Creates empty content.
  init() {}

  /// Creates content from an array.
  init(_ bytes: [UInt8]) { write(bytes[...], at: 0) }

  /// Copies a range of bytes, up to the end.
  func bytes(at offset: Int, byteCount wanted: Int) -> [UInt8] {
    guard offset < byteCount else { return [] }
    var place = offset
    let end = offset + min(wanted, byteCount - offset)
    var bytes: [UInt8] = []
    bytes.reserveCapacity(end - offset)
    while place < end {
      let start = place % Self.pieceByteCount
      let count = min(Self.pieceByteCount - start, end - place)
      let piece = piece(place / Self.pieceByteCount)
      bytes += (piece.isEmpty ? Self.zeros : piece)[start..<(start + count)]
      place += count
    }
    return bytes
  }

  /// All bytes.
  var all: [UInt8] { bytes(at: 0, byteCount: byteCount) }

  /// Returns the next range at or after an offset that is not a hole; nil if only a hole follows.
  ///
  /// - Complexity: O(*n*), where *n* is the number of blocks and pieces passed.
  func data(from offset: Int) -> Range<Int>? {
    var number = offset / Self.pieceByteCount
    let end = (byteCount + Self.pieceByteCount - 1) / Self.pieceByteCount
    while number < end, piece(number).isEmpty {
      let isHole = blocks[number / Self.blockPieceCount].isEmpty
      number = isHole ? (number / Self.blockPieceCount + 1) * Self.blockPieceCount : number + 1
    }
    guard number < end else { return nil }
    let start = max(offset, number * Self.pieceByteCount)
    while number < end, !piece(number).isEmpty { number += 1 }
    return start..<min(number * Self.pieceByteCount, byteCount)
  }

  /// Writes bytes at an offset, and extends the content if needed.
  mutating func write(_ bytes: ArraySlice<UInt8>, at offset: Int) {
    guard !bytes.isEmpty else { return }
    if offset + bytes.count > byteCount { resize(to: offset + bytes.count) }
    var place = offset
    var rest = bytes
    while !rest.isEmpty {
      let start = place % Self.pieceByteCount
      let part = rest.prefix(Self.pieceByteCount - start)
      let block = place / Self.blockByteCount
      let piece = place / Self.pieceByteCount % Self.blockPieceCount
      while blocks[block].count <= piece { blocks[block].append([]) }
      if part.count == Self.pieceByteCount {
        blocks[block][piece] = Array(part)
      } else {
        if blocks[block][piece].isEmpty { blocks[block][piece] = Self.zeros }
        blocks[block][piece].replaceSubrange(start..<(start + part.count), with: part)
      }
      place += part.count
      rest = rest.dropFirst(part.count)
    }
  }

  /// Truncates the content, or extends it with a hole.
  mutating func resize(to size: Int) {
    let count = (size + Self.blockByteCount - 1) / Self.blockByteCount
    if count > blocks.count { blocks += Array(repeating: [], count: count - blocks.count) }
    if size < byteCount {
      blocks.removeLast(blocks.count - count)
      clear(from: size)
    }
    byteCount = size
  }

  private static let zeros = [UInt8](repeating: 0, count: pieceByteCount)

  private func piece(_ number: Int) -> [UInt8] {
    let block = blocks[number / Self.blockPieceCount]
    return number % Self.blockPieceCount < block.count ? block[number % Self.blockPieceCount] : []
  }

  /// Clears the last block from an offset on.
  private mutating func clear(from size: Int) {
    guard size % Self.blockByteCount > 0, blocks[blocks.count - 1].isEmpty == false else { return }
    let last = blocks.count - 1
    var piece = size / Self.pieceByteCount % Self.blockPieceCount
    let used = size % Self.pieceByteCount
    if used > 0 {
      if piece < blocks[last].count, !blocks[last][piece].isEmpty {
        blocks[last][piece].replaceSubrange(used..., with: Self.zeros.dropFirst(used))
      }
      piece += 1
    }
    blocks[last].removeLast(max(0, blocks[last].count - piece))
  }
}
