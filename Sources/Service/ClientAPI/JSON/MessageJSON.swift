internal import ByteCoding
internal import ProtoWire

/// Converts messages to JSON and back, by their schemas.
///
/// | protobuf | JSON |
/// |---|---|
/// | field names | as in the `.proto` file |
/// | bytes | standard base64 |
/// | 64-bit integers | strings; input may also be numbers |
/// | enums | names; input may also be numbers |
/// | default values | left out |
///
/// Messages are converted from and to their encoded form, so that none needs code of its own.
///
/// > Source: wire.md §13, gRPC gateway; protobuf.dev, "ProtoJSON Format".
struct MessageJSON: Sendable {
  /// A field of a message.
  struct Field: Sendable {
    var number: Int32
    var name: String
    /// The other name that input may have, such as `rangeEnd` for `range_end`.
    var camelName: String
    var isRepeated: Bool
    var value: Value
  }

  /// The type of a value.
  enum Value: Sendable {
    case string
    case bytes
    case bool
    /// An integer that is written as a string, because it may have more digits than a double.
    case int64(isSigned: Bool)
    case uint32
    case enumeration(names: [String])
    /// A message, by its position in ``MessageJSON/messages``.
    case message(Int)
  }

  /// Fields of each message, by ascending numbers.
  private(set) var messages: [[Field]] = []
  private var positions: [ObjectIdentifier: Int] = [:]

  /// The requests and responses of all methods.
  static let ofMethods = MessageJSON(Method.all.flatMap { [$0.request, $0.response] })

  /// Collects the fields of some messages and of all messages in them.
  init(_ roots: [any ProtoMessage.Type]) {
    var types: [any ProtoMessage.Type] = []
    func position(_ type: any ProtoMessage.Type) -> Int {
      if let known = positions[ObjectIdentifier(type)] { return known }
      positions[ObjectIdentifier(type)] = types.count
      types.append(type)
      return types.count - 1
    }
    for root in roots { _ = position(root) }
    while messages.count < types.count {
      let fields = types[messages.count].fields.map { field in
        let value: Value =
          switch field.value {
          case .message(let type): .message(position(type))
          case .scalar(let type): Value(type)
          }
        return Field(
          number: field.number,
          name: field.name,
          camelName: Self.camelCase(field.name),
          isRepeated: field.isRepeated,
          value: value
        )
      }
      messages.append(fields)
    }
  }

  /// Returns the position of a message.
  ///
  /// - Precondition: It is one of those given to the initializer, or lies in one.
  func position(of type: any ProtoMessage.Type) -> Int {
    guard let position = positions[ObjectIdentifier(type)] else {
      preconditionFailure("\(type) is not described")
    }
    return position
  }

  static func camelCase(_ name: String) -> String {
    let words = name.split(separator: "_")
    return words.dropFirst().reduce(into: String(words.first ?? "")) { name, word in
      name += word.prefix(1).uppercased() + word.dropFirst()
    }
  }
}

extension MessageJSON.Value {
  fileprivate init(_ type: any ProtoScalar.Type) {
    if type == String.self {
      self = .string
    } else if type == [UInt8].self {
      self = .bytes
    } else if type == Bool.self {
      self = .bool
    } else if type == UInt32.self {
      self = .uint32
    } else if let type = type as? any ProtoEnum.Type {
      self = .enumeration(names: type.names)
    } else {
      self = .int64(isSigned: type == Int64.self)
    }
  }
}
