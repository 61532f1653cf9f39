internal import EtcdMessages

/// Cuts the body of a gRPC call into messages.
///
///      0            1                       5
///     ┌────────────┬───────────────────────┬──────────────────┐
///     │ compressed │ length            u32 │ message …        │
///     └────────────┴───────────────────────┴──────────────────┘
///      0 or 1       of the message, big-endian
///
/// > Source: `doc/PROTOCOL-HTTP2.md`, "Length-Prefixed-Message", in grpc/grpc.
package struct MessageReader {
  /// Received bytes; ``next()`` returns ranges in them.
  package private(set) var bytes: [UInt8] = []
  private var offset = 0
  private let byteCountMax: Int
  /// Compression of the messages, from `grpc-encoding`.
  private let encoding: String

  /// Size of the length prefix.
  package static let prefixByteCount = 5

  /// Creates a reader of messages of at most `byteCountMax` bytes.
  package init(byteCountMax: Int, encoding: String? = nil) {
    self.byteCountMax = byteCountMax
    self.encoding = encoding ?? "identity"
  }

  /// Whether part of a message was received.
  package var isInsideMessage: Bool { offset < bytes.count }

  /// Adds bytes that were received.
  package mutating func append(_ received: [UInt8]) {
    if offset == bytes.count {
      (bytes, offset) = (received, 0)
    } else {
      if offset > 0 { bytes.removeFirst(offset) }
      offset = 0
      bytes.append(contentsOf: received)
    }
  }

  /// Returns the range of the next message in ``bytes``; nil until it is complete.
  ///
  /// - Throws: ``RPCError`` if the message is too large or compressed.
  package mutating func next() throws(RPCError) -> Range<Int>? {
    guard bytes.count - offset >= Self.prefixByteCount else { return nil }
    var length = 0
    for byte in bytes[(offset + 1)..<(offset + 5)] { length = length << 8 | Int(byte) }
    guard bytes[offset] == 0 else { throw compressed(bytes[offset]) }
    guard length <= byteCountMax else {
      throw .tooLarge(byteCount: length, byteCountMax: byteCountMax)
    }
    let start = offset + Self.prefixByteCount
    guard bytes.count - start >= length else { return nil }
    offset = start + length
    return start..<offset
  }

  private func compressed(_ flag: UInt8) -> RPCError {
    guard flag == 1 else {
      return RPCError(.internal, "grpc: received unexpected payload format \(flag)")
    }
    if encoding == "identity" {
      return RPCError(.internal, "grpc: compressed flag set with identity or empty encoding")
    }
    return RPCError(
      .unimplemented,
      "grpc: Decompressor is not installed for grpc-encoding \"\(encoding)\""
    )
  }
}

extension [UInt8] {
  /// The message with its length prefix, as ``MessageReader`` reads it.
  package var framed: [UInt8] {
    var frame: [UInt8] = []
    frame.reserveCapacity(MessageReader.prefixByteCount + count)
    frame.append(0)
    for shift in stride(from: 24, through: 0, by: -8) {
      frame.append(UInt8(truncatingIfNeeded: count >> shift))
    }
    frame.append(contentsOf: self)
    return frame
  }
}
