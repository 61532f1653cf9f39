import HTTPDriver
import Networking
import TestRunning
import TestSupport
import Testing
import ToolDriver

/// The v2 API of `assayd` beside that of a real server.
@Suite(.deadline, .serialized, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct V2APITests {
  /// Runs `body` against a new real server and a new `assayd` with the same URLs, and compares.
  private func compare(_ release: Release, _ body: (WebClient, String) throws -> [String]) throws {
    let port = Ports.takeTwo()
    let results = try [PeerCluster.Program.etcd, .assayd].map { program in
      let scratch = try Scratch()
      let cluster = PeerCluster(release, in: scratch.path, names: ["m1"], firstPort: port)
      defer { withExtendedLifetime(scratch) { cluster.kill() } }
      try cluster.start(0, program: program, options: ["--enable-v2"])
      let client = try WebClient(cluster.members[0].clientURL)
      try client.wait { try !client.send("GET /version").text.contains("not_decided") }
      return try body(client, cluster.members[0].clientURL)
    }
    #expect(results[0].count == results[1].count)
    for (theirs, ours) in zip(results[0], results[1]).filter({ $0 != $1 }).prefix(10) {
      Issue.record("etcd:   \(theirs)\nassayd: \(ours)")
    }
  }

  /// Sends requests, and describes the responses without what depends on time.
  ///
  /// The line `AS NAME:PASSWORD` changes the user.
  private func run(_ lines: [String], _ client: WebClient) throws -> [String] {
    try lines.map { line in
      if line.hasPrefix("AS") {
        client.login = line == "AS" ? nil : String(line.dropFirst(3))
        return line
      }
      // etcd 3.5.1 drops a membership change that follows another too closely, and answers 500. A
      // read through the log in between gives its raft the time to note the first as applied.
      if line.contains(" /v2/members") { try client.send("GET /v2/keys/?quorum=true") }
      return line + " -> " + described(try client.send(line))
    }
  }

  private func described(_ response: WebClient.Response) -> String {
    let names = ["content-type", "x-etcd-index", "x-etcd-cluster-id", "allow", "location"]
    let hasRaft = ["x-raft-index", "x-raft-term"].map { response.fields[$0] != nil }
    return "\(response.status) \(names.map { response.fields[$0] ?? "" }) \(hasRaft) "
      + response.text.replacing(/20\d\d-[\dT:.-]+Z.,.ttl.:\d+/, with: "TIME")
  }

  @Test(arguments: Release.allCases)
  func `random requests for v2 keys get the responses and events of etcd`(release: Release) throws {
    var random = SeededGenerator(seed: 2)
    func pick(_ texts: String...) -> String { texts[Int.random(in: texts.indices, using: &random)] }
    let lines = (0..<1_500).map { number in
      let method = pick("PUT", "PUT", "PUT", "POST", "DELETE", "DELETE", "GET", "HEAD")
      let key =
        pick("/a", "/b", "/c", "/_h", "") + pick("", "", "/a", "/%C3%A9+%20")
        + pick("", "", "/x", "/")
      let parameters = (0..<2).map { _ in
        pick(
          "",
          "",
          "dir=true",
          "recursive=1",
          "quorum=true",
          "ttl=9000",
          "ttl=",
          "prevExist=true",
          "prevExist=false",
          "prevValue=1",
          "prevIndex=\(number / 3)",
          "refresh=true&ttl=9000",
          "noValueOnSuccess=true",
          "value=query"
        )
      }
      let body = method.hasPrefix("P") ? pick("", " value=1", " value=%3C%22+%0A%26") : ""
      return "\(method) /v2/keys\(key)?sorted=true&\(parameters.joined(separator: "&"))\(body)"
    }
    try compare(release) { client, _ in
      let stream = try client.open("GET /v2/keys/?wait=true&stream=true&recursive=true")
      let single = try client.open("GET /v2/keys/a/a?wait=true")
      let responses = try run(lines + ["PUT /v2/keys/last value=1"], client)
      try client.wait { single.isEnded && stream.text.contains("/last") }
      return responses + [described(single)]
        + described(stream).split(separator: "\n").map(String.init)
    }
  }

  @Test(arguments: Release.allCases)
  func `v2 errors, members, users and roles are those of etcd`(release: Release) throws {
    try compare(release) { client, _ in
      try run(Self.script.split(separator: "\n").map(String.init), client)
    }
  }

  @Test func `etcdctl with the v2 API prints the same`() throws {
    let commands = [
      "set /a 1", "get /a", "mk /a 2", "update /a 3", "set /a 4 --swap-with-value 1", "mkdir /d",
      "mk --in-order /d x", "setdir /e", "updatedir /e --ttl 900", "ls -r -p --sort", "rmdir /d",
      "watch /a --after-index 1", "rm -r /d", "-o extended get /a -q", "member list",
      "cluster-health",
      "user add root:r", "role add w", "role grant w --path /w/* --rw", "user add u:p",
      "user grant u --roles w", "auth enable", "-u root:r role revoke guest --path /* --write",
      "set /w/a 1", "-u u:p set /w/a 1", "-u root:r user get u", "-u root:r role get w",
      "-u root:r user list", "-u root:r role list", "-u root:r auth disable",
    ]
    try compare(.v3_5) { _, url in
      try commands.map { command in
        let words =
          ["--endpoints", url, "--timeout", "60s", "--total-timeout", "60s"]
          + command.split(separator: " ").map(String.init)
        let run = try Tool.run(
          Release.v3_5.program("etcdctl"),
          words,
          environment: ["ETCDCTL_API": "2"]
        )
        if command == "get /a" { #expect(run.output == "1\n") }
        return "\(command): \(run)"
      }
    }
  }

  @Test(arguments: Release.allCases)
  func `a mixed cluster forms by discovery, and shares v2 keys, expiry and users`(release: Release)
    throws
  {
    let scratch = try Scratch()
    let service = try Peer(release, data: scratch.path("service"), options: ["--enable-v2"])
    try WebClient(service.endpoint).send("PUT /v2/keys/t/_config/size value=2")
    let cluster = PeerCluster(release, in: scratch.path, names: ["m1", "m2"])
    defer { withExtendedLifetime((scratch, service)) { cluster.kill() } }
    let options = [
      "--enable-v2", "--initial-cluster=", "--discovery=\(service.endpoint)/v2/keys/t",
    ]
    try cluster.start(0, program: .assayd, options: options)
    try cluster.start(1, options: options)
    let clients = try cluster.members.map { try WebClient($0.clientURL) }
    for (place, other) in [(0, 1), (1, 0)] {
      let status = try cluster.control(place, "endpoint", "status").split(separator: ", ")
      if status[4] != "true" { try cluster.control(other, "move-leader", String(status[1])) }
      let watch = try clients[other].open("GET /v2/keys/k\(place)?wait=true&stream=true")
      #expect(try clients[place].send("PUT /v2/keys/k\(place) value=v&ttl=1").status == 201)
      try clients[other].wait { watch.text.contains("expire") }
      let name = place == 0 ? "root" : "admin"
      try clients[place].send(
        #"PUT /v2/auth/users/\#(name) {"user":"\#(name)","password":"p","roles":["root"]}"#
      )
      clients[other].login = name + ":p"
    }
    #expect(try clients[0].send("PUT /v2/auth/enable").status == 200)
    for client in clients {
      #expect(try client.send("GET /v2/keys/?quorum=true").status == 200)
      #expect(try client.send("GET /v2/auth/users").status == 200)
      client.login = "root:wrong"
      #expect(try client.send("GET /v2/auth/users").status == 401)
    }
  }

  private static let script = """
    PUT /v2/keys/a value=1
    GET /v2/keys/a?wait=true&waitIndex=1
    GET /v2/keys/a?wait=true&quorum=true
    PUT /v2/keys/a?prevIndex=4 value=2
    DELETE /v2/keys/a?prevIndex=5
    PUT /v2/keys/t value=1&ttl=900
    PUT /v2/keys/t refresh=true&ttl=900
    PUT /v2/keys/t refresh=true&ttl=900&prevExist=true
    PUT /v2/keys/t refresh=true&ttl=900&prevValue=1&noValueOnSuccess=true
    GET /v2/keys/t?wait=true&waitIndex=7
    PUT /v2/keys/a?prevIndex=%2B1
    GET /v2/keys/a?waitIndex=18446744073709551616
    PUT /v2/keys/a?dir=yes&recursive=
    PUT /v2/keys/a?wait=true
    PUT /v2/keys/a?prevValue=
    PUT /v2/keys/a?ttl=-1
    PUT /v2/keys/a?prevExist=
    PUT /v2/keys/a?refresh=x
    PUT /v2/keys/a?refresh=true
    PUT /v2/keys/a value=%zz
    PUT /v2/keys/a {"value":1}
    PUT /v2/keys/../0/version?x=1 value=1
    PUT /v2/keys/%2e%2e%2f2/enabled value=true
    PUT /v2/keys//a
    PATCH /v2/keys/a
    GET /v2/keysa
    GET /v2/machines
    PUT /v2/machines
    GET /v2/stats/leader
    PUT /v2/stats/store
    GET /v2/members
    GET /v2/members/leader
    GET /v2/members/1
    POST /v2/members a=b
    POST /v2/members {}
    DELETE /v2/members
    DELETE /v2/members/xyz
    DELETE /v2/members/12
    PUT /v2/members/12 {"peerURLs":["http://127.0.0.1:1"]}
    GET /v2/auth/enable
    PUT /v2/auth/enable
    DELETE /v2/auth/enable
    GET /v2/auth/users
    GET /v2/auth/roles/
    PUT /v2/auth/users
    GET /v2/auth/users/a/b
    GET /v2/auth/users/u
    DELETE /v2/auth/users/u
    PUT /v2/auth/users/u {
    PUT /v2/auth/users/u {"user":1}
    PUT /v2/auth/users/u {"user":"v"}
    PUT /v2/auth/users/u {"user":"u"}
    PUT /v2/auth/users/u {"user":"u","grant":["r"]}
    PUT /v2/auth/users/u {"User":"u","password":"o"}
    PUT /v2/auth/users/u {"user":"u","password":"p"}
    PUT /v2/auth/users/u {"user":"u"}
    PUT /v2/auth/users/u {"user":"u","password":"p","roles":["r"]}
    PUT /v2/auth/users/u {"user":"u","roles":["r"],"grant":["r"]}
    PUT /v2/auth/users/u {"user":"u","grant":["s","r"]}
    PUT /v2/auth/users/u {"user":"u","grant":["r"]}
    PUT /v2/auth/users/u {"user":"u","revoke":["s"]}
    PUT /v2/auth/users/u {"user":"u","revoke":["s"]}
    PUT /v2/auth/users/v {"user":"v","password":"p","roles":["root"]}
    GET /v2/auth/users/u
    PUT /v2/auth/roles/r {"role":"r","grant":{"kv":{"read":["/a"]}}}
    PUT /v2/auth/roles/r {"role":"r","permissions":{"kv":{"read":["/a"]}}}
    PUT /v2/auth/roles/r {"role":"r"}
    PUT /v2/auth/roles/r {"role":"r","grant":{"kv":{"read":["/a"]}}}
    PUT /v2/auth/roles/r {"role":"r","grant":{"kv":{"write":["/w*","/<"]}}}
    PUT /v2/auth/roles/r {"role":"r","revoke":{"kv":{"read":["/none"]}}}
    PUT /v2/auth/roles/root {"role":"root"}
    DELETE /v2/auth/roles/root
    DELETE /v2/auth/roles/none
    PUT /v2/auth/users/root {"user":"root","password":"r"}
    PUT /v2/auth/enable
    GET /v2/auth/users
    DELETE /v2/members/12
    PUT /v2/keys/guest value=1
    AS root:r
    GET /v2/auth/users
    GET /v2/auth/roles
    PUT /v2/auth/enable
    DELETE /v2/auth/users/root
    PUT /v2/auth/roles/guest {"role":"guest","revoke":{"kv":{"write":["/*"]}}}
    AS u:p
    GET /v2/keys/a
    GET /v2/keys/a?recursive=true
    GET /v2/keys/guest
    PUT /v2/keys/a value=1
    PUT /v2/keys/w/a value=1
    DELETE /v2/keys/w?recursive=true
    DELETE /v2/auth/enable
    AS u:o
    GET /v2/keys/a
    AS
    GET /v2/keys/a
    GET /v2/keys
    PUT /v2/keys/a value=1
    AS v:p
    DELETE /v2/auth/roles/r
    DELETE /v2/auth/users/u
    DELETE /v2/auth/enable
    PUT /v2/keys/a value=1
    """
}
