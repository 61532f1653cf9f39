import ClientV3
import Foundation
import Networking
import Testing
import ToolDriver

/// The programs that can be the server of a test: ours, and those of `Tools/check peers`.
let serverPrograms = [Tool.path(of: "assayd")] + realReleases.map { $0 + "/etcd" }

/// Without it, 3.5.1 may skip an entry if it is killed after a periodic commit (etcd#13766).
let flagForKills = "--backend-batch-interval=1h"

extension ServerCluster {
  /// Starts a cluster of some program, whose members do not call elections on a busy machine.
  static func running(
    _ count: Int = 1,
    _ command: [String] = [serverPrograms[0]],
    _ flags: [String] = []
  ) throws -> ServerCluster {
    let timeout = count == 1 ? [] : ["--election-timeout=5000"]
    let cluster = try ServerCluster(count, options: ["--bcrypt-cost=4"] + timeout + flags)
    for place in 0..<count { cluster.members[place].command = command }
    try cluster.startAll()
    try cluster.wait("a client is served") { try cluster.get("/health").contains("true") }
    return cluster
  }

  var endpoints: [String] { members.map(\.clientURL) }

  /// Returns the body of a page of the first member, or of another server.
  func get(_ path: String, at url: String? = nil) throws -> String {
    try send(HTTPRequest("GET", path), to: url ?? endpoints[0]).text
  }
}

/// A running `assayd grpc-proxy` or `assayd gateway`; killed when this object is released.
final class ProxyProcess {
  let address = "127.0.0.1:\(Ports.takeTwo())"
  private let process = Process()

  var url: String { "http://" + address }

  init(_ kind: String = "grpc-proxy", for cluster: ServerCluster, _ flags: [String] = []) throws {
    try cluster.scratch.write([], to: address)
    process.executableURL = URL(fileURLWithPath: serverPrograms[0])
    process.arguments =
      [kind, "start", "--listen-addr", address] + cluster.endpoints.map { "--endpoints=" + $0 }
      + flags
    process.standardError = FileHandle(forWritingAtPath: cluster.scratch.path(address))
    try process.run()
    try cluster.wait("\(kind) listens") {
      try cluster.scratch.text(address).contains("client requests")
    }
  }

  deinit { kill(process.processIdentifier, SIGKILL) }
}

extension EtcdClient {
  /// Connects with long timeouts, so that a slow machine does not fail a test.
  init(_ endpoints: [String], _ change: (inout ClientConfiguration) -> Void = { _ in }) async throws
  {
    var configuration = ClientConfiguration(endpoints: endpoints)
    (configuration.dialTimeout, configuration.requestTimeout) = (.seconds(120), .seconds(120))
    change(&configuration)
    try await self.init(configuration)
  }

  /// Turns authentication on, with the password `secret` for root.
  func addRoot() async throws {
    try await addUser("root", password: "secret")
    try await grantRole("root", toUser: "root")
    try await enableAuthentication()
  }
}

extension Feed<WatchUpdate> {
  /// Waits for at least so many changes.
  func changes(_ count: Int) async throws -> [WatchedChange] {
    var all: [WatchedChange] = []
    while all.count < count, let update = try await next() { all += update.changes }
    return all
  }
}

/// Waits until something is true.
func eventually(_ what: String, _ isTrue: () async throws -> Bool) async throws {
  for _ in 0..<6_000 {
    if try await isTrue() { return }
    try await Task.sleep(for: .milliseconds(20))
  }
  Issue.record("never true: \(what)")
}
