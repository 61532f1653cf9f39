internal import ByteCoding
internal import Environment

/// The central directory of a zip archive: which files it has, and where.
///
/// > Source: PKWARE's APPNOTE.TXT 6.3, sections 4.3.7, 4.3.12 to 4.3.16 and 4.5.3.
struct ZipDirectory {
  /// A file or folder.
  struct Member {
    var name: [UInt8]
    var kind: FileKind
    var isCompressed: Bool
    var checksum: UInt32
    var byteCount: Int
    /// Where its bytes lie in the archive.
    var data: Range<Int>
  }

  /// The first bytes of an archive, and of each file in it.
  static let mark: [UInt8] = [0x50, 0x4B, 3, 4]

  private(set) var members: [Member] = []
  private let file: any ReadableFile

  /// Reads the directory.
  ///
  /// - Complexity: O(*n*) in the number of entries
  init(_ file: any ReadableFile, _ limits: UnpackLimits) throws(UnpackError) {
    self.file = file
    var (count, offset) = try end()
    try limits.check(entryCount: count)
    for _ in 0..<count { members.append(try member(at: &offset)) }
    // Some programs write only the low 16 bits of the count.
    guard try record(at: offset, 4) != [0x50, 0x4B, 1, 2] else {
      throw .damaged("its directory has more than the \(count) entries that it counts")
    }
  }

  /// Finds the record at the end, and returns the number of entries and the offset of the first.
  private func end() throws(UnpackError) -> (count: Int, offset: Int) {
    let start = max(0, file.byteCount - 22 - 0xFFFF - 20)
    let tail = try record(at: start, file.byteCount - start)
    let mark: [UInt8] = [0x50, 0x4B, 5, 6]
    guard let end = tail.indices.dropLast(21).last(where: { tail[$0...].starts(with: mark) }) else {
      throw .truncated("before its directory")
    }
    guard end >= 20, tail[(end - 20)...].starts(with: [0x50, 0x4B, 6, 7]) else {
      guard tail.number(at: end + 4, 2) == 0 else { throw .unsupported("it has several parts") }
      return (tail.number(at: end + 10, 2), tail.number(at: end + 16, 4))
    }
    let large = try record(at: tail.number(at: end - 12, 8), 56, mark: [0x50, 0x4B, 6, 6])
    return (large.number(at: 32, 8), large.number(at: 48, 8))
  }

  private func member(at offset: inout Int) throws(UnpackError) -> Member {
    let header = try record(at: offset, 46, mark: [0x50, 0x4B, 1, 2])
    let name = try record(at: offset + 46, header.number(at: 28, 2))
    let extra = try record(at: offset + 46 + name.count, header.number(at: 30, 2))
    offset += 46 + name.count + extra.count + header.number(at: 32, 2)
    guard header.number(at: 8, 2) & 1 == 0 else { throw .unsupported("it is encrypted") }
    let method = header.number(at: 10, 2)
    guard method == 0 || method == 8 else { throw .unsupported("it uses compression \(method)") }

    var large = Self.largeNumbers(in: extra)[...]
    let numbers = [24, 20, 42].map { header.number(at: $0, 4) }.map { number in
      number == 0xFFFF_FFFF ? large.popFirst() ?? number : number
    }
    let (byteCount, packedByteCount, localOffset) = (numbers[0], numbers[1], numbers[2])
    let local = try record(at: localOffset, 30, mark: Self.mark)
    let start = localOffset + 30 + local.number(at: 26, 2) + local.number(at: 28, 2)
    guard packedByteCount <= file.byteCount - start else {
      throw .truncated("inside \(printable(name, limit: 80))")
    }
    let isLink = header[5] == 3 && header.number(at: 40, 2) & 0o170_000 == 0o120_000
    // Some programs of Windows write backslashes.
    let path = header[5] == 0 ? name.map { $0 == 0x5C ? 0x2F : $0 } : name
    return Member(
      name: path,
      kind: path.last == 0x2F ? .directory : isLink ? .other : .file,
      isCompressed: method == 8,
      checksum: UInt32(header.number(at: 16, 4)),
      byteCount: byteCount,
      data: start..<start + packedByteCount
    )
  }

  /// Returns the numbers of the extra field of Zip64.
  private static func largeNumbers(in extra: [UInt8]) -> [Int] {
    var offset = 0
    while offset + 4 <= extra.count {
      let end = min(offset + 4 + extra.number(at: offset + 2, 2), extra.count)
      if extra.number(at: offset, 2) == 1 {
        return stride(from: offset + 4, through: end - 8, by: 8).map { extra.number(at: $0, 8) }
      }
      offset = end
    }
    return []
  }

  private func record(at offset: Int, _ count: Int, mark: [UInt8] = []) throws(UnpackError)
    -> [UInt8]
  {
    let bytes = try file.exactBytes(at: offset, byteCount: count, of: "a header")
    guard bytes.starts(with: mark) else { throw .damaged("there is no header at byte \(offset)") }
    return bytes
  }
}

extension [UInt8] {
  /// Reads a little-endian number; one that is too large for an `Int` becomes the largest.
  fileprivate func number(at offset: Int, _ count: Int) -> Int {
    Int(
      clamping: self[offset..<offset + count].reversed().reduce(UInt64(0)) { $0 << 8 | UInt64($1) }
    )
  }
}
