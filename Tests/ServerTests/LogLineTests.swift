import Foundation
import Networking
import TestRunning
import Testing
import ToolDriver

/// What three members log while an operator does a little of everything.
private struct LoggedSession {
  /// The level and the field names of each message; its numbers and ids are replaced by `N`.
  private(set) var lines: [String: (level: String, fields: Set<String>)] = [:]
  /// All the logs.
  private(set) var text = ""
  /// The metrics of all members.
  private(set) var metrics = ""

  private let cluster: ServerCluster

  /// Runs the session with our server, or with another command.
  init(_ command: [String]? = nil) throws {
    // The long timeout keeps a busy machine from changing the leader.
    let options = [
      "--snapshot-count=5", "--strict-reconfig-check=false", "--election-timeout=4000",
    ]
    cluster = try ServerCluster(3, options: options)
    if let command { for place in 0..<3 { cluster.members[place].command = command } }
    try cluster.startAll()
    let leader = try cluster.leader()
    try maintain(leader)
    try changeMembers(leader)
    try changeUsers(leader)
    metrics = try (0..<3).map { try get("/metrics", $0) }.joined()
    for place in [leader, (leader + 1) % 3] {
      cluster.signal(place, SIGTERM)
      try read(place)
      try cluster.start(place)
      try cluster.wait(place, toLog: "serving client traffic")
    }
    for place in 0..<3 {
      cluster.signal(place, SIGKILL)
      try read(place)
    }
  }

  private func get(_ path: String, _ place: Int) throws -> String {
    try cluster.send(HTTPRequest("GET", path), to: cluster.members[place].clientURL).text
  }

  /// Sends a request that the member refuses.
  private func provoke(_ place: Int, _ method: String, _ body: String) throws {
    let request = HTTPRequest("POST", "/v3/" + method)
    #expect(try cluster.send(request, to: cluster.members[place].clientURL, body).status != 200)
  }

  private func maintain(_ place: Int) throws {
    for _ in 0..<10 { try cluster.call(place, "kv/put", #"{"key":"YQ==","value":"c2VjcmV0"}"#) }
    try cluster.call(place, "kv/compaction", #"{"revision":5,"physical":true}"#)
    try cluster.call(place, "maintenance/defragment")
    try cluster.call(place, "maintenance/snapshot")
    for action in ["ACTIVATE", "DEACTIVATE"] {
      let alarm = #"{"action":"\#(action)","memberID":1,"alarm":"NOSPACE"}"#
      try cluster.call(place, "maintenance/alarm", alarm)
      _ = try get("/health", place)
    }
  }

  private func changeMembers(_ place: Int) throws {
    let urls = (0..<2).map { _ in #""peerURLs":["http://127.0.0.1:\#(Ports.takeTwo())"]"#
    }
    let added = try cluster.call(place, "cluster/member/add", #"{\#(urls[0]),"isLearner":true}"#)
    let id = #""ID":"\#(try #require(added.jsonValue("ID")))""#
    // etcd logs the refusal only if a follower has forwarded the request.
    try provoke((place + 1) % 3, "cluster/member/promote", "{\(id)}")
    for (method, body) in [("update", "{\(id),\(urls[1])}"), ("remove", "{\(id)}")] {
      // etcd 3.5.1 may drop the second of two membership changes unless a read is between them.
      try cluster.call(place, "kv/range", #"{"key":"YQ=="}"#)
      try cluster.call(place, "cluster/member/" + method, body)
    }
  }

  private func changeUsers(_ place: Int) throws {
    for (method, body) in [
      ("user/add", #""name":"root","password":"secret""#), ("role/add", #""name":"root""#),
      ("user/grant", #""user":"root","role":"root""#),
      ("user/add", #""name":"u","password":"secret""#), ("role/add", #""name":"r""#),
      ("user/changepw", #""name":"u","password":"secret""#),
      ("role/grant", #""name":"r","perm":{"key":"YQ=="}"#),
      ("role/revoke", #""role":"r","key":"YQ==""#), ("user/grant", #""user":"u","role":"r""#),
      ("user/revoke", #""name":"u","role":"r""#), ("role/delete", #""role":"r""#),
      ("user/delete", #""name":"u""#), ("enable", ""),
    ] {
      try cluster.call(place, "auth/" + method, "{\(body)}")
    }
    try provoke(place, "auth/authenticate", #"{"name":"root","password":"another secret"}"#)
  }

  private mutating func read(_ place: Int) throws {
    let log = try cluster.log(place)
    text += log
    // etcd's gRPC library writes plain text.
    for line in log.split(separator: "\n") where !line.hasPrefix("WARNING: ") {
      let object = try #require(
        JSONSerialization.jsonObject(with: Data(line.utf8)) as? [String: Any]
      )
      let message = try #require(object["msg"] as? String).replacing(
        /\b[0-9a-f]{8,}\b|\d+/,
        with: "N"
      )
      let fields = lines[message]?.fields.union(object.keys) ?? Set(object.keys)
      lines[message] = (try #require(object["level"] as? String), fields)
    }
  }

  /// The messages that every such session causes.
  static let messages = [
    "opened backend db", "starting local member", "restarting local member", "kvstore restored",
    "added remote peer", "removed remote peer", "peer became active",
    "established TCP streaming connection with remote peer",
    "lost TCP streaming connection with remote peer", "N became follower at term N",
    "N became leader at term N", "raft.node: N elected leader N at term N",
    "published local member to cluster through raft", "set initial cluster version",
    "ready to serve client requests", "serving peer traffic",
    "serving client traffic insecurely; this is strongly discouraged!", "saved snapshot",
    "compact tree index", "finished scheduled compaction", "defragmenting",
    "finished defragmenting directory", "sending database snapshot to client",
    "successfully sent database snapshot to client", "alarm raised", "/health error",
    "alarm disarmed", "added member", "failed to promote a member", "updated member",
    "removed member", "added a user", "created a role", "granted a role to a user",
    "changed a password of a user", "granted/updated a permission to a user",
    "revoked a permission on range", "revoked a role from a user", "deleted a role",
    "deleted a user", "enabled authentication", "invalid password",
    "received signal; shutting down", "closed etcd server",
  ]
}

@Suite(.deadline)
struct LogLineTests {
  @Test func `the log and the metrics tell what has happened, but no secret`() throws {
    let session = try LoggedSession()
    #expect(LoggedSession.messages.filter { session.lines[$0] == nil } == [])
    #expect(session.text.split(separator: "\n").filter { $0.contains(/secret|c2VjcmV0/) } == [])
    for metric in [
      #"apply_duration_seconds_count{op="AuthUserAdd",success="true",version="v3"} "#,
      #"apply_duration_seconds_count{op="PUT",success="true",version="v2"} "#,
      #"request_duration_seconds_count{success="true",type="Put"} "#,
      #"learner_promote_failures{Reason="etcdserver: can only promote a learner member which is"#,
    ] {
      let isThere = session.metrics.contains("\netcd_server_" + metric)
      #expect(isThere, "\(metric)")
    }
  }
}

extension MixedServerTests {
  @Test func `etcd logs our messages at the same level, with at least our fields`() throws {
    let ours = try LoggedSession()
    let theirs = try LoggedSession([try #require(realReleases.last) + "/etcd"])
    for message in LoggedSession.messages {
      let (own, real) = (try #require(ours.lines[message], "\(message)"), theirs.lines[message])
      #expect(own.level == real?.level, "\(message)")
      #expect(own.fields.subtracting(real?.fields ?? []) == [], "\(message)")
    }
  }
}
