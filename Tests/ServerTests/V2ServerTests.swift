import Cryptography
import HTTPDriver
import Networking
import TestRunning
import Testing

/// The v2 API of a running server; `ParityTests` compares its responses with those of etcd.
@Suite(.deadline, .serialized)
struct V2ServerTests {
  private let cluster: ServerCluster
  private let client: WebClient

  init() throws {
    cluster = try ServerCluster(1, options: ["--enable-v2", "--bcrypt-cost=4"])
    try cluster.start(0)
    client = try WebClient(cluster.members[0].clientURL)
  }

  @Test func `a v2 key is written, compared and read without the prefix of the store`() throws {
    let put = try client.send("PUT /v2/keys/d/a value=1+%26")
    let index = try #require(put.fields["x-etcd-index"])
    let node =
      #"{"key":"/d/a","value":"1 \u0026","modifiedIndex":\#(index),"createdIndex":\#(index)}"#
    #expect(put.status == 201 && put.text == #"{"action":"set","node":\#(node)}\#n"#)
    #expect(try client.send("GET /v2/keys/d?quorum=true").text.contains(node))
    #expect(try client.send("DELETE /v2/keys/d/a?prevValue=2").status == 412)
    #expect(try client.send("DELETE /v2/keys/d/a?prevIndex=\(index)").status == 200)
    #expect(try client.send("GET /v2/keys/d/a").text.contains(#""cause":"/d/a""#))
    #expect(try client.send("PATCH /v2/keys/d").status == 405)
  }

  @Test func `a v2 watcher sees a key expire, and is removed when its client leaves`() throws {
    let watch = try client.open("GET /v2/keys/a?wait=true&stream=true")
    try client.send("PUT /v2/keys/a value=1&ttl=0")
    try client.wait { watch.text.contains(#""action":"expire""#) }
    #expect(try client.send("GET /v2/stats/store").text.contains(#""watchers":1"#))
    watch.call?.cancel()
    try client.wait { try client.send("GET /v2/stats/store").text.contains(#""watchers":0"#) }
  }

  @Test func `no key reaches the members or the users`() throws {
    for path in ["../2/enabled", "%2e%2e/0/version", "a%2f..%2f..%2f2/enabled"] {
      #expect(try client.send("PUT /v2/keys/\(path) value=true").status == 301)
    }
    #expect(try client.send("PUT /v2/keys/0/members/1/attributes value=x").status == 201)
    #expect(try client.send("PUT /v2/keys/%ff%00/%CC%81 ttl=\(UInt64.max)").status == 201)
    #expect(try client.send("GET /v2/keys/%f").status == 400)
    #expect(try client.open("GET /v2/keys/a?wait=true&waitIndex=\(UInt64.max)").status == 200)
    #expect(try client.send("GET /v2/auth/enable").text.contains("false"))
  }

  @Test func `only a stored user with the right password gets the permissions of v2 roles`() throws
  {
    let hash = try #require(try BcryptHasher(cost: 4).hash(of: Array("p".utf8)))
    let forged = #"{"user":"root","password":"\#(String(decoding: hash, as: UTF8.self))"}"#
    try client.send("PUT /v2/keys/forged value=" + Form.escaped(forged))
    try client.send(#"PUT /v2/auth/users/root {"user":"root","password":"p"}"#)
    try client.send(#"PUT /v2/auth/users/u {"user":"u","password":"p","roles":["r"]}"#)
    try client.send(#"PUT /v2/auth/roles/r {"role":"r","permissions":{"kv":{"write":["","/u*"]}}}"#)
    try client.send(#"PUT /v2/auth/roles/guest {"role":"guest"}"#)
    try client.send("PUT /v2/auth/enable")
    let requests = ["POST /v2/keys/u", "GET /v2/keys/forged", "GET /v2/auth/users"]
    let allowedCounts = [nil: 0, "root:q": 0, ":": 0, "../../1/forged:p": 0, "u:p": 1, "root:p": 3]
    for (login, count) in allowedCounts {
      client.login = login
      let allowed = try requests.filter { try client.send($0).status != 401 }
      #expect(allowed == Array(requests.prefix(count)), "\(login ?? "guest")")
    }
  }

  @Test func `a member is added and updated through the v2 API`() throws {
    let own = #"{"peerURLs":["\#(cluster.members[0].peerURL)"]}"#
    let id = try client.send("GET /v2/members/leader").text.split(separator: "\"")[3]
    #expect(try client.send("POST /v2/members " + own).status == 409)
    #expect(try client.send("PUT /v2/members/\(id) " + own).status == 204)
    #expect(try client.send(#"POST /v2/members {"peerURLs":["x"]}"#).status == 400)
    #expect(try client.send(#"POST /v2/members {"peerURLs":["http://127.0.0.1:1"]}"#).status == 201)
    #expect(try client.send("GET /v2/members").text.contains(#"["http://127.0.0.1:1"]"#))
  }
}
