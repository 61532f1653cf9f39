internal import ByteCoding
internal import EtcdMessages
internal import GRPCFormat
package import ProtoWire

/// A client of etcd without threads, sockets or a clock of its own.
///
///     call, watch, keepAlive, claim ─▶ Attempt ─▶ Login (token) ─▶ Balancer ─▶ ClientNetwork
///
/// It makes all decisions: which endpoint gets a call, what is repeated, where a watch resumes. The
/// same events on its ``ClientNetwork`` give the same calls. Results arrive in closures, never
/// before the method that took the closure has returned.
///
/// > Source: features.md §23.
package final class ClientCore {
  /// Connections and time.
  package let network: any ClientNetwork
  /// The settings.
  package let options: ClientOptions
  /// Called when the member list has changed the endpoints.
  package var onEndpoints: (([String]) -> Void)?

  let balancer: Balancer
  let login = Login()
  private var sync: (any Cancellable)?

  /// Creates a client, and begins to connect to each endpoint.
  package init(
    _ endpoints: [String],
    on network: any ClientNetwork,
    _ options: ClientOptions = ClientOptions()
  ) {
    (self.network, self.options) = (network, options)
    balancer = Balancer(network)
    balancer.setEndpoints(endpoints)
    planSync()
  }

  /// The servers that get the calls.
  package var endpoints: [String] {
    get { balancer.endpoints.map(\.name) }
    set { balancer.setEndpoints(newValue) }
  }

  /// Closes the connections after their open calls; watches and renewals must be canceled too.
  package func close() {
    sync.take()?.cancel()
    login.cancel()
    endpoints = []
  }

  /// Makes a call with one request and one response, within the client's namespace.
  @discardableResult
  package func call<Request: RPCRequest>(
    _ request: Request,
    _ callOptions: CallOptions = CallOptions(),
    _ done: @escaping (Result<Request.Response, CallFailure>) -> Void
  ) -> any Cancellable {
    let namespace = options.namespace
    let message = namespace.entering(request).encoded(as: .google)
    return call(request.method, message, callOptions) { result in
      do throws(CallFailure) {
        done(.success(namespace.leaving(try Request.Response(response: result.get()))))
      } catch {
        done(.failure(error))
      }
    }
  }

  /// Makes a call with one encoded request and one encoded response.
  @discardableResult
  package func call(
    _ method: RPCMethod,
    _ message: [UInt8],
    _ callOptions: CallOptions = CallOptions(),
    _ done: @escaping (Result<[UInt8], CallFailure>) -> Void
  ) -> any Cancellable {
    UnaryCall(self, method, message, callOptions, done)
  }

  /// Opens a stream of encoded messages as soon as there is a connection; it is not repeated.
  package func open(
    _ path: String,
    _ callOptions: CallOptions = .unlimited,
    _ receive: @escaping (Attempt.Outcome) -> Void
  ) -> Attempt {
    Attempt(self, path, callOptions, deadline: deadline(of: callOptions), receive)
  }

  func deadline(of callOptions: CallOptions) -> Int64? {
    switch callOptions.timeLimit {
    case .standard: network.now + options.timeoutMilliseconds
    case .milliseconds(let limit): network.now + limit
    case .unlimited: nil
    }
  }

  /// Replaces the endpoints by the client URLs of the members that vote and have started.
  ///
  /// > Source: features.md CL-3.
  package func syncEndpoints(
    _ done: @escaping (Result<[String], CallFailure>) -> Void
  ) -> any Cancellable {
    call(MemberListRequest.with { $0.linearizable = true }) { [self] result in
      if case .success(let list) = result {
        let urls = list.members.filter { !$0.isLearner }.flatMap(\.clientURLs)
        if !urls.isEmpty, Set(urls) != Set(endpoints) {
          endpoints = urls
          onEndpoints?(urls)
        }
      }
      done(result.map { _ in endpoints })
    }
  }

  private func planSync() {
    guard let interval = options.syncMilliseconds else { return }
    sync = network.after(milliseconds: interval) { [self] in
      sync = syncEndpoints { _ in self.planSync() }
    }
  }
}

extension ProtoMessage {
  /// Decodes a response.
  ///
  /// - Throws: ``CallFailure`` with the code `Internal`.
  package init(response bytes: [UInt8]) throws(CallFailure) {
    do { try self.init(decoding: bytes.rawSpan) } catch {
      throw CallFailure(RPCError(.internal, "cannot decode the response: \(error)"))
    }
  }
}
