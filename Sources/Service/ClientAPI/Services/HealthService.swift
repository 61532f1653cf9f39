internal import EtcdMember
internal import EtcdMessages
internal import GRPCFormat
internal import MemberRunning
internal import Networking
internal import ProtoWire

// Health checks of gRPC, for load balancers.
//
// > Source: wire.md §1; `grpc/health/v1/health.proto`, in grpc/grpc-proto.
extension Method {
  static let health: [Method] = [
    .unary("Check", allowsLearner: true) {
      (api, request: HealthCheckRequest, reply: Reply<HealthCheckResponse>) in
      if request.service.isEmpty {
        reply.send(api.grpcHealth)
      } else {
        reply.fail(RPCError(.notFound, "unknown service"))
      }
    },
    .stream("Watch", of: HealthCheckResponse.self, allowsLearner: true, open: HealthStream.init),
  ]
}

extension ClientAPI {
  /// The health of the server as a whole.
  fileprivate var grpcHealth: HealthCheckResponse {
    let isBusy = options.isUnhealthyDuringDefragmentation && runner.member.isDefragmenting
    return .with { $0.status = isBusy ? .notServing : .serving }
  }
}

/// Sends the health of a service, and again whenever it changes.
final class HealthStream: StreamHandler {
  private let api: ClientAPI
  private let call: Call
  private var last: HealthCheckResponse?

  init(_ api: ClientAPI, _ call: Call) { (self.api, self.call) = (api, call) }

  func received(_ request: HealthCheckRequest) {
    if request.service.isEmpty { return sendChanges() }
    call.send(HealthCheckResponse.with { $0.status = .serviceUnknown })
  }

  private func sendChanges() {
    let health = api.grpcHealth
    if last != health, !call.isCongested {
      last = health
      call.send(health)
    }
    guard call.isOpen, api.options.isUnhealthyDuringDefragmentation else { return }
    api.loop.after(milliseconds: 100) { [weak self] in self?.sendChanges() }
  }

  func closed() {}
}
