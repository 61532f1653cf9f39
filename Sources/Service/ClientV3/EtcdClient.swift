internal import ClientEngine
internal import EtcdMessages

/// A client of an etcd cluster, which any number of tasks can share.
///
/// Requests go to the endpoints in turn, and avoid one that has just failed. Reads are repeated
/// while servers are unavailable. A write is repeated only if no server can have carried it out;
/// otherwise its error ``EtcdError/isUncertain``.
///
/// All methods throw ``EtcdError``, or `CancellationError` if their task is canceled.
///
/// > Source: features.md §23.
public struct EtcdClient: Sendable {
  let thread: ClientThread

  /// Connects to servers with the default configuration.
  public init(endpoints: [String]) async throws {
    try await self.init(ClientConfiguration(endpoints: endpoints))
  }

  /// Connects to a cluster, and authenticates if the configuration has a user.
  public init(_ configuration: ClientConfiguration) async throws {
    guard !configuration.endpoints.isEmpty else {
      throw EtcdError(.invalidArgument, "no endpoints are given")
    }
    guard configuration.responseByteCountMax >= configuration.requestByteCountMax else {
      throw EtcdError(.invalidArgument, "the limit for responses is below that for requests")
    }
    thread = try await ClientThread(configuration)
    if let timeout = configuration.dialTimeout {
      _ = try await call(MemberListRequest(), CallOptions(.milliseconds(timeout.milliseconds)))
    }
    if configuration.rejectsOldCluster {
      let version = try await status().version
      if version.split(separator: ".").compactMap({ Int($0) }).lexicographicallyPrecedes([3, 4]) {
        throw EtcdError(.failedPrecondition, "etcd \(version) is older than 3.4")
      }
    }
  }

  /// Ends all requests and watches, and closes the connections.
  ///
  /// Closures that still hold a lock or a lease are canceled, and it expires after its TTL. A client
  /// also closes when neither it nor anything that it returned is in use any more.
  public func close() async { await thread.close() }

  /// Replaces the endpoints by the client URLs of the voting members, and returns them.
  @discardableResult
  public func syncEndpoints() async throws -> [String] {
    try await Feed(on: thread) { core, sink in core.syncEndpoints(sink.pass) }.value()
  }

  @discardableResult
  func call<Request: RPCRequest>(
    _ request: Request,
    _ options: CallOptions = CallOptions()
  ) async throws -> Request.Response {
    try Task.checkCancellation()
    return try await Feed(on: thread) { $0.call(request, options, $1.pass) }.value()
  }
}
