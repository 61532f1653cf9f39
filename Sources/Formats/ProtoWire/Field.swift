internal import ByteCoding

/// The type of a field, as far as it is needed to check and skip the encoded field.
package enum FieldShape: Sendable {
  /// A scalar of a wire type.
  case scalar(WireType)
  /// Repeated integers, packed or not.
  case integers
  /// A message.
  case message(any ProtoMessage.Type)
}

/// Description of a field for text formats such as JSON.
package struct FieldOutline: Sendable {
  /// Field number.
  package let number: Int32
  /// Name in the `.proto` file.
  package let name: String
  /// Whether the field has any number of values.
  package let isRepeated: Bool
  /// Type of the values.
  package let value: Value

  /// The type of a value.
  package enum Value: Sendable {
    /// An integer, a Boolean, a string, bytes or an enum.
    case scalar(any ProtoScalar.Type)
    /// A message.
    case message(any ProtoMessage.Type)
  }
}

/// The description of a message field: number, name, type, and how to decode and encode it.
///
/// Each constructor stands for a rule about when the field is written:
///
/// | constructor | property | written |
/// |---|---|---|
/// | ``scalar(_:_:_:)`` | `V` | unless zero (proto3) |
/// | ``always(_:_:_:)`` | `@Explicit V` | gogo: always, Google: if set (proto2) |
/// | ``optional(_:_:_:)`` | `V?` | unless nil |
/// | ``repeated(_:_:_:)`` | `[V]` | each value, unpacked |
/// | ``packed(_:_:_:)`` | `[V]` | all values packed, unless the array is empty |
/// | ``message(_:_:_:)`` | `M?` | unless nil |
/// | ``embedded(_:_:_:)`` | `@Explicit M` | as `always` |
/// | ``messages(_:_:_:)`` | `[M]` | each message |
package struct Field<Message>: Sendable {
  /// The property of the message that stores the field.
  package typealias Path<V> = any WritableKeyPath<Message, V> & Sendable
  /// Decodes a value into a message.
  typealias Read =
    @Sendable (inout Message, ProtoTag, inout ProtoReader, borrowing RawSpan) throws(ProtoError)
    -> Void
  /// Encodes the field of a message.
  typealias Write = @Sendable (Message, inout ProtoWriter) -> Void

  /// Field number.
  package let number: Int32
  /// Name in the `.proto` file.
  package let name: String
  /// Type of the encoded field.
  package let shape: FieldShape
  /// Type of a value that is not a message.
  var scalar: (any ProtoScalar.Type)?
  /// Whether the field has any number of values.
  var isRepeated = false
  let read: Read
  let write: Write
}

extension Field {
  /// Describes a proto3 scalar, which is written unless it is zero.
  package static func scalar<V: ProtoScalar>(
    _ number: Int32,
    _ name: String,
    _ path: Path<V>
  ) -> Self {
    Self(number: number, name: name, shape: .scalar(V.wireType), scalar: V.self) {
      (message, tag, reader, bytes) throws(ProtoError) in
      try tag.expect(V.wireType)
      message[keyPath: path] = try V(from: &reader, bytes)
    } write: { message, writer in
      let value = message[keyPath: path]
      if value != V.absent { writer.field(number, value) }
    }
  }

  /// Describes a proto2 scalar that gogo writes even if it is zero.
  package static func always<V: ProtoScalar>(
    _ number: Int32,
    _ name: String,
    _ path: Path<Explicit<V>>
  ) -> Self {
    Self(number: number, name: name, shape: .scalar(V.wireType), scalar: V.self) {
      (message, tag, reader, bytes) throws(ProtoError) in
      try tag.expect(V.wireType)
      message[keyPath: path].wrappedValue = try V(from: &reader, bytes)
    } write: { message, writer in
      let field = message[keyPath: path]
      if writer.writes(field) { writer.field(number, field.wrappedValue) }
    }
  }

