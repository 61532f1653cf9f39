internal import ByteCoding
internal import Environment

/// Which files a zip archive has, and where.
///
/// The central directory at its end tells that. If that is cut off, the headers of the files do.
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

  private static let directoryMark: [UInt8] = [0x50, 0x4B, 1, 2]

  private(set) var members: [Member] = []
  private let file: any ReadableFile

  /// Whether the archive has the record that ends its directory; `unzip` reads none without.
  static func isComplete(_ file: any ReadableFile) throws(UnpackError) -> Bool {
    try ZipDirectory(unread: file).end() != nil
  }

  private init(unread file: any ReadableFile) { self.file = file }

  /// Reads the directory.
  ///
  /// - Complexity: O(*n*) in the number of entries; in the bytes if the directory is cut off
  init(_ file: any ReadableFile, _ limits: UnpackLimits) throws(UnpackError) {
    self.file = file
    guard var (count, offset) = try end() else {
      var offset = 0
      // Only the beginning of the directory shows that no file is missing.
      while try record(at: offset, 4) != Self.directoryMark {
        try limits.check(entryCount: members.count + 1)
        members.append(try localMember(at: &offset))
      }
      return
    }
    try limits.check(entryCount: count)
    while count > 0 {
      members.append(try member(at: &offset))
      count -= 1
    }
    // Some programs write only the low 16 bits of the count.
    guard try record(at: offset, 4) != Self.directoryMark else {
      throw .damaged("its directory has more than the \(members.count) entries that it counts")
    }
  }

  /// Returns the number of entries and the offset of the first; nil without the record at the end.
  private func end() throws(UnpackError) -> (count: Int, offset: Int)? {
    let start = max(0, file.byteCount - 22 - 0xFFFF - 20)
    let tail = try record(at: start, file.byteCount - start)
    let mark: [UInt8] = [0x50, 0x4B, 5, 6]
    guard let end = tail.indices.dropLast(21).last(where: { tail[$0...].starts(with: mark) }) else {
      return nil
    }
    guard end >= 20, tail[(end - 20)...].starts(with: [0x50, 0x4B, 6, 7]) else {
      guard tail.number(at: end + 4, 2) == 0 else { throw .unsupported("it has several parts") }
      return (tail.number(at: end + 10, 2), tail.number(at: end + 16, 4))
    }
    let large = try record(at: tail.number(at: end - 12, 8), 56, mark: [0x50, 0x4B, 6, 6])
    return (large.number(at: 32, 8), large.number(at: 48, 8))
  }

  private func member(at offset: inout Int) throws(UnpackError) -> Member {
    let header = try record(at: offset, 46, mark: Self.directoryMark)
    let name = try record(at: offset + 46, header.number(at: 28, 2))
    let extra = try record(at: offset + 46 + name.count, header.number(at: 30, 2))
    offset += 46 + name.count + extra.count + header.number(at: 32, 2)
    let isCompressed = try Self.isCompressed(
      flags: header.number(at: 8, 2),
      method: header.number(at: 10, 2)
    )
    let numbers = Self.numbers(at: [24, 20, 42], in: header, extra: extra)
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
      isCompressed: isCompressed,
      checksum: UInt32(header.number(at: 16, 4)),
      byteCount: byteCount,
      data: start..<start + packedByteCount
    )
  }

  /// Reads a file by the header before its data.
  private func localMember(at offset: inout Int) throws(UnpackError) -> Member {
    let header = try record(at: offset, 30, mark: Self.mark)
    let name = try record(at: offset + 30, header.number(at: 26, 2))
    let extra = try record(at: offset + 30 + name.count, header.number(at: 28, 2))
    let (start, flags) = (offset + 30 + name.count + extra.count, header.number(at: 6, 2))
    let sizes = Self.numbers(at: [22, 18], in: header, extra: extra)
    var member = Member(
      name: name,
      kind: name.last == 0x2F ? .directory : .file,
      isCompressed: try Self.isCompressed(flags: flags, method: header.number(at: 8, 2)),
      checksum: UInt32(header.number(at: 14, 4)),
      byteCount: sizes[0],
      data: start..<start + min(sizes[1], file.byteCount)
    )
    offset = member.data.upperBound
    // Go's writer, and so those of RKE and k3s, puts checksum and sizes after the data.
    if flags & 8 != 0 {
      let end = try descriptor(after: start) ?? file.byteCount
      guard end + 20 <= file.byteCount else {
        throw .truncated("inside \(printable(name, limit: 80))")
      }
      let isLarge = try ![Self.mark, Self.directoryMark].contains(record(at: end + 16, 4))
      let fields = try record(at: end, isLarge ? 24 : 16)
      member.checksum = UInt32(fields.number(at: 4, 4))
      member.byteCount = isLarge ? fields.number(at: 16, 8) : fields.number(at: 12, 4)
      (member.data, offset) = (start..<end, end + fields.count)
    }
    guard offset <= file.byteCount else { throw .truncated("inside \(printable(name, limit: 80))") }
    return member
  }

  /// Returns the offset of the data descriptor that gives its own distance from a start; nil for none.
  private func descriptor(after start: Int) throws(UnpackError) -> Int? {
    let pieceByteCount = 64 << 10
    for offset in stride(from: start, to: file.byteCount, by: pieceByteCount) {
      let piece = try record(at: offset, min(pieceByteCount + 11, file.byteCount - offset))
      let found = piece.indices.dropLast(11).first { at in
        piece[at] == 0x50 && piece[at...].starts(with: [0x50, 0x4B, 7, 8])
          && piece.number(at: at + 8, 4) == (offset + at - start) & 0xFFFF_FFFF
      }
      if let found { return offset + found }
    }
    return nil
  }

  private static func isCompressed(flags: Int, method: Int) throws(UnpackError) -> Bool {
    guard flags & 1 == 0 else { throw .unsupported("it is encrypted") }
    guard method == 0 || method == 8 else { throw .unsupported("it uses compression \(method)") }
    return method == 8
  }

  /// Returns numbers of a header; those that do not fit there are in the extra field.
  private static func numbers(at offsets: [Int], in header: [UInt8], extra: [UInt8]) -> [Int] {
    var large = largeNumbers(in: extra)[...]
    return offsets.map { header.number(at: $0, 4) }.map {
      $0 == 0xFFFF_FFFF ? large.popFirst() ?? $0 : $0
    }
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
