import ClientAPI
import EtcdMember
import EtcdMessages
import MemberRunning
import ProtoWire
import TestRunning
import Testing

@testable import Networking

@Suite(.deadline)
struct HTTPTests {
  /// Sends a request over HTTP/1.1 and waits for the whole answer.
  private func send(
    _ member: ServedMember,
    _ method: String,
    _ target: String,
    _ body: String = "",
    _ fields: [HTTPField] = [],
    at listener: ClientListener = ClientListener()
  ) throws -> TestCall {
    let request = HTTPRequest(method, target, authority: "localhost:2379", fields: fields)
    let call = TestCall(member.api, request, at: listener)
    call.send(Array(body.utf8))
    call.end()
    try member.wait { call.isFinished }
    return call
  }

  @Test func `keys are written and read as JSON`() throws {
    let member = try ServedMember()
    let put = try send(member, "POST", "/v3/kv/put", #"{"key":"YQ==","value":"MQ=="}"#)
    #expect(put.status == 200 && put.fields["content-type"] == "application/json")
    let get = try send(member, "POST", "/v3beta/kv/range", #"{"key":"YQ=="}"#)
    #expect(get.text.hasSuffix(#","version":"1","value":"MQ=="}],"count":"1"}"#))
  }

  @Test(
    arguments: [
      ("3.5.1", #"{"error":"etcdserver: key is not provided","code":3,"#, 405, 404),
      ("3.6.0", #"{"code":3,"message":"etcdserver: key is not provided","details":[]}"#, 501, 404),
    ]
  )
  func `errors have the form of the release`(
    release: String,
    text: String,
    wrongMethod: Int,
    unknownPath: Int
  ) throws {
    let member = try ServedMember(release: release)
    let error = try send(member, "POST", "/v3/kv/range", "{}")
    #expect(error.status == 400 && error.text.hasPrefix(text))
    #expect(try send(member, "GET", "/v3/kv/range").status == wrongMethod)
    #expect(try send(member, "POST", "/v3/kv/other").status == unknownPath)
  }

  @Test func `a watch answers a line for each response`() throws {
    let member = try ServedMember()
    let request = HTTPRequest("POST", "/v3/watch")
    let watch = TestCall(member.api, request)
    watch.send(Array(#"{"create_request":{"key":"YQ=="}}"#.utf8))
    watch.end()
    #expect(watch.text.hasSuffix("\"created\":true}}\n"))
    try member.put("a", "1")
    try member.wait { watch.text.split(separator: "\n").count == 2 }
    #expect(!watch.isFinished)
  }

  @Test func `only so many JSON calls are open at a time`() throws {
    var options = ClientAPIOptions()
    options.jsonCallCountMax = 1
    let member = try ServedMember(options)
    let watches = (0..<3).map { _ in
      let watch = TestCall(member.api, HTTPRequest("POST", "/v3/watch"))
      watch.send(Array(#"{"create_request":{"key":"YQ=="}}"#.utf8))
      return watch
    }
    #expect(watches.map(\.body.isEmpty) == [false, true, true])
    watches[1].cancel()
    #expect(watches[2].body.isEmpty)
    watches[0].cancel()
    #expect(!watches[2].body.isEmpty)
  }

  @Test func `a member with an alarm is not healthy`() throws {
    let member = try ServedMember()
    #expect(try send(member, "GET", "/health").text == #"{"health":"true","reason":""}"#)
    #expect(try send(member, "GET", "/readyz").text == "ok\n")
    let alarm = AlarmRequest.with {
      ($0.action, $0.alarm, $0.memberID) = (.activate, .corrupt, member.runner.member.id)
    }
    let _: AlarmResponse = try member.call("etcdserverpb.Maintenance/Alarm", alarm)
    let health = try send(member, "GET", "/health")
    #expect(health.status == 503)
    #expect(health.text == #"{"health":"false","reason":"ALARM CORRUPT"}"# + "\n")
    let ready = try send(member, "GET", "/readyz?exclude=linearizable_read")
    #expect(ready.status == 503)
    #expect(ready.text.hasPrefix("[-]data_corruption failed: alarm activated: CORRUPT\n[+]"))
    #expect(try send(member, "GET", "/livez/other").status == 404)
    #expect(try send(member, "PUT", "/health").status == 405)
  }

  @Test func `probes came with a release`() throws {
    let member = try ServedMember(release: "3.5.1")
    #expect(try send(member, "GET", "/livez").status == 404)
    #expect(try send(member, "GET", "/version").text.hasPrefix(#"{"etcdserver":"3.5.1","#))
  }

  @Test func `pages of other origins may read what the settings allow`() throws {
    var options = ClientAPIOptions()
    (options.origins, options.hosts) = (["https://a.b"], ["localhost"])
    let member = try ServedMember(options)
    let origin = "access-control-allow-origin"
    for (name, expected) in [("https://a.b", "https://a.b"), ("https://c.d", nil)] {
      let answer = try send(member, "OPTIONS", "/v3/kv/put", "", [HTTPField("origin", name)])
      #expect(answer.status == 200 && answer.fields[origin] == expected)
    }
    let foreign = TestCall(member.api, HTTPRequest("GET", "/health", authority: "evil.com:2379"))
    #expect(foreign.status == 421)
  }

  @Test func `metrics count what happens`() throws {
    let member = try ServedMember()
    for value in ["1", "2"] { try member.put("a", value) }
    _ = try member.get("a")
    let watch = member.open("/etcdserverpb.Watch/Watch")
    watch.cancel()
    let lines = try Set(send(member, "GET", "/metrics").text.split(separator: "\n"))
    let expected: Set<Substring> = [
      "etcd_mvcc_put_total 2", "etcd_mvcc_range_total 1", "etcd_debugging_mvcc_keys_total 1",
      "etcd_mvcc_db_open_read_transactions 1", "etcd_debugging_mvcc_pending_events_total 0",
      "etcd_server_has_leader 1", "etcd_server_version{server_version=\"3.5.30\"} 1",
      "grpc_server_handled_total{grpc_code=\"OK\",grpc_method=\"Put\","
        + "grpc_service=\"etcdserverpb.KV\",grpc_type=\"unary\"} 2",
      "grpc_server_handled_total{grpc_code=\"Canceled\",grpc_method=\"Watch\","
        + "grpc_service=\"etcdserverpb.Watch\",grpc_type=\"bidi_stream\"} 1",
    ]
    #expect(expected.subtracting(lines) == [])
  }

  @Test func `a listener for metrics serves no keys`() throws {
    let member = try ServedMember()
    let listener = ClientListener(.metrics)
    #expect(try send(member, "GET", "/health", at: listener).status == 200)
    #expect(try send(member, "POST", "/v3/kv/range", "{}", at: listener).status == 404)
  }

  @Test func `a certificate with a name is refused only while authentication is on`() throws {
    var options = ClientAPIOptions()
    options.usesCertificateNames = true
    let member = try ServedMember(options)
    var peer = PeerIdentity(address: "127.0.0.1:1")
    peer.certificate = CertificateNames(commonName: "root")
    func status() throws -> Int? {
      let call = TestCall(member.api, HTTPRequest("POST", "/v3/maintenance/status"), from: peer)
      call.end()
      try member.wait { call.isFinished }
      return call.text.contains("CommonName") ? nil : call.status
    }
    #expect(try status() == 200)
    try member.enableAuth()
    #expect(try status() == nil)
  }

  @Test func `the listener for metrics does not show the command line`() throws {
    let member = try ServedMember()
    #expect(try send(member, "GET", "/debug/vars", at: ClientListener(.metrics)).status == 404)
  }

  @Test func `10,000 calls wait in the queue of the gateway, and can all end at once`() throws {
    var options = ClientAPIOptions()
    options.jsonCallCountMax = 1
    let member = try ServedMember(options)
    let calls = (0...10_001).map { _ in TestCall(member.api, HTTPRequest("POST", "/v3/kv/range")) }
    for call in calls.reversed() {
      call.send([120])
      call.end()
    }
    #expect(calls.dropLast().allSatisfy { $0.status == 400 })
    #expect(calls.last?.text.contains("too many requests") == true)
  }

  @Test(arguments: ["http://a", "http://b"])
  func `a page can watch over a WebSocket if its origin is allowed`(origin: String) throws {
    var options = ClientAPIOptions()
    options.origins = ["http://a"]
    let member = try ServedMember(options)
    let fields = [
      HTTPField("upgrade", "websocket"), HTTPField("sec-websocket-version", "13"),
      HTTPField("sec-websocket-key", "a"), HTTPField("origin", origin),
    ]
    let socket = TestCall(member.api, HTTPRequest("GET", "/v3/watch", fields: fields))
    let create = Array(#"{"create_request":{"key":"YQ=="}}"#.utf8)
    socket.send([0x81, 0x80 | UInt8(create.count), 0, 0, 0, 0] + create)
    #expect(socket.text.hasSuffix(#""created":true}}"#) == (origin == "http://a"))
  }

  @Test(arguments: ["hello", "1\n", "{hello", #"{"progress_request":{}} x"#])
  func `text that is no JSON object ends a stream at once`(text: String) throws {
    let member = try ServedMember()
    let watch = TestCall(member.api, HTTPRequest("POST", "/v3/watch"))
    watch.send(Array(text.utf8))
    #expect(watch.isFinished && watch.text.contains("error"))
  }
}
