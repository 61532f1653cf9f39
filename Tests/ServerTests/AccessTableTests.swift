import ClientEngine
import ClientTransport
import EtcdMessages
import Foundation
import GRPCFormat
import Networking
import ProtoWire
import Testing
import ToolDriver

/// What one server answers to every caller and call, with authentication and TLS on.
private final class AccessTable {
  /// What has become of a call.
  enum Outcome: Equatable {
    case served
    /// Refused for the caller's certificate, token or permissions.
    case denied
    /// Refused for another reason, such as an alarm or an argument.
    case failed
  }

  private static let folder = URL(
    fileURLWithPath: #filePath + "/../../NetworkingTests/Certificates"
  )
  .standardized.path
  /// `client` is alice, a user; `elsewhere` is bob, who is none; `chained` has a revoked authority.
  private static let certificates = [
    nil, "client", "elsewhere", "revoked", "chained", "namesake", "forged", "expired",
  ]

  private static func bytes(_ text: String) -> [UInt8] { Array(text.utf8) }

  /// Requests that leave the permissions as they are; alice may use the keys from a to d.
  private static let requests: [any RPCRequest] =
    ["b", "s"].flatMap { name -> [any RPCRequest] in
      let (key, lease) = (bytes(name), Int64(name == "b" ? 1 : 2))
      let put = RequestOp.with { $0.request = .put(.with { $0.key = key + [1] }) }
      let txn = TxnRequest.with { $0.success = [put] }
      return [
        RangeRequest.with { $0.key = key }, PutRequest.with { $0.key = key + [1] },
        DeleteRangeRequest.with { $0.key = key + [2] }, txn,
        TxnRequest.with { $0.success = [.with { $0.request = .txn(txn) }] },
        TxnRequest.with { $0.compare = [.with { $0.key = key }] },
        PutRequest.with { ($0.key, $0.lease) = (bytes("c") + key, lease) },
        LeaseTimeToLiveRequest.with { ($0.id, $0.keys) = (lease, true) },
        LeaseKeepAliveRequest.with { $0.id = lease },
      ]
    } + [
      RangeRequest.with { ($0.key, $0.rangeEnd) = ([0], [0]) }, LeaseLeasesRequest(),
      LeaseGrantRequest.with { $0.ttl = 900 }, LeaseRevokeRequest.with { $0.id = 99 },
      CompactionRequest.with { $0.revision = 1 << 30 }, MemberListRequest(), StatusRequest(),
      MemberRemoveRequest.with { $0.id = 1 }, MemberPromoteRequest.with { $0.id = 1 },
      MemberUpdateRequest.with { ($0.id, $0.peerURLs) = (1, ["http://127.0.0.1:1"]) },
      HashKVRequest(), AlarmRequest(), DowngradeRequest.with { $0.version = "3.0" },
      AlarmRequest.with { ($0.action, $0.alarm, $0.memberID) = (.deactivate, .noSpace, 9) },
      AuthUserListRequest(), AuthRoleListRequest(), AuthEnableRequest(),
      AuthUserGetRequest.with { $0.name = "root" }, AuthUserGetRequest.with { $0.name = "alice" },
      AuthRoleGetRequest.with { $0.role = "root" }, AuthRoleAddRequest.with { $0.name = "keys" },
      AuthUserDeleteRequest.with { $0.name = "none" },
      AuthRoleDeleteRequest.with { $0.role = "none" },
      AuthUserGrantRoleRequest.with { ($0.user, $0.role) = ("none", "root") },
      AuthUserChangePasswordRequest.with { ($0.name, $0.password) = ("none", "x") },
    ]

  private let cluster: ServerCluster
  /// The outcome for each alarm, certificate, token and request.
  private(set) var outcomes: [String: Outcome] = [:]

  init(_ command: [String], demandsCertificate: Bool) throws {
    cluster = try ServerCluster(1, options: ["--bcrypt-cost=4"])
    cluster.members[0].command = command
    cluster.members[0].clientURL.replace("http", with: "https")
    let authorities = try ["ca", "second-ca", "third-ca"].flatMap {
      try Data(contentsOf: URL(fileURLWithPath: "\(Self.folder)/\($0).crt"))
    }
    try cluster.scratch.write(authorities, to: "ca.crt")
    let demands = [
      "--client-cert-auth", "--trusted-ca-file=\(cluster.scratch.path("ca.crt"))",
      "--client-crl-file=\(Self.folder)/revoked.crl",
    ]
    try cluster.start(
      0,
      ["--cert-file=\(Self.folder)/server.crt", "--key-file=\(Self.folder)/server.key"]
        + (demandsCertificate ? demands : [])
    )
    try cluster.wait(0, toLog: "ready to serve client requests")
    try fill(demandsCertificate ? Self.certificates : [nil, "client"])
  }

  private func connect(_ certificate: String?) throws -> (ClientRunner, ClientCore) {
    var (sockets, tls) = (SocketOptions(), TLSOptions())
    tls.trustedCAFile = Self.folder + "/ca.crt"
    tls.certificateFile = certificate.map { "\(Self.folder)/\($0).crt" }
    tls.keyFile = certificate.map { "\(Self.folder)/\($0).key" }
    sockets.tls = tls
    let runner = try ClientRunner([cluster.members[0].clientURL], ClientOptions(), sockets)
    return (runner, runner.connect(count: 1)[0])
  }

