internal import EtcdMessages
package import ProtoWire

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
  /// Received bytes, then the message that was last unpacked; ``next()`` returns ranges in them.
  package private(set) var bytes: [UInt8] = []
  private var offset = 0
  private var unpackedByteCount = 0
  private let byteCountMax: Int
  /// Compression of the messages, from `grpc-encoding`.
  private let encoding: String

  private let gunzip: Gunzip?

  /// Unpacks a message, which must not become larger than a number of bytes.
  package typealias Gunzip = (ArraySlice<UInt8>, _ byteCountMax: Int) throws(RPCError) -> [UInt8]

  /// Size of the length prefix.
  package static let prefixByteCount = 5

  /// Creates a reader of messages of at most `byteCountMax` bytes.
  package init(byteCountMax: Int, encoding: String? = nil, gunzip: Gunzip? = nil) {
    self.gunzip = encoding == "gzip" ? gunzip : nil
    self.byteCountMax = byteCountMax
    self.encoding = encoding ?? "identity"
  }

  /// Whether part of a message was received.
  package var isInsideMessage: Bool { offset < bytes.count - unpackedByteCount }

  /// Adds bytes that were received.
  package mutating func append(_ received: [UInt8]) {
    dropUnpacked()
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
  /// - Throws: ``RPCError`` if the message is too large, or cannot be unpacked.
  package mutating func next() throws(RPCError) -> Range<Int>? {
    dropUnpacked()
    guard bytes.count - offset >= Self.prefixByteCount else { return nil }
    var length = 0
    for byte in bytes[(offset + 1)..<(offset + 5)] { length = length << 8 | Int(byte) }
    let flag = bytes[offset]
    guard flag == 0 || flag == 1 && gunzip != nil else { throw compressed(flag) }
    guard length <= byteCountMax else {
      throw .tooLarge(byteCount: length, byteCountMax: byteCountMax)
    }
    let start = offset + Self.prefixByteCount
    guard bytes.count - start >= length else { return nil }
    offset = start + length
    guard flag == 1, let gunzip else { return start..<offset }
    let message = try gunzip(bytes[start..<offset], byteCountMax)
    bytes += message
    unpackedByteCount = message.count
    return (bytes.count - message.count)..<bytes.count
  }

  private mutating func dropUnpacked() {
    if unpackedByteCount > 0 { bytes.removeLast(exchange(&unpackedByteCount, with: 0)) }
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
  package var framed: [UInt8] { Self.frame(capacity: count) { $0.raw(self) } }

  /// Writes a message behind its length prefix, without copying it.
  fileprivate static func frame(capacity: Int, _ write: (inout ProtoWriter) -> Void) -> [UInt8] {
    var frame: [UInt8] = []
    frame.reserveCapacity(MessageReader.prefixByteCount + capacity)
    frame += repeatElement(0, count: MessageReader.prefixByteCount)
    var writer = ProtoWriter(as: .google, after: consume frame)
    write(&writer)
    frame = writer.take()
    let length = frame.count - MessageReader.prefixByteCount
    for place in 1...4 { frame[place] = UInt8(truncatingIfNeeded: length >> (32 - 8 * place)) }
    return frame
  }
}

extension ProtoMessage {
  /// The encoded message with its length prefix.
  package var framed: [UInt8] { .frame(capacity: 400, write) }
}
