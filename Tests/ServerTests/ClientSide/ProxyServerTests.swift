import ClientEngine
import ClientTransport
import ClientV3
import EtcdMessages
import Foundation
import GRPCFormat
import ProtoWire
import TestRunning
import Testing
import ToolDriver

@Suite(.deadline, .serialized)
struct ProxyServerTests {
  @Test(arguments: serverPrograms)
  func `with a thousand watchers on one key the server sees one`(program: String) async throws {
    let cluster = try ServerCluster.running(1, [program])
    let proxy = try ProxyProcess(for: cluster)
    let etcd = try await EtcdClient([proxy.url])
    var watches: [Feed<WatchUpdate>] = []
    for _ in 0..<1_000 { watches.append(try await etcd.watch("a")) }
    try await etcd.put("a", "v")
    for watch in watches { #expect(try await watch.next()?.revision == 2) }
    #expect(try cluster.get("/metrics", at: proxy.url).contains("mvcc_watcher_total 1\n"))
    #expect(
      try cluster.get("/proxy/metrics", at: proxy.url).contains("watchers_coalescing_total 999\n")
    )
    watches = []
    try cluster.wait("the watch ends") {
      try cluster.get("/metrics").contains("mvcc_watcher_total 0\n")
    }
    extendLifetime(proxy)
  }

  @Test func `a watcher that does not read holds up no other, and loses nothing`() async throws {
    let cluster = try ServerCluster.running()
    let proxy = try ProxyProcess(for: cluster)
    let etcd = try await EtcdClient([proxy.url])
    let (slow, fast) = (try await etcd.watch("a"), try await etcd.watch("a"))
    let value = ByteString([UInt8](repeating: 7, count: 200_000))
    for _ in 0..<50 { #expect(try await etcd.put("a", value).revision == fast.next()?.revision) }
    #expect(
      try cluster.get("/proxy/metrics", at: proxy.url).contains("watchers_coalescing_total 0\n")
    )
    #expect(try await slow.changes(50).map(\.revision) == Array(2...51))
    extendLifetime((cluster, proxy))
  }

