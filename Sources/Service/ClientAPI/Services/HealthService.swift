internal import EtcdMessages
internal import GRPCFormat
internal import ProtoWire

// Health checks of gRPC, for load balancers.
//
// > Source: wire.md §1; `grpc/health/v1/health.proto`, in grpc/grpc-proto.
extension Method {
  static let health: [Method] = [
    .unary("Check", allowsLearner: true) {
      (_, request: HealthCheckRequest, reply: Reply<HealthCheckResponse>) in
      if request.service.isEmpty {
        reply.send(.with { $0.status = .serving })
      } else {
        reply.fail(RPCError(.notFound, "unknown service"))
      }
    },
    .stream("Watch", of: HealthCheckResponse.self, allowsLearner: true, open: HealthStream.init),
  ]
}

/// Sends the health of a service once; it does not change while the server runs.
final class HealthStream: StreamHandler {
  private let call: Call

  init(_ api: ClientAPI, _ call: Call) { self.call = call }

  func received(_ request: HealthCheckRequest) {
    call.send(
      HealthCheckResponse.with { $0.status = request.service.isEmpty ? .serving : .serviceUnknown }
    )
  }

  func closed() {}
}
