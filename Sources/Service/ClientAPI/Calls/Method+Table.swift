// The services and their methods.
//
// > Source: wire.md §1.
extension Method {
  /// All methods, by their gRPC paths.
  static let byPath = Dictionary(uniqueKeysWithValues: all.map { ($0.path, $0) })
  /// The methods that the JSON gateway has, by their paths there.
  static let byJSONPath = Dictionary(
    uniqueKeysWithValues: all.flatMap { method in method.jsonPaths.map { ($0, method) } }
  )
  /// Names of the services.
  static let serviceNames = Set(all.map(\.service))

  /// All methods, service by service.
  static let all: [Method] = services.enumerated().map { number, method in
    var method = method
    method.number = number
    return method
  }

  private static let services: [Method] =
    service("etcdserverpb.KV", kv)
    + service("etcdserverpb.Watch", watch)
    + service("etcdserverpb.Lease", lease)
    + service("etcdserverpb.Cluster", cluster)
    + service("etcdserverpb.Maintenance", maintenance)
    + service("etcdserverpb.Auth", auth)
    + service("v3lockpb.Lock", lock)
    + service("v3electionpb.Election", election)
    + service("grpc.health.v1.Health", health)
    + service("grpc.reflection.v1.ServerReflection", reflection)
    + service("grpc.reflection.v1alpha.ServerReflection", reflection)

  private static func service(_ name: String, _ methods: [Method]) -> [Method] {
    methods.map { method in
      var method = method
      method.service = name
      return method
    }
  }

  /// Whether requests or responses are streams.
  var isStream: Bool {
    switch kind {
    case .unary: false
    case .serverStream, .bidirectionalStream: true
    }
  }

  /// Whether there can be more than one request.
  var isBidirectional: Bool { if case .bidirectionalStream = kind { true } else { false } }
}
