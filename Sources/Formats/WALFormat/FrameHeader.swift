internal import ByteCoding

/// The header of a frame: the eight bytes before every record, little-endian.
///
///      0                                                   7       8
///     ┌───────────────────────────────────────────────────┬───────┐
///     │ recordByteCount                               u56 │ flags │
///     └───────────────────────────────────────────────────┴───────┘
///      bytes of the record, without padding                0, or 0x80
///                                                          and padding
///
/// Padding makes the length of each frame a multiple of eight bytes, so that no header crosses a
/// sector boundary. A header of zero means that there are no more records, because preallocated
/// space reads as zeros. Servers up to 2.3 wrote no padding, and always 0 as flags.
///
/// > Source: formats.md §2.3; `server/storage/wal/decoder.go`, `decodeFrameSize`, in etcd@c34dc7e.
package struct FrameHeader: Equatable, Sendable {
  /// Length of the record that follows; any value up to 2^56 - 1 in a damaged file.
  package var recordByteCount: UInt64
  /// Top byte: 0, or 0x80 with the number of padding bytes in the low three bits.
  package var flags: UInt8

  /// Encoded size in bytes.
  package static let byteCount = 8
  /// Length of the shortest frame with an entry or a hard state, with header and padding.
  package static let frameByteCountMin = 24
  /// Byte offset of each field, in file order; tests compare the decoder with it.
  package static let layout: [(field: String, offset: Int)] = [
    ("recordByteCount", 0), ("flags", 7),
  ]

  /// Creates the header that a server writes before a record.
  package init(recordByteCount: Int) {
    self.recordByteCount = UInt64(recordByteCount)
    let padding = Self.padding(after: self.recordByteCount)
    flags = padding == 0 ? 0 : 0x80 | padding
  }

  /// Decodes a header from the little-endian word at the start of a frame.
  package init(word: UInt64) {
    recordByteCount = word & 0x00ff_ffff_ffff_ffff
    flags = UInt8(truncatingIfNeeded: word >> 56)
  }

  /// The encoded header; stored in little-endian byte order.
  package var word: UInt64 { recordByteCount | UInt64(flags) << 56 }

  /// Length of the padding after the record, according to the flags.
  package var paddingByteCount: Int { flags & 0x80 == 0 ? 0 : Int(flags & 7) }

  /// Whether the flags are those that servers since 3.0 write for this record length.
  package var isCanonical: Bool { flags == canonicalFlags }

  /// Whether padding is needed but missing, as in frames of servers up to 2.3.
  package var isUnpadded: Bool { flags == 0 && recordByteCount % 8 != 0 }

  /// The flags that servers since 3.0 write for this record length.
  package var canonicalFlags: UInt8 {
    let padding = Self.padding(after: recordByteCount)
    return padding == 0 ? 0 : 0x80 | padding
  }

  private static func padding(after byteCount: UInt64) -> UInt8 {
    UInt8((8 - byteCount % 8) % 8)
  }
}