  /// Describes a scalar that is written unless it is nil.
  package static func optional<V: ProtoScalar>(
    _ number: Int32,
    _ name: String,
    _ path: Path<V?>
  ) -> Self {
    Self(number: number, name: name, shape: .scalar(V.wireType), scalar: V.self) {
      (message, tag, reader, bytes) throws(ProtoError) in
      try tag.expect(V.wireType)
      message[keyPath: path] = try V(from: &reader, bytes)
    } write: { message, writer in
      if let value = message[keyPath: path] { writer.field(number, value) }
    }
  }

  /// Describes repeated integers that are written unpacked; decoding accepts both forms.
  package static func repeated<V: ProtoInteger>(
    _ number: Int32,
    _ name: String,
    _ path: Path<[V]>
  ) -> Self {
    integers(number, name, path) { message, writer in
      for value in message[keyPath: path] { writer.field(number, value) }
    }
  }

  /// Describes repeated integers that are written packed; decoding accepts both forms.
  package static func packed<V: ProtoInteger>(
    _ number: Int32,
    _ name: String,
    _ path: Path<[V]>
  ) -> Self {
    integers(number, name, path) { message, writer in
      let values = message[keyPath: path]
      guard !values.isEmpty else { return }
      var packed = ProtoWriter(as: writer.generation)
      for value in values { value.write(to: &packed) }
      writer.tag(number, .lengthDelimited)
      writer.lengthDelimited(packed.bytes)
    }
  }

  private static func integers<V: ProtoInteger>(
    _ number: Int32,
    _ name: String,
    _ path: Path<[V]>,
    write: @escaping Write
  ) -> Self {
    Self(
      number: number,
      name: name,
      shape: .integers,
      scalar: V.self,
      isRepeated: true,
      read: { (message, tag, reader, bytes) throws(ProtoError) in
        guard tag.wireType == .lengthDelimited else {
          try tag.expect(.varint)
          message[keyPath: path].append(try V(from: &reader, bytes))
          return
        }
        let range = try reader.lengthDelimited(bytes)
        var packed = ProtoReader(range: range, depth: reader.depth)
        while !packed.isAtEnd { message[keyPath: path].append(try V(from: &packed, bytes)) }
      },
      write: write
    )
  }

  /// Describes repeated strings or byte strings.
  package static func strings<V: ProtoScalar>(
    _ number: Int32,
    _ name: String,
    _ path: Path<[V]>
  ) -> Self {
    Self(
      number: number,
      name: name,
      shape: .scalar(V.wireType),
      scalar: V.self,
      isRepeated: true
    ) {
      (message, tag, reader, bytes) throws(ProtoError) in
      try tag.expect(V.wireType)
      message[keyPath: path].append(try V(from: &reader, bytes))
    } write: { message, writer in
      for value in message[keyPath: path] { writer.field(number, value) }
    }
  }
}

extension ProtoMessage {
  /// Descriptions of the fields for text formats, in ascending order of their numbers.
  package static var fields: [FieldOutline] {
    schema.fields.map { field in
      let value: FieldOutline.Value =
        switch (field.scalar, field.shape) {
        case (let scalar?, _): .scalar(scalar)
        case (nil, .message(let type)): .message(type)
        case (nil, _): preconditionFailure("\(schema.name).\(field.name) has no type")
        }
      return FieldOutline(
        number: field.number,
        name: field.name,
        isRepeated: field.isRepeated,
        value: value
      )
    }
  }
}

extension ProtoWriter {
  /// Whether this generation's encoder writes a proto2 field.
  func writes<V>(_ field: Explicit<V>) -> Bool {
    switch generation {
    case .gogo: true
    case .google: field.isPresent
    }
  }

  /// Writes a tag and a value.
  package mutating func field<V: ProtoScalar>(_ number: Int32, _ value: V) {
    tag(number, V.wireType)
    value.write(to: &self)
  }
}

