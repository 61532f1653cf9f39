import Networking
import TestRunning
import Testing

/// A real server whose only peer is played by the test.
@Suite(.deadline, .serialized)
final class PeerProtocolTests {
  private let cluster: ServerCluster
  private var server: HTTPServer?
  /// The requests that the test's peer has got.
  private var requests: [HTTPRequest] = []
  /// Status and body of its response to each path; 404 for other paths, and none for status 0.
  private var responses = ["/raft": (status: 204, body: "")]

  /// Prepares a member that asks for votes every 10 to 20 ms.
  init() throws {
    cluster = try ServerCluster(2, options: ["--heartbeat-interval=2", "--election-timeout=10"])
    let address = try ServerAddress(parsing: cluster.members[1].peerURL)
    server = try HTTPServer(cluster.loop, address) { [unowned self] exchange in
      requests.append(exchange.request)
      let (status, body) = responses[exchange.request.path] ?? (404, "")
      guard status != 0 else { return }
      exchange.respond(status)
      exchange.write(Array(body.utf8))
      exchange.finish()
    }
  }

  deinit { server?.close() }

  private func count(_ path: String) -> Int { requests.count { $0.path == path } }

  /// Waits for a request whose path has a prefix.
  private func request(_ prefix: String) throws -> HTTPRequest {
    try cluster.wait(prefix) { requests.contains { $0.path.hasPrefix(prefix) } }
    return try #require(requests.first { $0.path.hasPrefix(prefix) })
  }

  @Test func `a member dials both streams again and again, and names itself`() throws {
    try cluster.start(0)
    for kind in ["msgapp", "message"] {
      let request = try request("/raft/stream/\(kind)/")
      #expect(request.path == "/raft/stream/\(kind)/\(request["x-server-from"] ?? "")")
      #expect(request["x-peerurls"] == cluster.members[0].peerURL)
      #expect(
        request["x-server-version"] == "3.5.30" && request["x-min-cluster-version"] == "3.0.0"
      )
      try cluster.wait("the stream is dialed again") { count(request.path) > 2 }
    }
  }

  @Test func `messages are posted until the peer opens a stream with the right headers`() throws {
    try cluster.start(0)
    try cluster.wait("a message is posted") { count("/raft") > 0 }
    let dialed = try request("/raft/stream/")
    let (own, url) = (try #require(dialed["x-raft-to"]), cluster.members[0].peerURL)
    let fields = [
      HTTPField("x-server-version", "3.5.30"),
      HTTPField("x-etcd-cluster-id", try #require(dialed["x-etcd-cluster-id"])),
      HTTPField("x-raft-to", try #require(dialed["x-server-from"])),
    ]
    let reasons = ["incompatible version", "cluster ID mismatch", "to field mismatch"]
    for (count, reason) in reasons.enumerated() {
      let request = HTTPRequest(
        "GET",
        "/raft/stream/message/" + own,
        fields: Array(fields[..<count])
      )
      let response = try cluster.send(request, to: url)
      #expect(response.status == 412 && response.text == reason + "\n")
    }
    let streams = try ["message", "msgapp"].map { kind in
      let request = HTTPRequest("GET", "/raft/stream/\(kind)/\(own)", fields: fields)
      let stream = CollectedAnswer()
      HTTPClient(cluster.loop).send(request, to: try ServerAddress(parsing: url), stream)
      return stream
    }
    // A message of type 17 asks for a pre-vote. The other stream has nothing but heartbeats.
    try cluster.wait("both streams are written") {
      streams[0].body.contains([8, 17, 16]) && !streams[1].body.isEmpty
    }
    #expect(streams[1].body.allSatisfy { $0 == 0 })
  }

  @Test func `messages are dropped while 64 posts wait for an answer`() throws {
    responses["/raft"] = (0, "")
    let start = ContinuousClock.now
    try cluster.start(0)
    try cluster.wait("posts go on") { count("/raft") > 64 }
    // Only a post that is given up, after five seconds, makes room for another one.
    #expect(ContinuousClock.now - start > .milliseconds(4_900))
  }

  @Test func `the next URL of a peer is tried, and an answer that it was removed ends a member`()
    throws
  {
    responses["/raft"] = (403, "")
    let urls = cluster.members.map(\.peerURL)
    try cluster.start(0, ["--initial-cluster=m1=\(urls[0]),m2=http://127.0.0.1:1,m2=\(urls[1])"])
    #expect(try cluster.waitForExit(0) == 0)
    #expect(try cluster.log(0).contains("removed from the cluster"))
  }

  @Test(arguments: [
    [#"{"OK":true,"Now":"2020-01-01T00:00:00.5+01:00"}"#, "prober found high clock drift"],
    ["{", "prober detected unhealthy status"],
  ])
  func `a peer with a wrong clock or a wrong answer is logged`(probe: [String]) throws {
    responses["/raft/probing"] = (200, probe[0])
    try cluster.start(0)
    try cluster.wait(0, toLog: probe[1])
  }

  @Test func `the reason for which a peer refuses a stream is logged`() throws {
    try cluster.start(0)
    responses[try request("/raft/stream/").path] = (412, "cluster ID mismatch\n")
    try cluster.wait(0, toLog: "ignored by remote peer due to cluster ID mismatch")
  }
}