  @Test func `serializable reads come from the cache until a write or a compaction`() throws {
    let cluster = try ServerCluster.running()
    let proxy = try ProxyProcess(for: cluster)
    let runner = try ClientRunner([proxy.url])
    let client = runner.connect(count: 1)[0]
    func call<Request: RPCRequest>(_ request: Request) throws -> Request.Response {
      try runner.call(request, with: client).get()
    }
    var read = RangeRequest.with { ($0.key, $0.serializable) = ([1], true) }
    for version in 1...3 as ClosedRange<Int64> {
      _ = try call(PutRequest.with { $0.key = [1] })
      for _ in 0..<2 { #expect(try call(read).kvs.map(\.version) == [version]) }
    }
    #expect(try cluster.get("/proxy/metrics", at: proxy.url).contains(/cache_hits_total [1-3]\n/))
    read.revision = 2
    _ = try (call(read), call(CompactionRequest.with { $0.revision = 3 }))
    #expect(throws: CallFailure(.compacted)) { try call(read) }
    extendLifetime((cluster, proxy))
  }

  @Test(arguments: serverPrograms)
  func `nobody gets another user's cached read or shared watch`(program: String) async throws {
    let cluster = try ServerCluster.running(1, [program])
    let proxy = try ProxyProcess(for: cluster)
    let root = try await EtcdClient([proxy.url]) { $0.user = ("root", "secret") }
    try await root.addUser("ada", password: "secret")
    try await root.addRoot()
    let watch = try await root.watch("a")
    _ = try await root.get("a")
    for user in [nil, ("ada", "secret")] {
      let other = try await EtcdClient([proxy.url]) { $0.user = user }
      await #expect(throws: EtcdError.self) { try await other.get("a", .serializable) }
      await #expect(throws: EtcdError.self) { try await other.watch("a") }
    }
    #expect(try await root.put("a", "v").revision == watch.next()?.revision)
    try await root.snapshot { _ in }
    extendLifetime((cluster, proxy))
  }

  @Test func `proxies register in their namespace, and are the member list while they live`()
    async throws
  {
    let cluster = try ServerCluster.running()
    var proxies = try ["p1:1", "p2:1"].map {
      try ProxyProcess(
        for: cluster,
        [
          "--namespace=n/", "--resolver-prefix=all", "--resolver-ttl=3", "--advertise-client-url",
          $0,
        ]
      )
    }
    let (etcd, direct) = (
      try await EtcdClient([proxies[0].url]), try await EtcdClient(cluster.endpoints)
    )
    try await eventually("both are listed") {
      try await etcd.members().flatMap(\.clientURLs) == ["p1:1", "p2:1"]
    }
    proxies.removeLast()
    try await eventually("one is left") {
      try await direct.get(.all).pairs.map(\.key) == ["n/all/p1:1"]
    }
    extendLifetime((cluster, proxies))
  }

  @Test func `without its cluster a proxy is unhealthy, and ends streams that require a leader`()
    throws
  {
    let cluster = try ServerCluster.running()
    let metrics = "http://127.0.0.1:\(Ports.takeTwo())"
    let proxy = try ProxyProcess(for: cluster, ["--metrics-addr", metrics])
    try cluster.wait("it is healthy") { try cluster.get("/health", at: metrics).contains("true") }
    let runner = try ClientRunner([proxy.url])
    var ends: [RPCError?] = []
    for requiresLeader in [true, false] {
      let options = CallOptions(.unlimited, requiresLeader: requiresLeader)
      let stream = runner.connect(count: 1)[0].open(RPCMethod.watchPath, options) {
        if case .ended(let failure) = $0 { ends.append(failure?.error) }
      }
      stream.send(WatchRequest().encoded(as: .google))
    }
    cluster.signal(0, SIGKILL)
    runner.wait(milliseconds: 120_000) { !ends.isEmpty }
    #expect(ends == [.noLeader])
    #expect(try cluster.get("/proxy/health", at: proxy.url).contains("false"))
    extendLifetime(proxy)
  }

  @Test func `a watch goes on when its token has ended and its server restarts`() async throws {
    let cluster = try ServerCluster.running()
    let proxy = try ProxyProcess(for: cluster)
    try await EtcdClient(cluster.endpoints).addRoot()
    let root = try await EtcdClient([proxy.url]) { $0.user = ("root", "secret") }
    let watch = try await root.watch("a")
    try await root.setPassword("secret", ofUser: "root")
    cluster.signal(0, SIGTERM)
    try cluster.start(0)
    _ = try await root.get("a")
    #expect(try await root.put("a", "v").revision == watch.next()?.revision)
    extendLifetime((cluster, proxy))
  }

  @Test(arguments: serverPrograms)
  func `new watches work when the cluster has gone back in time, and when it is full`(
    program: String
  ) async throws {
    let cluster = try ServerCluster.running(1, [program], [flagForKills])
    let proxy = try ProxyProcess(for: cluster)
    let etcd = try await EtcdClient([proxy.url])
    for _ in 0..<3 { try await etcd.put("a", "old") }
    cluster.signal(0, SIGKILL)
    try FileManager.default.removeItem(atPath: cluster.directory(0))
    try cluster.start(0)
    let watch = try await etcd.watch("a")
    for _ in 0..<4 { try await etcd.put("a", "new") }
    #expect(try await watch.next()?.changes.first?.revision == 2)

    // etcd may answer a put before its WAL write (etcd#14370); a linearizable read waits for it.
    _ = try await etcd.value(of: "a")
    cluster.signal(0, SIGKILL)
    try cluster.start(0, ["--quota-backend-bytes=1"])
    #expect(try await etcd.watch(.all, .from(revision: 5)).next()?.revision == 5)
    extendLifetime((cluster, proxy))
  }

  @Test func `a gateway passes over a dead server, and carries large messages`() async throws {
    let cluster = try ServerCluster.running()
    let gateway = try ProxyProcess("gateway", for: cluster, ["--endpoints=127.0.0.1:1"])
    for _ in 0..<4 { #expect(try cluster.get("/version", at: gateway.url).contains("etcdserver")) }
    let etcd = try await EtcdClient([gateway.address])
    try await etcd.put("a", ByteString([UInt8](repeating: 7, count: 1 << 20)))
    try await etcd.snapshot { _ in }
    extendLifetime((cluster, gateway))
  }
}
