internal import ByteCoding

/// A protobuf message, described by its schema.
///
/// The same schema is used to decode a message, to encode it for both generations, and to check it
/// without allocation.
package protocol ProtoMessage: Equatable, Sendable {
  /// Creates an empty message.
  init()
  /// Fields that are not in the schema.
  var unknown: UnknownFields { get set }
  /// Name and fields, as in upstream's `.proto` file.
  static var schema: MessageSchema<Self> { get }
  /// Encodes the message without a length prefix; by default, by its schema.
  func write(to writer: inout ProtoWriter)
  /// Decodes the field whose tag was just read; by default, by the schema.
  mutating func read(_ tag: ProtoTag, _ reader: inout ProtoReader, _ bytes: borrowing RawSpan)
    throws(ProtoError)
}

extension ProtoMessage {
  /// Creates a message and sets its fields.
  package static func with(_ set: (inout Self) -> Void) -> Self {
    var message = Self()
    set(&message)
    return message
  }

  /// Decodes a message from all bytes of a span.
  ///
  /// - Complexity: O(*n*)
  package init(decoding bytes: RawSpan) throws(ProtoError) {
    self.init()
    var reader = ProtoReader(bytes)
    try merge(&reader, bytes)
  }

  /// Decodes fields into the message up to the reader's end, with protobuf's rules for merging.
  package mutating func merge(
    _ reader: inout ProtoReader,
    _ bytes: borrowing RawSpan
  ) throws(ProtoError) {
    while !reader.isAtEnd { try read(reader.tag(bytes), &reader, bytes) }
  }

  package mutating func read(
    _ tag: ProtoTag,
    _ reader: inout ProtoReader,
    _ bytes: borrowing RawSpan
  ) throws(ProtoError) {
    try readBySchema(tag, &reader, bytes)
  }

  /// Decodes a field by the schema, or keeps it as an unknown one.
  package mutating func readBySchema(
    _ tag: ProtoTag,
    _ reader: inout ProtoReader,
    _ bytes: borrowing RawSpan
  ) throws(ProtoError) {
    let schema = Self.schema
    if let index = schema.numbers.firstIndex(of: tag.number) {
      return try schema.fields[index].read(&self, tag, &reader, bytes)
    }
    try reader.skip(tag, bytes)
    unknown.append(bytes.array(tag.offset..<reader.offset))
  }

  /// Encodes the message as etcd of a generation does: known fields by number, then unknown fields.
  package func encoded(as generation: WireGeneration) -> [UInt8] {
    var writer = ProtoWriter(as: generation)
    write(to: &writer)
    return writer.bytes
  }

  package func write(to writer: inout ProtoWriter) { writeBySchema(to: &writer) }

  /// Encodes the message by its schema: known fields by number, then unknown fields.
  package func writeBySchema(to writer: inout ProtoWriter) {
    for field in Self.schema.fields { field.write(self, &writer) }
    writer.raw(unknown.bytes)
  }
}

/// Name and fields of a message.
package struct MessageSchema<Message>: Sendable {
  /// Full name, such as `raftpb.Entry`.
  package let name: String
  /// Fields in ascending order of their numbers.
  package let fields: [Field<Message>]
  /// The numbers of the fields, which are much faster to search than the generic fields.
  let numbers: [Int32]

  /// Creates a schema.
  ///
  /// - Precondition: Field numbers ascend; encoders write in this order.
  package init(_ name: String, _ fields: [Field<Message>]) {
    for (left, right) in zip(fields, fields.dropFirst()) {
      precondition(left.number < right.number, "\(name): \(left.name) before \(right.name)")
    }
    self.name = name
    self.fields = fields
    numbers = fields.map(\.number)
  }
}

extension ProtoReader {
  /// Decodes a nested message, from its length on.
  package mutating func message<Message: ProtoMessage>(_ bytes: borrowing RawSpan)
    throws(ProtoError) -> Message
  {
    var inner = try nested(bytes)
    var message = Message()
    try message.merge(&inner, bytes)
    return message
  }
}