  private func fill(_ certificates: [String?]) throws {
    var (runner, client) = try connect("elsewhere")
    @discardableResult
    func ask<Request: RPCRequest>(_ request: Request, _ token: String? = nil) throws
      -> Request.Response
    {
      try runner.call(request, with: client, CallOptions(.milliseconds(60_000), as: .token(token)))
        .get()
    }
    for (key, lease) in [("b", 1), ("s", 2)] as [(String, Int64)] {
      try ask(LeaseGrantRequest.with { ($0.id, $0.ttl) = (lease, 900) })
      try ask(PutRequest.with { ($0.key, $0.lease) = (Self.bytes(key), lease) })
    }
    for (user, role) in [("root", "root"), ("alice", "keys")] {
      try ask(AuthUserAddRequest.with { ($0.name, $0.password) = (user, "secret") })
      try ask(AuthRoleAddRequest.with { $0.name = role })
      try ask(AuthUserGrantRoleRequest.with { ($0.user, $0.role) = (user, role) })
    }
    try ask(
      AuthRoleGrantPermissionRequest.with {
        $0.name = "keys"
        $0.perm = .with { ($0.permType, $0.key, $0.rangeEnd) = (.init(rawValue: 2), [97], [100]) }
      }
    )
    try ask(AuthEnableRequest())
    var tokens: [String: String?] = ["none": nil, "forged": "abcdefghijklmnop.1"]
    for user in ["root", "alice"] {
      tokens[user] = try ask(AuthenticateRequest.with { ($0.name, $0.password) = (user, "secret") })
        .token
    }
    for alarm in [AlarmType.none, .noSpace, .corrupt] {
      let raise = AlarmRequest.with { ($0.action, $0.alarm, $0.memberID) = (.activate, alarm, 1) }
      if alarm != .none {
        (runner, client) = try connect("elsewhere")
        try ask(raise, tokens["root"] ?? nil)
      }
      for file in certificates {
        let (certificate, (runner, client)) = (file ?? "no certificate", try connect(file))
        // A client whose handshake fails tries again until its time is over, so it asks only once.
        guard outcomes["\(AlarmType.none), \(certificate), handshake"] != .denied else { continue }
        record("\(alarm), \(certificate)", tokens, runner, client)
      }
    }
  }

  private func record(
    _ caller: String,
    _ tokens: [String: String?],
    _ runner: ClientRunner,
    _ client: ClientCore
  ) {
    /// Returns nil if the server has not decided about the request.
    func outcome(of request: some RPCRequest, _ token: String?, _ milliseconds: Int64) -> Outcome? {
      let options = CallOptions(.milliseconds(milliseconds), as: .token(token))
      guard case .failure(let failure) = runner.call(request, with: client, options) else {
        return .served
      }
      let texts = ["user name is empty", "permission denied", "invalid auth token"]
      if texts.contains(where: failure.error.message.contains) { return .denied }
      return failure.isTemporary ? nil : .failed
    }
    // A busy machine must not make a valid certificate look refused.
    let patience: Int64 =
      ["client", "elsewhere"].contains(where: caller.hasSuffix) ? 60_000 : 2_000
    let isConnected = outcome(of: StatusRequest(), tokens["root"] ?? nil, patience) == .served
    outcomes["\(caller), handshake"] = isConnected ? .served : .denied
    for (name, token) in tokens where isConnected {
      for (number, request) in Self.requests.enumerated() {
        // Raft may drop a membership change that closely follows another one (etcd#14040).
        let answer =
          outcome(of: request, token, 10_000) ?? outcome(of: request, token, 60_000) ?? .denied
        outcomes["\(caller), token \(name), \(number) \(request.method.path)"] = answer
      }
    }
  }
}

extension MixedServerTests {
  @Test(arguments: [true, false])
  func `no caller is admitted whom the newest etcd refuses, under any alarm`(
    demandsCertificate: Bool
  ) throws {
    let others = ProcessInfo.processInfo.environment["ASSAY_ETCD_OTHERS"]?.split(separator: ":")
    let real = try #require(others?.last) + "/etcd"
    let version = try Tool.run(String(real), ["--version"]).output.firstMatch(of: /3\.\d+\.\d+/)?
      .output
    let ours = [Tool.path(of: "assayd"), "--etcd-version=\(try #require(version))"]
    let own = try AccessTable(ours, demandsCertificate: demandsCertificate).outcomes
    let theirs = try AccessTable([String(real)], demandsCertificate: demandsCertificate).outcomes
    let admitted = own.filter { $0.value == .served && theirs[$0.key] != .served }
    #expect(admitted.keys.sorted() == [])
    // Under an alarm, 3.5 checks no permissions; without one, the answers are the same.
    let different = theirs.filter {
      $0.key.hasPrefix("\(AlarmType.none),") && own[$0.key] != $0.value
    }
    #expect(different.map { "\($0.key): \($0.value)" }.sorted() == [])
    #expect(own.values.count { $0 == .served } > 200 && own.values.count { $0 == .denied } > 200)
  }
}
