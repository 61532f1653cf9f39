internal import Applying
internal import EtcdMessages
internal import GRPCFormat
internal import ProtoWire

// Locks, implemented with keys.
//
// > Source: wire.md §15; `server/etcdserver/api/v3lock/lock.go`, in etcd.
extension Method {
  static let lock: [Method] = [
    .unary("Lock", "/v3/lock/lock") { (_, request: LockRequest, reply: Reply<LockResponse>) in
      let client = KeyClient(call: reply.call)
      client.lease(request.lease) { lease in
        let place = PlaceInLine(request.name, lease: lease, client)
        place.take(value: []) { _, _ in
          place.wait { _ in
            // The lease may have ended meanwhile.
            client.range(.with { $0.key = place.key }) { response in
              guard !response.kvs.isEmpty else {
                return reply.fail(RPCError(.unknown, "mutex: session is expired"))
              }
              reply.send(.with { ($0.header, $0.key) = (response.header, place.key) })
            }
          }
        }
      }
    },
    .unary("Unlock", "/v3/lock/unlock") {
      (api, request: UnlockRequest, reply: Reply<UnlockResponse>) in
      api.apply(.deleteRange(.with { $0.key = request.key }), reply) {
        if case .deleteRange = $0 { UnlockResponse() } else { nil }
      }
    },
  ]
}

extension UnlockResponse: HeadedResponse {}
