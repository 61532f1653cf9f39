internal import EtcdMessages
internal import ProtoWire

// Server reflection, with which tools such as `grpcurl` need no `.proto` files.
//
// > Deviation: etcd has no such service.
//
// > Source: `grpc/reflection/v1/reflection.proto`, in grpc/grpc-proto; `v1alpha` is the same.
extension Method {
  static let reflection: [Method] = [
    .stream(
      "ServerReflectionInfo",
      of: ReflectionResponse.self,
      isBidirectional: true,
      allowsLearner: true,
      open: ReflectionStream.init
    )
  ]
}

/// Answers each request for descriptors with one response.
final class ReflectionStream: StreamHandler {
  private let call: Call
  private let files: ProtoFiles

  init(_ api: ClientAPI, _ call: Call) { (self.call, files) = (call, api.protoFiles) }

  func received(_ request: ReflectionRequest) {
    var response = ReflectionResponse.with { ($0.host, $0.request) = (request.host, request) }
    let file = request.fileName ?? request.symbol.flatMap { files.fileNames[$0] }
    if request.listsServices != nil {
      response.services = .with { $0.all = files.services.map { name in .with { $0.name = name } } }
    } else if let descriptor = file.flatMap({ files.descriptors[$0] }) {
      response.files = .with { $0.descriptors = [descriptor] }
    } else if let name = request.extendedType, files.fileNames[name] != nil {
      response.extensions = .with { $0.typeName = name }
    } else {
      response.error = .with {
        ($0.code, $0.message) = (UInt32(StatusCode.notFound.rawValue), "not found")
      }
    }
    call.send(response)
    if call.isCongested { call.pauseRequests() }
  }

  func drained() { call.resumeRequests() }
  func ended() { call.end() }
  func closed() {}
}

/// Asks for one of: a file, the file with a symbol, the extensions of a type, the services.
struct ReflectionRequest: ProtoMessage {
  var host = ""
  var fileName: String?
  var symbol: String?
  var extendedType: String?
  var listsServices: String?
  var unknown = UnknownFields()

  static let schema = MessageSchema<Self>(
    "grpc.reflection.v1.ServerReflectionRequest",
    [
      .scalar(1, "host", \.host), .optional(3, "file_by_filename", \.fileName),
      .optional(4, "file_containing_symbol", \.symbol),
      .optional(6, "all_extension_numbers_of_type", \.extendedType),
      .optional(7, "list_services", \.listsServices),
    ]
  )
}

/// The response to a ``ReflectionRequest``.
struct ReflectionResponse: ProtoMessage {
  var host = ""
  var request: ReflectionRequest?
  var files: Files?
  var extensions: Extensions?
  var services: Services?
  var error: Failure?
  var unknown = UnknownFields()

  static let schema = MessageSchema<Self>(
    "grpc.reflection.v1.ServerReflectionResponse",
    [
      .scalar(1, "valid_host", \.host), .message(2, "original_request", \.request),
      .message(4, "file_descriptor_response", \.files),
      .message(5, "all_extension_numbers_response", \.extensions),
      .message(6, "list_services_response", \.services), .message(7, "error_response", \.error),
    ]
  )

  struct Files: ProtoMessage {
    var descriptors: [[UInt8]] = []
    var unknown = UnknownFields()

    static let schema = MessageSchema<Self>(
      "grpc.reflection.v1.FileDescriptorResponse",
      [.strings(1, "file_descriptor_proto", \.descriptors)]
    )
  }

  /// The extensions of a type; no type here has any.
  struct Extensions: ProtoMessage {
    var typeName = ""
    var unknown = UnknownFields()

    static let schema = MessageSchema<Self>(
      "grpc.reflection.v1.ExtensionNumberResponse",
      [.scalar(1, "base_type_name", \.typeName)]
    )
  }

  struct Services: ProtoMessage {
    var all: [Service] = []
    var unknown = UnknownFields()

    static let schema = MessageSchema<Self>(
      "grpc.reflection.v1.ListServiceResponse",
      [.messages(1, "service", \.all)]
    )
  }

  struct Service: ProtoMessage {
    var name = ""
    var unknown = UnknownFields()

    static let schema = MessageSchema<Self>(
      "grpc.reflection.v1.ServiceResponse",
      [.scalar(1, "name", \.name)]
    )
  }

  struct Failure: ProtoMessage {
    var code: UInt32 = 0
    var message = ""
    var unknown = UnknownFields()

    static let schema = MessageSchema<Self>(
      "grpc.reflection.v1.ErrorResponse",
      [.scalar(1, "error_code", \.code), .scalar(2, "error_message", \.message)]
    )
  }
}