/// An enum with one case for each message of a `oneof`.
package protocol ProtoChoice: Equatable, Sendable {
  /// The message of the current case.
  var message: any ProtoMessage { get }
}

extension Field {
  /// Describes a message in a `oneof`; setting it clears the others, a repeated one is merged.
  package static func choice<C: ProtoChoice, M: ProtoMessage>(
    _ number: Int32,
    _ name: String,
    _ path: Path<C?>,
    _ make: @escaping @Sendable (M) -> C
  ) -> Self {
    Self(number: number, name: name, shape: .message(M.self)) {
      (message, tag, reader, bytes) throws(ProtoError) in
      try tag.expect(.lengthDelimited)
      var nested = try reader.nested(bytes)
      var value = message[keyPath: path].take()?.message as? M ?? M()
      try value.merge(&nested, bytes)
      message[keyPath: path] = make(value)
    } write: { message, writer in
      if let value = message[keyPath: path]?.message as? M { writer.message(number, value) }
    }
  }

  /// Describes one of several message fields, of which usually one is set, kept in decoded order.
  package static func choices<C: ProtoChoice, M: ProtoMessage>(
    _ number: Int32,
    _ name: String,
    _ path: Path<[C]>,
    _ make: @escaping @Sendable (M) -> C
  ) -> Self {
    Self(number: number, name: name, shape: .message(M.self)) {
      (message, tag, reader, bytes) throws(ProtoError) in
      try tag.expect(.lengthDelimited)
      var nested = try reader.nested(bytes)
      let index = message[keyPath: path].firstIndex { $0.message is M }
      var value = index.map { message[keyPath: path].remove(at: $0).message } as? M ?? M()
      try value.merge(&nested, bytes)
      message[keyPath: path].insert(make(value), at: index ?? message[keyPath: path].endIndex)
    } write: { message, writer in
      for choice in message[keyPath: path] {
        if let value = choice.message as? M { writer.message(number, value) }
      }
    }
  }
}

extension Field {
  /// Describes a message that is written unless it is nil; a repeated one is merged.
  package static func message<M: ProtoMessage>(
    _ number: Int32,
    _ name: String,
    _ path: Path<M?>
  ) -> Self {
    Self(number: number, name: name, shape: .message(M.self)) {
      (message, tag, reader, bytes) throws(ProtoError) in
      try tag.expect(.lengthDelimited)
      var nested = try reader.nested(bytes)
      // Remove the message while it is merged, so that its arrays are not copied.
      var value = message[keyPath: path].take() ?? M()
      try value.merge(&nested, bytes)
      message[keyPath: path] = value
    } write: { message, writer in
      if let value = message[keyPath: path] { writer.message(number, value) }
    }
  }

  /// Describes a message that gogo writes even if it is empty.
  package static func embedded<M: ProtoMessage>(
    _ number: Int32,
    _ name: String,
    _ path: Path<Explicit<M>>
  ) -> Self {
    Self(number: number, name: name, shape: .message(M.self)) {
      (message, tag, reader, bytes) throws(ProtoError) in
      try tag.expect(.lengthDelimited)
      var nested = try reader.nested(bytes)
      try message[keyPath: path].wrappedValue.merge(&nested, bytes)
    } write: { message, writer in
      let field = message[keyPath: path]
      if writer.writes(field) { writer.message(number, field.wrappedValue) }
    }
  }

  /// Describes a repeated message.
  package static func messages<M: ProtoMessage>(
    _ number: Int32,
    _ name: String,
    _ path: Path<[M]>
  ) -> Self {
    Self(number: number, name: name, shape: .message(M.self), isRepeated: true) {
      (message, tag, reader, bytes) throws(ProtoError) in
      try tag.expect(.lengthDelimited)
      message[keyPath: path].append(try reader.message(bytes))
    } write: { message, writer in
      for value in message[keyPath: path] { writer.message(number, value) }
    }
  }
}
