import Foundation
import Networking
import TestRunning
import Testing

@Suite(.deadline, .serialized)
struct SlowRequestTests {
  @Test func `requests that wait for raft are traced`() throws {
    let cluster = try ServerCluster(2)
    try cluster.startAll()
    for (method, step) in [("kv/put", "process raft request"), ("kv/range", "agreement among")] {
      try cluster.wait("\(method) is traced") {
        var isPaused = true
        cluster.signal(1, SIGSTOP)
        cluster.loop.after(milliseconds: 300) {
          cluster.signal(1, SIGCONT)
          isPaused = false
        }
        try cluster.call(0, method, #"{"key":"YQ=="}"#)
        try cluster.wait("the pause is over") { !isPaused }
        return try cluster.log(0).contains(step)
      }
    }
  }

  @Test func `a request that takes long to apply or to read is logged`() throws {
    let cluster = try ServerCluster(1, options: ["--warning-apply-duration=1ms"])
    try cluster.startAll()
    // Each round has more keys to read, until that is slow on any machine.
    let range =
      #"{"request_range":{"key":"AA==","range_end":"AA==","limit":1,"sort_target":"VALUE"}}"#
    let ranges = repeatElement(range, count: 100).joined(separator: ",")
    var key = 10_000_000
    try cluster.wait("an entry and a read are slow") {
      key += 1
      let put = #"{"request_put":{"key":"\#(key)","value":"c2VjcmV0"}}"#
      try cluster.call(0, "kv/txn", #"{"success":[\#(put),\#(ranges)]}"#)
      try cluster.call(0, "kv/txn", #"{"success":[\#(ranges)]}"#)
      let log = try cluster.log(0)
      #expect(!log.contains("secret") && !log.contains("c2VjcmV0"))
      return log.contains(/took too long.*"txn:<success:<request_put:<key:.* value_size:6 >/)
        && log.contains(/took too long.*"read-only txn ".*request_range:<key:.*range_end:/)
    }
  }

  @Test func `renewals that wait for a paused leader take few connections`() throws {
    let cluster = try ServerCluster(2)
    try cluster.startAll()
    let follower = 1 - (try cluster.leader())
    let socket = try BlockingSocket(cluster.members[follower].clientURL)
    let before = try cluster.descriptorCount(follower)
    cluster.signal(1 - follower, SIGSTOP)
    let path = "/etcdserverpb.Lease/LeaseKeepAlive"
    let renewals = (0..<300).flatMap { RawFrame.call(2 * $0 + 1, path, [8, 1]) }
    let status = RawFrame.call(601, "/etcdserverpb.Maintenance/Status", [])
    socket.send(RawFrame.greeting + renewals + status)
    while try socket.firstMessage() != nil {}
    try cluster.call(follower, "maintenance/status")
    #expect(try cluster.descriptorCount(follower) - before < 100)
    cluster.signal(1 - follower, SIGCONT)
    // Each call ends, with an answer or with a timeout.
    for _ in 0..<300 { while try socket.firstMessage() != nil {} }
  }

  @Test func `responses that other threads encode arrive whole and in order`() throws {
    let cluster = try ServerCluster(1)
    try cluster.startAll()
    let value = String(repeating: "A", count: 1_000_000)
    for key in ["aaaa", "bbbb", "cccc"] {
      try cluster.call(0, "kv/put", #"{"key":"\#(key)","value":"\#(value)"}"#)
    }
    let all = #""key":"AA==","range_end":"AA==","prev_kv":true"#
    for method in ["kv/range", "kv/deleterange"] {
      #expect(try cluster.call(0, method, "{\(all)}").utf8.count / 1_000_000 == 3)
    }
    let events = CollectedAnswer()
    HTTPClient(cluster.loop, HTTPClientOptions())
      .send(
        HTTPRequest("POST", "/v3/watch"),
        to: try ServerAddress(parsing: cluster.members[0].clientURL),
        body: Array(#"{"create_request":{\#(all),"start_revision":5}}"#.utf8),
        events
      )
    try cluster.wait("the watcher exists") { !events.text.isEmpty }
    try cluster.call(0, "kv/put", #"{"key":"last"}"#)
    try cluster.wait("the last event arrives") { events.text.suffix(200).contains("last") }
    #expect(events.text.utf8.count / 1_000_000 == 3)
  }
}
