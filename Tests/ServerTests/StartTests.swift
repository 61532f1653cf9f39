import Foundation
import Networking
import TestRunning
import TestSupport
import Testing
import ToolDriver

/// Listeners of a real server, and the starts that it refuses.
@Suite(.deadline, .serialized)
struct StartTests {
  private static let certificates = Repository.path("Tests/NetworkingTests/Certificates/")
  private let version = HTTPRequest("GET", "/version")

  private func expectFailure(
    _ cluster: ServerCluster,
    _ flags: [String] = [],
    _ reason: String
  ) throws {
    try cluster.start(0, flags)
    #expect(try cluster.waitForExit(0) == 1)
    let log = try cluster.log(0)
    #expect(log.contains(reason))
  }

  @Test func `each URL has a listener, and one port serves gRPC and HTTP`() throws {
    let cluster = try ServerCluster(1)
    let (member, port) = (cluster.members[0], Ports.takeTwo())
    let clients = [member.clientURL, "http://127.0.0.1:\(port)"]
    let peers = [member.peerURL, "http://127.0.0.1:\(port + 1)"]
    try cluster.start(
      0,
      [
        "--listen-client-urls", clients.joined(separator: ","),
        "--listen-peer-urls", peers.joined(separator: ","), "--peer-auto-tls",
      ]
    )
    try cluster.wait(0, toLog: "ready to serve client requests")
    #expect(try cluster.log(0).contains("ignoring key and cert files"))
    for url in clients + peers { #expect(try cluster.send(version, to: url).status == 200) }
    for url in clients {
      let socket = try BlockingSocket(url)
      socket.send(RawFrame.greeting + RawFrame.call(1, "/etcdserverpb.Maintenance/Status", []))
      #expect(try socket.firstMessage() != nil)
    }
  }

  @Test(arguments: [false, true])
  func `the server enlarges the cache of malloc, unless the user has settings`(has: Bool) throws {
    let cluster = try ServerCluster(1)
    cluster.members[0].command.insert(has ? "GLIBC_TUNABLES=" : "--unset=GLIBC_TUNABLES", at: 0)
    try cluster.startAll()
    let setting = try #require(cluster.environment(0).first { $0.hasPrefix("GLIBC_TUNABLES=") })
    #expect(setting.contains("tcache_count") != has)
  }

  @Test func `without a quorum peers and metrics are served, and clients wait`() throws {
    let cluster = try ServerCluster(2)
    let metrics = "http://127.0.0.1:\(Ports.takeTwo())"
    try cluster.start(0, ["--listen-metrics-urls", metrics])
    try cluster.wait(0, toLog: "serving metrics traffic")
    let answer = CollectedAnswer()
    var options = HTTPClientOptions()
    options.connectMilliseconds = 120_000
    let address = try ServerAddress(parsing: cluster.members[0].clientURL)
    HTTPClient(cluster.loop, options).send(version, to: address, answer)
    #expect(try cluster.send(version, to: cluster.members[0].peerURL).status == 200)
    #expect(try cluster.send(HTTPRequest("GET", "/health"), to: metrics).status == 503)
    #expect(!answer.isEnded)
    try cluster.start(1)
    try cluster.wait("the client is answered") { answer.isEnded }
    #expect(answer.status == 200)
  }

  @Test func `a start that fails says why, and leaves no listener`() throws {
    let cluster = try ServerCluster(2)
    let socket = cluster.scratch.path("client:0")
    let taken = "--listen-client-urls=unix://\(socket),\(cluster.members[0].peerURL)"
    let other = "--initial-advertise-peer-urls=http://127.0.0.1:1"
    try expectFailure(cluster, [other], "missing from --initial-advertise-peer-urls")
    try expectFailure(cluster, ["--initial-cluster-state=existing"], "cannot fetch cluster info")
    try expectFailure(cluster, [taken], "address already in use")
    #expect(!FileManager.default.fileExists(atPath: socket))
    cluster.members[0].command.insert(contentsOf: ["prlimit", "--nofile=150"], at: 0)
    try expectFailure(cluster, [], "file descriptor limit")
  }

  @Test func `a member does not join a cluster with other members than it was told`() throws {
    let cluster = try ServerCluster(2)
    try cluster.startAll()
    cluster.signal(0, SIGKILL)
    try FileManager.default.removeItem(atPath: cluster.directory(0))
    let three =
      cluster.members.map { "\($0.name)=\($0.peerURL)," }.joined() + "x=http://127.0.0.1:1"
    let flags = ["--initial-cluster-state=existing", "--initial-cluster=" + three]
    try expectFailure(cluster, flags, "member count is unequal")
  }

  @Test func `a certificate for another address is good for a client, but not for a peer`() throws {
    let flags = ["--", "--peer-"].flatMap { prefix in
      [("cert", "server.crt"), ("key", "server.key"), ("trusted-ca", "ca.crt")].map {
        "\(prefix)\($0)-file=\(Self.certificates)/\($1)"
      }
    }
    let cluster = try ServerCluster(1, options: flags)
    cluster.members[0].clientURL.replace("http", with: "https")
    cluster.members[0].peerURL.replace("http", with: "https")
    try cluster.startAll()
    var tls = TLSOptions()
    tls.trustedCAFile = Self.certificates + "/ca.crt"
    #expect(try cluster.send(version, to: cluster.members[0].clientURL, tls: tls).status == 0)
    tls.certificateFile = Self.certificates + "/elsewhere.crt"
    tls.keyFile = Self.certificates + "/elsewhere.key"
    #expect(try cluster.send(version, to: cluster.members[0].clientURL, tls: tls).status == 200)
    #expect(try cluster.send(version, to: cluster.members[0].peerURL, tls: tls).status == 0)
  }

  @Test func `a learner is healthy, but not ready`() throws {
    let cluster = try ServerCluster(2)
    let learner = cluster.members[1]
    try cluster.start(0, ["--initial-cluster=m1=\(cluster.members[0].peerURL)"])
    try cluster.wait(0, toLog: "ready to serve client requests")
    let add = #"{"peerURLs":["\#(learner.peerURL)"],"isLearner":true}"#
    try cluster.call(0, "cluster/member/add", add)
    try cluster.start(1, ["--initial-cluster-state=existing"])
    try cluster.wait(1, toLog: "ready to serve client requests")
    try cluster.wait("the learner is healthy") {
      try cluster.send(HTTPRequest("GET", "/health"), to: learner.clientURL).status == 200
    }
    let ready = try cluster.send(HTTPRequest("GET", "/readyz"), to: learner.clientURL)
    #expect(ready.status == 503 && ready.text.contains("[-]non_learner"))
  }
}
