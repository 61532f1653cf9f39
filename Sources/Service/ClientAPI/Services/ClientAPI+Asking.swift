internal import Applying
internal import EtcdMember
package import EtcdMessages
internal import GRPCFormat
internal import MemberRunning
internal import Networking
package import ProtoWire

/// A response with a header.
package protocol HeadedResponse: ProtoMessage {
  /// Header of the response.
  var header: ResponseHeader? { get set }
}

extension ClientAPI {
  /// Passes a request to the member, and its answer to the client.
  ///
  /// - Parameters:
  ///   - request: The request to the member.
  ///   - reply: The call.
  ///   - mayWait: Whether a large read waits while its connection has a backlog.
  ///   - response: Makes the response of the member's answer; nil if the answer has another kind.
  func ask<Response: ProtoMessage>(
    _ request: ClientRequest,
    _ reply: Reply<Response>,
    mayWait: Bool = true,
    _ response: @escaping (ClientAnswer) -> Response?
  ) {
    let release = release
    // Only reads are kept for a second attempt, so that the memory of a write is freed early.
    let read = mayWait && request.isRead ? request : nil
    reply.call.memberCall = runner.call(request, reply.call.context.credentials) { [self] result in
      switch result {
      case .success(let answer)
      where read != nil && reply.call.exchange.hasBacklog && answer.exceeds(16 << 10):
        // The read is repeated later, so that its answer does not wait in memory.
        reply.call.exchange.afterBacklog {
          if let read { self.ask(read, reply, mayWait: false, response) }
        }
      case .success(let answer)
      where answer.exceeds(Call.largeByteCount) && !runner.readers.isCongested:
        // Only few may wait there, because they do not count as backlog of their connection yet.
        reply.call.sendLarge([answer.expect(response)]) { reply.call.end() }
      case .success(let answer): reply.send(answer.expect(response))
      case .failure(let error): reply.fail(RPCError(error, release))
      }
    }
  }

  /// Proposes a request, and sends the client the response.
  func apply<Response: HeadedResponse>(
    _ request: InternalRaftRequest.Request,
    _ reply: Reply<Response>,
    _ response: @escaping (Applied.Response) -> Response?
  ) {
    ask(.request(request), reply) { answer in
      guard case .applied(let applied) = answer.body else { return nil }
      return response(applied)?.with(answer.header)
    }
  }
}

extension HeadedResponse {
  /// Returns the response with a header.
  func with(_ header: ResponseHeader) -> Self {
    var response = self
    response.header = header
    return response
  }

  /// Creates a response that has nothing but a header.
  init(_ header: ResponseHeader) {
    self.init()
    self.header = header
  }
}

extension ClientAnswer {
  /// Whether its keys and values take more than so many bytes.
  fileprivate func exceeds(_ byteCount: Int) -> Bool {
    var budget = ByteBudget(left: byteCount)
    return switch body {
    case .applied(.range(let range)): budget.isExceeded(by: range.kvs)
    case .applied(.deleteRange(let deleted)): budget.isExceeded(by: deleted.prevKVs)
    case .applied(.txn(let txn)): budget.isExceeded(by: txn)
    default: false
    }
  }

  /// Returns a part of the answer that is always present for this request.
  func expect<Value>(_ part: (ClientAnswer) -> Value?) -> Value {
    guard let value = part(self) else { preconditionFailure("unexpected answer: \(body)") }
    return value
  }
}

/// Tells large responses from small ones, without looking at all their pairs.
struct ByteBudget {
  /// Number of bytes left; each call subtracts from it.
  var left: Int

  mutating func isExceeded(by pair: KeyValue?) -> Bool {
    // The revisions and tags of a pair take about 32 bytes.
    if let pair { left -= 32 + pair.key.count + pair.value.count }
    return left < 0
  }

  mutating func isExceeded(by pairs: [KeyValue]) -> Bool { pairs.contains { isExceeded(by: $0) } }

  mutating func isExceeded(by response: WatchResponse) -> Bool {
    response.events.contains { isExceeded(by: $0.kv) || isExceeded(by: $0.prevKV) }
  }

  mutating func isExceeded(by txn: TxnResponse) -> Bool {
    txn.responses.contains { one in
      switch one.response {
      case .range(let range): isExceeded(by: range.kvs)
      case .deleteRange(let deleted): isExceeded(by: deleted.prevKVs)
      case .txn(let nested): isExceeded(by: nested)
      case .put, nil: false
      }
    }
  }
}
