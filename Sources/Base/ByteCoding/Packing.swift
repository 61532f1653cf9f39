/// Writes numbers and byte strings one after the other, without names or tags.
package struct Packer: Sendable {
  /// What was written.
  package private(set) var bytes: [UInt8] = []

  /// Begins with no bytes.
  package init() {}

  /// Appends a little-endian integer of `byteCount` bytes.
  package mutating func fixed(_ value: UInt64, byteCount: Int) {
    var rest = value
    for _ in 0..<byteCount {
      bytes.append(UInt8(truncatingIfNeeded: rest))
      rest >>= 8
    }
  }

  /// Appends a varint as protobuf does.
  package mutating func number(_ value: UInt64) {
    var rest = value
    while rest >= 0x80 {
      bytes.append(UInt8(truncatingIfNeeded: rest) | 0x80)
      rest >>= 7
    }
    bytes.append(UInt8(rest))
  }

  /// Appends a number that may be negative, as protobuf's `sint64` does.
  package mutating func signed(_ value: Int64) {
    number(UInt64(bitPattern: value &<< 1 ^ value >> 63))
  }

  /// Appends a size or an offset.
  package mutating func count(_ value: Int) { number(UInt64(value)) }

  /// Appends up to eight flags as a one-byte bit field; the first flag is bit 0.
  package mutating func flags(_ flags: Bool...) {
    bytes.append(flags.reversed().reduce(0) { $0 << 1 | ($1 ? 1 : 0) })
  }

  /// Appends bytes with a varint length prefix.
  package mutating func data(_ data: [UInt8]) {
    count(data.count)
    bytes += data
  }

  /// Appends a text or a path in the same way.
  package mutating func text(_ text: String) { data(text.systemBytes) }
}

/// Reads what a ``Packer`` has written; the bytes may be hostile.
package struct PackedBytes: Sendable {
  /// The bytes do not have what is expected.
  package struct Fault: Error, Equatable {
    /// What is wrong, and at which offset.
    package let message: String
  }

  /// The flags of one byte.
  package struct Flags: Sendable {
    fileprivate let byte: UInt8

    /// Returns a flag by its position.
    package subscript(position: UInt8) -> Bool { byte >> position & 1 == 1 }
  }

  private let bytes: [UInt8]
  private var offset: Int

  /// Begins at an offset.
  package init(_ bytes: [UInt8], at offset: Int = 0) { (self.bytes, self.offset) = (bytes, offset) }

  /// Whether all bytes were read.
  package var isAtEnd: Bool { offset >= bytes.count }

  /// Returns an error about the place that was read last.
  package func fault(_ what: String) -> Fault { Fault(message: "\(what) at offset \(offset)") }

  /// Reads a little-endian integer of up to eight bytes.
  package mutating func fixed(byteCount: Int) throws(Fault) -> UInt64 {
    guard byteCount <= bytes.count - offset else { throw fault("the bytes end") }
    var value: UInt64 = 0
    for place in 0..<byteCount { value |= UInt64(bytes[offset + place]) << (8 * place) }
    offset += byteCount
    return value
  }

  /// Reads a varint.
  package mutating func number() throws(Fault) -> UInt64 {
    var (value, shift) = (0 as UInt64, 0 as UInt64)
    while shift < 64 {
      let byte = try fixed(byteCount: 1)
      value |= (byte & 0x7f) << shift
      if byte < 0x80 { return value }
      shift += 7
    }
    throw fault("a number is too long")
  }

  /// Reads a number that may be negative.
  package mutating func signed() throws(Fault) -> Int64 {
    let value = try number()
    return Int64(value >> 1) ^ -Int64(value & 1)
  }

  /// Reads a size or an offset as a varint, and throws if it is above the limit.
  package mutating func count(atMost limit: Int) throws(Fault) -> Int {
    let value = try number()
    guard value <= limit else { throw fault("\(value) is more than \(limit)") }
    return Int(value)
  }

  /// Reads an item count, and throws if that many items cannot fit into the remaining bytes.
  package mutating func itemCount(eachAtLeast byteCount: Int = 1) throws(Fault) -> Int {
    try count(atMost: (bytes.count - offset) / byteCount)
  }

  /// Reads a byte of flags.
  package mutating func flags() throws(Fault) -> Flags {
    Flags(byte: UInt8(try fixed(byteCount: 1)))
  }

  /// Reads bytes with a varint length prefix.
  package mutating func data() throws(Fault) -> [UInt8] {
    let count = try itemCount()
    guard count <= bytes.count - offset else { throw fault("the bytes end") }
    offset += count
    return Array(bytes[offset - count..<offset])
  }

  /// Reads a text or a path.
  package mutating func text() throws(Fault) -> String { String(systemBytes: try data()) }
}
