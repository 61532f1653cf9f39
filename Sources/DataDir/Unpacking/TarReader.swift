internal import ByteCoding
internal import Environment

/// Finds the files of a tar archive, which are then read where they lie.
///
/// > Source: POSIX.1-2017, `pax`, "ustar Interchange Format" and "pax Extended Header"; the manual
/// > of GNU tar, "Basic Tar Format", for long names and large numbers.
struct TarReader {
  private static let blockByteCount = 512
  /// Greatest size of an extended header, in bytes.
  private static let extensionByteCountMax = 1 << 20

  private let file: any ReadableFile
  private let limits: UnpackLimits
  private var tree = ArchiveTree()
  /// What extended headers have said of the next entry, by the keywords of pax.
  private var extended: [String: [UInt8]] = [:]

  /// Reads all headers.
  ///
  /// - Complexity: O(*n*) in the number of entries
  static func tree(of file: any ReadableFile, _ limits: UnpackLimits) throws(UnpackError)
    -> ArchiveTree
  {
    var reader = TarReader(file: file, limits: limits)
    var (offset, count) = (0, 0)
    while let next = try reader.readEntry(at: offset) {
      (offset, count) = (next, count + 1)
      // An entry has up to two headers before its own.
      try limits.check(entryCount: count / 3)
    }
    return reader.tree
  }

  /// Reads the entry at an offset, and returns the offset of the next; nil at the end.
  private mutating func readEntry(at offset: Int) throws(UnpackError) -> Int? {
    let header = try file.exactBytes(at: offset, byteCount: Self.blockByteCount, of: "a header")
    if header.allSatisfy({ $0 == 0 }) { return try end(at: offset) }
    let sum = header.indices.reduce(0) { $0 + ((148..<156).contains($1) ? 0x20 : Int(header[$1])) }
    guard Self.number(header[148..<156]) == sum, var size = Self.number(header[124..<136]) else {
      throw .damaged("the header at byte \(offset) has a wrong checksum or size")
    }
    let type = Unicode.Scalar(header[156])
    let isExtension = ["L", "K", "x", "g"].contains(type)
    if !isExtension, let given = extended["size"] {
      guard let number = Int(String(decoding: given, as: UTF8.self)), number >= 0 else {
        throw .damaged("the entry at byte \(offset) has no valid size")
      }
      size = number
    }
    if ("1"..."6").contains(type) { size = 0 }
    let start = offset + Self.blockByteCount
    guard size <= file.byteCount - start else {
      throw .truncated("inside \(printable(name(in: header), limit: 80))")
    }
    if isExtension {
      try readExtension(type, start..<start + size)
    } else {
      try add(header, type, start..<start + size)
      extended = [:]
    }
    return start + (size + Self.blockByteCount - 1) / Self.blockByteCount * Self.blockByteCount
  }

  /// Checks that only zeros follow; otherwise a header was zeroed, and files would be left out.
  private func end(at offset: Int) throws(UnpackError) -> Int? {
    for start in stride(from: offset, to: file.byteCount, by: 1 << 20) {
      let count = min(1 << 20, file.byteCount - start)
      let bytes = try file.exactBytes(at: start, byteCount: count, of: "its last blocks")
      guard bytes.rawSpan.isZero(0..<count) else {
        throw .damaged("data follows the empty header at byte \(offset)")
      }
    }
    return nil
  }

  private mutating func add(_ header: [UInt8], _ type: Unicode.Scalar, _ data: Range<Int>)
    throws(UnpackError)
  {
    let path = name(in: header)
    guard type != "S", !extended.keys.contains(where: { $0.hasPrefix("GNU.sparse.") }) else {
      throw .unsupported("it has sparse files")
    }
    func field(_ range: Range<Int>) -> Int { Self.number(header[range]) ?? 0 }
    let details = FileDetails(
      owner: UInt32(clamping: field(108..<116)),
      group: UInt32(clamping: field(116..<124)),
      permissions: UInt16(field(100..<108) & 0o777),
      modified: Int64(Int32(clamping: field(136..<148))) * 1_000_000_000
    )
    let entry: ArchiveTree.Entry
    switch type {
    case "5", "D": entry = .init(.directory, nil, details)
    case "0", "\0", "7": entry = .init(.file, FileWindow(file, data), details)
    case "1":
      let target = extended["linkpath"] ?? Self.text(header[157..<257])
      guard let linked = tree[target]?.file else {
        throw .damaged("\(printable(path, limit: 80)) is a link to a file that it does not have")
      }
      entry = .init(.file, linked, details)
    case "2", "3", "4", "6": entry = .init(.other, nil, details)
    default: throw .unsupported("it has an entry of type \(printable([header[156]]))")
    }
    try tree.add(entry, at: path, limits)
  }

  private func name(in header: [UInt8]) -> [UInt8] {
    if let path = extended["path"] { return path }
    // GNU tar, whose mark ends in a space, keeps times in the place of the prefix.
    let prefix = header[262] == 0 ? Self.text(header[345..<500]) : []
    return (prefix.isEmpty ? [] : prefix + [UInt8(ascii: "/")]) + Self.text(header[..<100])
  }

  private mutating func readExtension(_ type: Unicode.Scalar, _ data: Range<Int>)
    throws(UnpackError)
  {
    guard data.count <= Self.extensionByteCountMax else {
      throw .tooLarge("\(Self.extensionByteCountMax) bytes for a header")
    }
    var rest = try file.exactBytes(at: data.lowerBound, byteCount: data.count, of: "a header")[...]
    if type == "L" { extended["path"] = Self.text(rest) }
    if type == "K" { extended["linkpath"] = Self.text(rest) }
    // Each record is `LENGTH KEYWORD=VALUE` and a line feed.
    while type == "x", !rest.isEmpty {
      let digits = rest.prefix(10).prefix { $0 != 0x20 }
      guard let length = Int(String(decoding: digits, as: UTF8.self)), length > digits.count + 1,
        length <= rest.count,
        case let record = rest.prefix(length - 1).dropFirst(digits.count + 1),
        let equals = record.firstIndex(of: UInt8(ascii: "="))
      else { throw .damaged("the extended header at byte \(data.lowerBound) is invalid") }
      let keyword = String(decoding: record[..<equals], as: UTF8.self)
      if ["path", "linkpath", "size"].contains(keyword) {
        extended[keyword] = Array(record[(equals + 1)...])
      }
      if keyword.hasPrefix("GNU.sparse.") { extended["GNU.sparse."] = [] }
      rest = rest.dropFirst(length)
    }
  }

  private static func text(_ field: ArraySlice<UInt8>) -> [UInt8] {
    Array(field.prefix { $0 != 0 })
  }

  /// Reads an octal number, or a binary one after the byte 0x80; nil if it is neither.
  private static func number(_ field: ArraySlice<UInt8>) -> Int? {
    guard field.first != 0x80 else {
      let digits = field.dropFirst().drop { $0 == 0 }
      return digits.count < 8 ? digits.reduce(0) { $0 << 8 | Int($1) } : nil
    }
    let digits = field.drop { $0 == 0x20 }.prefix { $0 != 0 && $0 != 0x20 }
    guard digits.allSatisfy({ (0x30...0x37).contains($0) }) else { return nil }
    return digits.reduce(0) { $0 << 3 | Int($1 - 0x30) }
  }
}
