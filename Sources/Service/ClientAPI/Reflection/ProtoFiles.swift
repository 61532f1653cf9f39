internal import EtcdMessages
internal import ProtoWire

/// Descriptors of services and messages, generated from the schemas: one file for each package.
///
/// > Source: `google/protobuf/descriptor.proto`, which has the field numbers that are used here.
struct ProtoFiles {
  /// Full names of the services.
  let services: [String]
  /// Each encoded `FileDescriptorProto`, by the name of its file.
  private(set) var descriptors: [String: [UInt8]] = [:]
  /// The file of each service, method, message, field and enum, by its full name.
  private(set) var fileNames: [String: String] = [:]
  private var messages: [String: [FieldOutline]] = [:]
  /// Names of the values of each enum.
  private var enums: [String: [String]] = [:]

  /// Describes some methods, and all types that they use.
  init(_ methods: [Method]) {
    services = Set(methods.map(\.service)).sorted()
    var types = methods.flatMap { [$0.request, $0.response] }
    while let type = types.popLast() {
      guard messages.updateValue(type.fields, forKey: type.fullName) == nil else { continue }
      for field in type.fields {
        switch field.value {
        case .message(let inner): types.append(inner)
        case .scalar(let inner as any ProtoEnum.Type): enums[inner.fullName] = inner.names
        case .scalar: break
        }
      }
    }
    var symbols = services + Array(messages.keys) + Array(enums.keys)
    symbols += methods.map { "\($0.service).\($0.name)" }
    symbols += messages.flatMap { name, fields in fields.map { "\(name).\($0.name)" } }
    for symbol in symbols { fileNames[symbol] = symbol.packageName + ".proto" }
    for name in Set(symbols.map(\.packageName)) {
      descriptors[name + ".proto"] = file(name, methods.filter { $0.service.scope == name })
    }
  }

  private func file(_ packageName: String, _ methods: [Method]) -> [UInt8] {
    let own = messages.filter { $0.key.scope == packageName }.sorted { $0.key < $1.key }
    let used =
      own.flatMap(\.value).compactMap(\.type.name)
      + methods.flatMap { [$0.request.fullName, $0.response.fullName] }
    var file = ProtoWriter(as: .google)
    file.scalar(1, packageName + ".proto")
    file.scalar(2, packageName)
    for other in Set(used.map(\.packageName)).sorted() where other != packageName {
      file.scalar(3, other + ".proto")
    }
    for (name, fields) in own {
      file.descriptor(4, name) { writeMessage(name, fields, to: &$0) }
    }
    writeEnums(in: packageName, as: 5, to: &file)
    for name in services where name.scope == packageName {
      file.descriptor(6, name) { service in
        for method in methods where method.service == name {
          service.descriptor(2, method.name) {
            $0.scalar(2, "." + method.request.fullName)
            $0.scalar(3, "." + method.response.fullName)
            $0.scalar(5, method.isBidirectional)
            $0.scalar(6, method.isStream)
          }
        }
      }
    }
    file.scalar(12, "proto3")
    return file.bytes
  }

  private func writeMessage(_ name: String, _ fields: [FieldOutline], to message: inout ProtoWriter)
  {
    let oneof = Self.oneofs[name]
    for field in fields {
      message.descriptor(2, field.name) {
        $0.integer(3, Int(field.number))
        $0.integer(4, field.isRepeated ? 3 : 1)
        $0.integer(5, field.type.number)
        if let name = field.type.name { $0.scalar(6, "." + name) }
        if oneof?.fields.contains(field.number) == true { $0.integer(9, 0) }
        $0.scalar(10, MessageJSON.camelCase(field.name))
      }
    }
    writeEnums(in: name, as: 4, to: &message)
    if let oneof { message.descriptor(8, oneof.name) { _ in } }
  }

  private func writeEnums(in scope: String, as number: Int32, to parent: inout ProtoWriter) {
    for (name, values) in enums.sorted(by: { $0.key < $1.key }) where name.scope == scope {
      parent.descriptor(number, name) { type in
        for (number, value) in values.enumerated() {
          type.descriptor(2, value) { $0.integer(2, number) }
        }
      }
    }
  }

  /// The messages with a `oneof`, whose name the schemas do not have.
  private static let oneofs: [String: (name: String, fields: ClosedRange<Int32>)] = [
    Compare.fullName: ("target_union", 4...8), RequestOp.fullName: ("request", 1...4),
    ResponseOp.fullName: ("response", 1...4), WatchRequest.fullName: ("request_union", 1...3),
    ReflectionRequest.fullName: ("message_request", 3...7),
    ReflectionResponse.fullName: ("message_response", 4...7),
  ]
}

extension ProtoMessage {
  fileprivate static var fullName: String { schema.name }
}

extension ProtoEnum {
  fileprivate static var fullName: String {
    switch self {
    case is AlarmAction.Type: "etcdserverpb.AlarmRequest.AlarmAction"
    case is AlarmType.Type: "etcdserverpb.AlarmType"
    case is AuthPermissionType.Type: "authpb.Permission.Type"
    case is CompareResult.Type: "etcdserverpb.Compare.CompareResult"
    case is CompareTarget.Type: "etcdserverpb.Compare.CompareTarget"
    case is DowngradeAction.Type: "etcdserverpb.DowngradeRequest.DowngradeAction"
    case is EventType.Type: "mvccpb.Event.EventType"
    case is ServingStatus.Type: "grpc.health.v1.HealthCheckResponse.ServingStatus"
    case is SortOrder.Type: "etcdserverpb.RangeRequest.SortOrder"
    case is SortTarget.Type: "etcdserverpb.RangeRequest.SortTarget"
    case is WatchFilterType.Type: "etcdserverpb.WatchCreateRequest.FilterType"
    default: preconditionFailure("the full name of \(self) is not known")
    }
  }
}

extension FieldOutline {
  /// The `FieldDescriptorProto.Type`, and the full name of a message or an enum.
  fileprivate var type: (number: Int, name: String?) {
    switch value {
    case .message(let type): (11, type.fullName)
    case .scalar(let type as any ProtoEnum.Type): (14, type.fullName)
    case .scalar(is Int64.Type): (3, nil)
    case .scalar(is UInt64.Type): (4, nil)
    case .scalar(is Bool.Type): (8, nil)
    case .scalar(is String.Type): (9, nil)
    case .scalar(is UInt32.Type): (13, nil)
    case .scalar: (12, nil)
    }
  }
}

extension ProtoWriter {
  /// Writes a nested descriptor; field 1 of each kind is the last part of its name.
  fileprivate mutating func descriptor(
    _ number: Int32,
    _ name: String,
    _ fields: (inout Self) -> Void
  ) {
    var nested = Self(as: generation)
    nested.scalar(1, String(name.split(separator: ".").last ?? ""))
    fields(&nested)
    scalar(number, nested.bytes)
  }

  /// Writes an integer even if it is zero.
  fileprivate mutating func integer(_ number: Int32, _ value: Int) {
    tag(number, .varint)
    varint(UInt64(value))
  }
}

extension String {
  /// A full name without its last part.
  fileprivate var scope: String { split(separator: ".").dropLast().joined(separator: ".") }

  /// The package of a full name: the parts before the first type or service.
  fileprivate var packageName: String {
    split(separator: ".").prefix { $0.first?.isLowercase == true }.joined(separator: ".")
  }
}
