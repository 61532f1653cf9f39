import Networking
import TestRunning
import Testing

@testable import ClientAPI

@Suite(.deadline, .serialized)
struct UnauthenticatedTests {
  /// Returns a request that `root` could make, so that nothing but the user is wrong with it.
  private func request(for method: Method) -> String {
    switch method.name {
    case "Range", "RangeStream", "Put", "DeleteRange", "Unlock": #"{"key":"ay8x"}"#
    case "Txn": #"{"success":[{"request_put":{"key":"ay8x"}}]}"#
    case "Compact": #"{"revision":2}"#
    case "Watch": #"{"create_request":{"key":"ay8x","start_revision":1}}"#
    case "LeaseGrant": #"{"TTL":100}"#
    case "LeaseRevoke", "LeaseKeepAlive", "LeaseTimeToLive": #"{"ID":7}"#
    case "MemberAdd", "MemberUpdate": #"{"peerURLs":["http://127.0.0.1:1"]}"#
    case "Authenticate", "UserChangePassword": #"{"name":"root","password":"guess"}"#
    case "UserAdd", "RoleAdd": #"{"name":"new"}"#
    case "UserGet", "UserDelete": #"{"name":"root"}"#
    case "RoleGet", "RoleDelete": #"{"role":"root"}"#
    case "RoleGrantPermission": #"{"name":"root","perm":{"key":"ay8x"}}"#
    case "Lock", "Campaign": #"{"name":"aw==","lease":7}"#
    case "Leader", "Observe": #"{"name":"aw=="}"#
    case "Proclaim", "Resign": #"{"leader":{"name":"aw==","key":"ay8x","rev":2,"lease":7}}"#
    default: "{}"
    }
  }

  private func isRefusal(_ text: String) -> Bool {
    ["user name is empty", "invalid auth token", "permission denied", "authentication failed"]
      .contains { text.contains($0) }
  }

  @Test(arguments: zip([5, 8], ["3.5.30", "3.8.0"]))
  func `no method serves a client without a token, or with a forged one`(
    minor: Int,
    release: String
  ) throws {
    let cluster = try ServerCluster(1, options: ["--etcd-version=\(release)", "--bcrypt-cost=4"])
    try cluster.startAll()
    try cluster.call(0, "lease/grant", #"{"ID":7,"TTL":9999}"#)
    try cluster.call(0, "kv/put", #"{"key":"ay8x","lease":7}"#)
    try cluster.call(0, "auth/user/add", #"{"name":"root","password":"secret"}"#)
    try cluster.call(0, "auth/user/grant", #"{"user":"root","role":"root"}"#)
    try cluster.call(0, "auth/enable")
    let url = cluster.members[0].clientURL
    // As in etcd, anybody may use health and reflection, and since 3.7 ask whether auth is on.
    let methods = Method.all.filter {
      $0.since <= minor && !$0.service.hasPrefix("grpc.") && ($0.name != "AuthStatus" || minor < 7)
    }
    #expect(methods.count > 45)
    for method in methods {
      for token in [nil, "abcdefghijklmnop.1"] { try expectRefusal(of: method, token, cluster) }
    }
    let login = try cluster.call(0, "auth/authenticate", #"{"name":"root","password":"secret"}"#)
    let root = HTTPField("authorization", try #require(login.jsonValue("token")))
    let range = HTTPRequest("POST", "/v3/kv/range", fields: [root])
    let after = try cluster.send(range, to: url, #"{"key":"ay8x"}"#).text
    #expect(after.jsonValue("revision") == "2" && after.jsonValue("lease") == "7")
  }

  /// Calls a method over gRPC and as JSON.
  private func expectRefusal(of method: Method, _ token: String?, _ cluster: ServerCluster) throws {
    let (url, json) = (cluster.members[0].clientURL, Array(request(for: method).utf8))
    let message = try MessageJSON.ofMethods.read(json, as: method.request)
    let socket = try BlockingSocket(url)
    socket.send(RawFrame.greeting + RawFrame.call(1, method.path, message, token: token))
    // A watch is refused in a response; all other calls end without one.
    if let response = try socket.firstMessage() {
      #expect(isRefusal(String(decoding: response, as: UTF8.self)), "\(method.path)")
    }
    for path in method.jsonPaths {
      let fields = token.map { [HTTPField("authorization", $0)] } ?? []
      let (answer, client) = (CollectedAnswer(), HTTPClient(cluster.loop))
      let request = HTTPRequest("POST", path, fields: fields)
      let call = client.send(request, to: try ServerAddress(parsing: url), body: json, answer)
      try cluster.wait("\(path) is answered") { answer.isEnded || answer.body.contains(10) }
      #expect(isRefusal(answer.text), "\(path): \(answer.text)")
      call.cancel()
      client.closeKept()
    }
  }
}
