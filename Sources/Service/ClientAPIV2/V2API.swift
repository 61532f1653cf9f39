internal import Applying
internal import EtcdMember
internal import EtcdMessages
internal import LeaseCore
package import MemberRunning
package import Monitoring
package import Networking
internal import SnapFormat
internal import StoreV2

/// The v2 HTTP API of a member: keys, members, statistics, users and roles.
///
/// Everything but hashing passwords runs on the thread of the event loop.
///
/// > Source: wire.md §14; features.md V2-1; `server/etcdserver/api/v2http`, in etcd 3.5.
package final class V2API {
  let loop: EventLoop
  let runner: MemberRunner
  let traffic: PeerTraffic
  let passwords: PasswordQueue
  /// Whether the common name of a client's certificate is its user name.
  let usesCertificateNames: Bool
  /// When the member started.
  let start: Instant
  /// The current leader, and since when this member knows it.
  private(set) var leader: (id: UInt64, since: Instant)
  /// The clients that wait for events.
  var watches: [V2WatcherID: V2Watch] = [:]
  var counts = KeyRequestCounts()
  /// Whether the nodes that hold users and roles are known to exist.
  var hasAuthNodes = false

  /// Creates the API.
  ///
  /// - Precondition: The member emulates a release up to 3.5.
  package init(
    on loop: EventLoop,
    _ runner: MemberRunner,
    _ traffic: PeerTraffic,
    usesCertificateNames: Bool = false
  ) {
    (self.loop, self.runner, self.traffic) = (loop, runner, traffic)
    self.usesCertificateNames = usesCertificateNames
    passwords = PasswordQueue(loop, runner.member.options.hasher)
    start = runner.member.now
    leader = (runner.member.leader, start)
    runner.onProgress = { [weak self] in self?.followMember() }
  }

  var member: Member { runner.member }

  private func followMember() {
    if leader.id != member.leader { leader = (member.leader, member.now) }
    guard !watches.isEmpty else { return }
    for id in member.machine.withStoreV2({ $0.takeChangedWatchers() }) { watches[id]?.send() }
  }

  /// Answers a request whose path begins with `/v2/`.
  ///
  /// - Parameters:
  ///   - exchange: The request.
  ///   - fields: Header fields for the response.
  package func handle(_ exchange: HTTPExchange, _ fields: [HTTPField]) {
    // In a form, one byte of a value can take three.
    let byteCountMax = 3 * member.options.requestByteCountMax + 4_096
    exchange.handler = BodyReader(exchange, byteCountMax: byteCountMax) { [self] body in
      exchange.handler = nil
      // Remaining seconds and expirations are computed from the member's time.
      runner.tell { _ in }
      let call = V2Call(exchange, body, fields, clusterID: member.clusterID)
      call.attempt { try route(call) }
    }
  }

  private func route(_ call: V2Call) throws {
    let path: String
    do { path = try Form.unescaped(Array(call.request.path.utf8)[...], plusIsSpace: false) } catch {
      return call.send(400, text: "400 Bad Request")
    }
    // After this check, no path leads out of the directory of the keys.
    var clean = V2Path.clean(path)
    if clean != "/", path.utf8.last == UInt8(ascii: "/") { clean += "/" }
    guard clean.utf8.elementsEqual(path.utf8) else { return call.redirect(to: clean) }
    if let key = path.below("/v2/keys") { return try serveKey(key, call) }
    if let rest = path.below("/v2/members") { return try serveMembers(rest.without("/"), call) }
    if let rest = path.below("/v2/auth/users") { return try serveUsers(name(in: rest), call) }
    if let rest = path.below("/v2/auth/roles") { return try serveRoles(name(in: rest), call) }
    switch path {
    case "/v2/auth/enable": try serveSwitch(call)
    case "/v2/machines": try serveMachines(call)
    case "/v2/stats/self": try serveOwnStatistics(call)
    case "/v2/stats/leader": try serveLeaderStatistics(call)
    case "/v2/stats/store":
      try call.allow("GET")
      call.send(200, member.machine.withStoreV2 { $0.encodedStats() })
    default: call.send(404, text: "404 page not found\n")
    }
  }

  /// Returns the only component of a path; nil if it has none.
  private func name(in path: String) throws(V2Refusal) -> String? {
    let names = path.utf8.split(separator: UInt8(ascii: "/"))
    guard names.count <= 1 else { throw V2Refusal(400, "Invalid path") }
    return names.first.map { String(decoding: $0, as: UTF8.self) }
  }

  /// Sends a request through the log; its error is a `V2Error` or a `ClientError`.
  func propose(_ request: V2Request, _ done: @escaping (Result<V2Event, any Error>) -> Void) {
    runner.call(.request(.v2(request))) { result in
      switch result.map(\.body) {
      case .success(.applied(.v2(.event(let event)))): done(.success(event))
      case .success(.applied(.v2(.failure(let error)))): done(.failure(error))
      case .success: done(.failure(V2Error(.raftInternal, cause: "the response has no event")))
      case .failure(let error): done(.failure(error))
      }
    }
  }
}

extension String {
  /// The rest of a path after a directory, empty or with a leading slash; nil for other paths.
  fileprivate func below(_ directory: String) -> String? {
    (self + "/").utf8.starts(with: (directory + "/").utf8) ? without(directory) : nil
  }

  /// The text without a prefix, if its bytes begin with it.
  func without(_ prefix: String) -> String {
    guard utf8.starts(with: prefix.utf8) else { return self }
    return String(decoding: utf8.dropFirst(prefix.utf8.count), as: UTF8.self)
  }
}
