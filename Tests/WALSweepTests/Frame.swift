/// A record in an undamaged segment, found without the product's decoder.
struct Frame {
  let path: String
  /// Its bytes, with header and padding.
  let range: Range<Int>
  let isEntry: Bool
  /// The key that it puts; nil for any other record.
  let key: String?

  /// Returns the frames in the segments of a member, in order.
  static func all(of member: String, in files: Files) -> [Frame] {
    files.segments(of: member).flatMap { path in
      var (frames, offset, bytes) = ([Frame](), 0, files[path] ?? [])
      while offset + 8 <= bytes.count, bytes[offset..<offset + 8].contains(where: { $0 != 0 }) {
        let length = (0..<4).reduce(0) { $0 | Int(bytes[offset + $1]) << (8 * $1) }
        let range = offset..<offset + 8 + (length + 7) / 8 * 8
        let key = bytes[range].firstRange(of: Array("/k/".utf8)).map {
          String(decoding: bytes[$0.lowerBound...].prefix(6), as: UTF8.self)
        }
        frames.append(Frame(path: path, range: range, isEntry: bytes[offset + 9] == 2, key: key))
        offset = range.upperBound
      }
      return frames
    }
  }
}

/// The contents of files, by paths such as `m1/member/snap/db`.
typealias Files = [String: [UInt8]]

extension Files {
  func segments(of member: String) -> [String] {
    keys.filter { $0.hasPrefix(member + "/") && $0.hasSuffix(".wal") }.sorted()
  }

  /// Returns the files with the databases of another moment.
  func withDatabases(of other: Files) -> Files {
    merging(other.filter { $0.key.hasSuffix("/db") }) { $1 }
  }
}
