internal import ByteCoding

/// An encoder for protobuf messages.
package struct ProtoWriter: Sendable {
  /// The bytes written so far.
  package private(set) var bytes: [UInt8] = []
  /// The encoder whose output is reproduced.
  package let generation: WireGeneration

  /// Creates an empty writer.
  package init(as generation: WireGeneration) {
    self.generation = generation
    // An array that grows from nothing is allocated three times before it has this size.
    bytes.reserveCapacity(56)
  }

  /// Creates a writer that appends to some bytes, and uses the room that they have.
  package init(as generation: WireGeneration, after bytes: consuming [UInt8]) {
    (self.generation, self.bytes) = (generation, bytes)
  }

  /// Removes and returns the bytes.
  package mutating func take() -> [UInt8] { exchange(&bytes, with: []) }

  /// Writes a varint.
  package mutating func varint(_ value: UInt64) { bytes.appendVarint(value) }

  /// Writes a tag.
  package mutating func tag(_ number: Int32, _ wireType: WireType) {
    varint(UInt64(number) << 3 | UInt64(wireType.rawValue))
  }

  /// Writes the number of the bytes, followed by the bytes.
  package mutating func lengthDelimited(_ value: [UInt8]) {
    varint(UInt64(value.count))
    bytes.append(contentsOf: value)
  }

  /// Writes bytes without a length.
  package mutating func raw(_ value: [UInt8]) {
    if !value.isEmpty { bytes.append(contentsOf: value) }
  }

  /// Writes a nested message: tag, length, fields.
  package mutating func message(_ number: Int32, _ message: some ProtoMessage) {
    tag(number, .lengthDelimited)
    let start = bytes.count
    // Most messages are shorter than 128 bytes, so that their length takes one byte.
    bytes.append(0)
    message.write(to: &self)
    let length = UInt64(bytes.count - start - 1)
    let lengthByteCount = varintByteCount(length)
    if lengthByteCount > 1 {
      bytes.insert(contentsOf: repeatElement(0, count: lengthByteCount - 1), at: start)
    }
    for index in 0..<lengthByteCount {
      let more: UInt8 = index + 1 < lengthByteCount ? 0x80 : 0
      bytes[start + index] = UInt8(truncatingIfNeeded: length >> (7 * index)) & 0x7f | more
    }
  }
}

// Proto3 fields, for messages with their own encoding functions.
extension ProtoWriter {
  /// Writes an integer unless it is zero.
  package mutating func scalar(_ number: Int32, _ value: UInt64) {
    guard value != 0 else { return }
    tag(number, .varint)
    varint(value)
  }

  /// Writes an integer unless it is zero.
  package mutating func scalar(_ number: Int32, _ value: Int64) {
    scalar(number, UInt64(bitPattern: value))
  }

  /// Writes a Boolean unless it is false.
  package mutating func scalar(_ number: Int32, _ value: Bool) { scalar(number, value.varint) }

  /// Writes bytes unless there are none.
  package mutating func scalar(_ number: Int32, _ value: [UInt8]) {
    guard !value.isEmpty else { return }
    tag(number, .lengthDelimited)
    lengthDelimited(value)
  }

  /// Writes a text unless it is empty.
  package mutating func scalar(_ number: Int32, _ value: String) {
    if !value.isEmpty { scalar(number, Array(value.utf8)) }
  }
}

/// The encoded fields of a message that are not in its schema.
///
/// They are written after the known fields, so that no data of a later version is lost.
package struct UnknownFields: Equatable, Sendable {
  /// Tags and values, in the order in which they were decoded.
  package private(set) var bytes: [UInt8] = []

  /// Creates an empty set.
  package init() {}

  /// Whether there are no unknown fields.
  package var isEmpty: Bool { bytes.isEmpty }

  /// Adds an encoded field.
  package mutating func append(_ field: [UInt8]) { bytes.append(contentsOf: field) }
}

extension Array where Element == UInt8 {
  /// Appends a number as a varint.
  @inlinable
  package mutating func appendVarint(_ value: UInt64) {
    var rest = value
    while rest >= 0x80 {
      append(UInt8(truncatingIfNeeded: rest) | 0x80)
      rest >>= 7
    }
    append(UInt8(truncatingIfNeeded: rest))
  }
}

/// Returns the length of a number in bytes when it is encoded as a varint.
@inlinable
package func varintByteCount(_ value: UInt64) -> Int {
  (70 &- (value | 1).leadingZeroBitCount) / 7
}
