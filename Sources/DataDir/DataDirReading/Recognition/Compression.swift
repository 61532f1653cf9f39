/// A format of compressed files that is read; each has the name of its program.
///
/// A file of each format may be several streams, one after the other.
///
/// > Source: RFC 1952, section 2.2; RFC 8878, section 3.1; "The .xz File Format", section 2.
package enum Compression: String, CaseIterable, Sendable {
  /// DEFLATE with a header and a CRC-32.
  case gzip
  /// Zstandard.
  case zstd
  /// LZMA2 in the container of xz.
  case xz

  /// The bytes with which a stream may begin.
  var marks: [[UInt8]] {
    switch self {
    case .gzip: [[0x1F, 0x8B, 8]]
    // The second one is a skippable frame, with which `pzstd` begins.
    case .zstd: [[0x28, 0xB5, 0x2F, 0xFD], [0x50, 0x2A, 0x4D, 0x18]]
    case .xz: [[0xFD, 0x37, 0x7A, 0x58, 0x5A, 0]]
    }
  }

  /// Recognizes a file by its first bytes; nil if it has none of these formats.
  package init?(head: [UInt8]) {
    guard let found = Self.allCases.first(where: { $0.marks.contains { head.starts(with: $0) } })
    else { return nil }
    self = found
  }

  /// Whether a byte after the end of a stream can begin another one.
  package func mayBegin(with byte: UInt8) -> Bool {
    marks.contains { $0[0] == byte } || self == .zstd && byte & 0xF0 == 0x50
  }
}
