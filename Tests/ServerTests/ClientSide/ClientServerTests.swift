import ClientV3
import Foundation
import TestRunning
import TestSupport
import Testing
import ToolDriver

@Suite(.deadline, .serialized)
struct ClientServerTests {
  @Test(arguments: serverPrograms)
  func `each option of a read, a write and a transaction has its effect`(program: String)
    async throws
  {
    let cluster = try ServerCluster.running(1, [program])
    let etcd = try await EtcdClient(cluster.endpoints) {
      ($0.namespace, $0.rejectsOldCluster) = ("n/", true)
    }
    let lease = try await etcd.grantLease(ttl: .seconds(3_600))
    for (key, value) in [("b", "1"), ("a", "3"), ("c", "2")] as [(ByteString, ByteString)] {
      try await etcd.put(key, value)
    }
    try await etcd.put("b", "", .keepsValue, .lease(lease))
    let previous = try await etcd.put("b", "0", .keepsLease, .returnsPrevious).previous
    #expect(previous?.value == "1" && previous?.version == 2 && previous?.lease == lease)
    let reads: [(Keys, GetOption, String)] = [
      (.all, .serializable, "a3b0c2"), (.from("b"), .keysOnly, "bc"), (.all, .countOnly, ""),
      (.range("a"..<"c"), .revision(3), "a3b1"), (.prefix(""), .limit(1), "a3"),
      (.all, .sorted(by: .value, descending: true), "a3c2b0"), (.range(""..<""), .keysOnly, ""),
      (.all, .modRevisions(4...6), "b0c2"), (.all, .createRevisions(2...3), "a3b0"),
    ]
    for (keys, option, text) in reads {
      #expect(
        try await etcd.get(keys, option).pairs.map { "\($0.key)\($0.value)" }.joined() == text
      )
    }
    let txn = Txn(
      if: .present("a"),
      .absent("z"),
      .value(of: "c", .less, "3"),
      .lease(of: "b", .equal, lease),
      .modRevision(of: .all, .greater, 2)
    )
    .then(.txn(Txn().then(.delete("a")))).else(.put("z", "else"), .get("z"))
    #expect(try await etcd.commit(txn).succeeded)
    #expect(try await etcd.commit(txn).items.count == 2)
    #expect(try await etcd.lease(lease)?.keys == ["b"])
    #expect(try await etcd.renewLease(lease) == .seconds(3_600))
    #expect(try await etcd.leases() == [lease])
    try await etcd.revokeLease(lease)
    #expect(try await etcd.lease(lease) == nil)
    #expect(try await etcd.delete(.all, returnsPrevious: true).previous.map(\.key) == ["c", "z"])
    try await etcd.compact(at: 5, physical: true)
    let error = await #expect(throws: EtcdError.self) {
      try await etcd.watch(.all, .from(revision: 2)).next()
    }
    #expect(error?.compactRevision == 5)
    extendLifetime(cluster)
  }

  @Test(arguments: serverPrograms)
  func `a watch that is not read survives a restart, with its user`(program: String) async throws {
    let cluster = try ServerCluster.running(1, [program], [flagForKills])
    let etcd = try await EtcdClient(cluster.endpoints) { $0.user = ("root", "secret") }
    try await etcd.addRoot()
    let watch = try await etcd.watch(.all, .returnsPrevious)
    let value = ByteString(repeatElement(7, count: 40_000))
    for _ in 0..<60 { try await etcd.put("a", value) }
    // etcd may answer a put before its WAL write (etcd#14370); a linearizable read waits for it.
    _ = try await etcd.value(of: "a")
    cluster.signal(0, SIGKILL)
    try cluster.start(0)
    _ = try await etcd.value(of: "a")
    try #require(try await etcd.delete("a").revision == 62)
    let changes = try await watch.changes(61)
    #expect(changes.map(\.revision) == Array(2...62))
    #expect(changes.last?.current == nil && changes.last?.previous?.version == 60)
    extendLifetime(cluster)
  }

  @Test(arguments: serverPrograms)
  func `a mirror starts over after a compaction, and a snapshot is a sound backup`(program: String)
    async throws
  {
    let cluster = try ServerCluster.running(1, [program])
    let source = try await EtcdClient(cluster.endpoints) { $0.namespace = "source/" }
    let copy = try await EtcdClient(cluster.endpoints) { $0.namespace = "copy/" }
    for page in 0..<11 {
      try await source.commit(Txn().then((0..<100).map { .put("\(page)/\($0)", "v") }))
    }
    var mirror = source.mirror(.all)
    for count in [1_100, 1_000] {
      guard case .state(let pairs, _) = try await mirror.next() else { throw CancellationError() }
      #expect(Set(pairs).count == count && pairs.count == count)
      try await source.compact(at: source.delete(.prefix("\(count / 100 - 1)/")).revision)
    }
    try await copy.put("0/1-old", "v")
    let copying = Task { try await source.mirror(.prefix("0/1"), to: copy) }
    try await eventually("the old key is gone") { try await copy.value(of: "0/1-old") == nil }
    try await source.delete("0/10")
    try await source.put("0/1", "new")
    try await eventually("the change arrives") { try await copy.value(of: "0/1") == "new" }
    #expect(try await copy.get(.all).count == 10)
    copying.cancel()

    var backup: [UInt8] = []
    try await source.defragment()
    try await source.snapshot { backup += $0 }
    try cluster.scratch.write(backup, to: "backup.db")
    #expect(try Tool.assay("verify", cluster.scratch.path("backup.db")).status == 0)
  }

  @Test(arguments: serverPrograms)
  func `a lock keeps tasks apart, and its loss cancels the holder`(program: String) async throws {
    let cluster = try ServerCluster.running(1, [program])
    let etcd = try await EtcdClient(cluster.endpoints)
    try await withThrowingDiscardingTaskGroup { tasks in
      for _ in 0..<5 {
        tasks.addTask {
          try await etcd.withLock("lock") { _ in
            _ = try await etcd.put("text", "\(etcd.value(of: "text") ?? "")x")
          }
        }
      }
    }
    #expect(try await etcd.value(of: "text") == "xxxxx")
    let error = await #expect(throws: EtcdError.self) {
      try await etcd.withLeadership(of: "boss", as: "one") { fence in
        try await etcd.proclaim("two", fence)
        #expect(try await etcd.leader(of: "boss")?.value == "two")
        try await etcd.revokeLease(fence.lease)
        try await Task.sleep(for: .seconds(1_200))
      }
    }
    #expect(error?.code == .notFound)
    #expect(try await etcd.leases() == [])
    extendLifetime(cluster)
  }

  @Test(arguments: serverPrograms)
  func `members, users and roles can be managed`(program: String) async throws {
    let cluster = try ServerCluster.running(1, [program])
    let root = try await EtcdClient(cluster.endpoints) { $0.user = ("root", "secret") }
    let id = try await root.addMember(peerURLs: ["http://127.0.0.1:1"], isLearner: true)
    // etcd 3.5.1 may drop the second of two membership changes unless a read is between them.
    _ = try await root.value(of: "a")
    try await root.updateMember(id, peerURLs: ["http://127.0.0.1:2"])
    #expect(try await root.members().first { $0.id == id }?.peerURLs == ["http://127.0.0.1:2"])
    #expect(try await root.syncEndpoints() == cluster.endpoints)
    #expect(
      await #expect(throws: EtcdError.self) { try await root.promoteMember(id) }?.code
        == .failedPrecondition
    )
    try await root.removeMember(id)
    #expect(try await root.members().map(\.id) == [root.status().leaderID])

    try await root.addRoot()
    try await root.addUser("ada", password: "old")
    try await root.setPassword("new", ofUser: "ada")
    try await root.addRole("writer")
    try await root.grant(.write, on: .prefix("a"), toRole: "writer")
    try await root.grantRole("writer", toUser: "ada")
    let ada = try await EtcdClient(cluster.endpoints) { $0.user = ("ada", "new") }
    try await ada.put("ab", "v")
    await #expect(throws: EtcdError.self) { try await ada.watch("ab") }
    try await root.revokeAccess(on: .prefix("a"), fromRole: "writer")
    await #expect(throws: EtcdError.self) { try await ada.put("ab", "v") }
    try await root.revokeRole("writer", fromUser: "ada")
    #expect(try await root.roles(ofUser: "ada") == [])
    try await root.deleteUser("ada")
    try await root.deleteRole("writer")
    try await root.disableAuthentication()
    #expect(try await root.users() + root.roles() == ["root"])
    extendLifetime(cluster)
  }

  @Test(arguments: serverPrograms)
  func `over TLS a client checks the server, and has more watches than one connection takes`(
    program: String
  ) async throws {
    func file(_ name: String) -> String {
      Repository.path("Tests/NetworkingTests/Certificates/" + name)
    }
    let url = "https://127.0.0.1:\(Ports.takeTwo())"
    let cluster = try ServerCluster(1)
    (cluster.members[0].command, cluster.members[0].clientURL) = ([program], url)
    // This is the fixed limit of etcd 3.5.1, which lacks the flag.
    let limit = program == serverPrograms[0] ? ["--max-concurrent-streams=250"] : []
    try cluster.start(
      0,
      [
        "--cert-file", file("server.crt"), "--key-file", file("server.key"), "--trusted-ca-file",
        file("ca.crt"),
      ] + limit
    )
    let etcd = try await EtcdClient([url]) {
      $0.tls = .init(
        trustedCAFile: file("ca.crt"),
        certificateFile: file("client.crt"),
        keyFile: file("client.key")
      )
    }
    var watches: [Feed<WatchUpdate>] = []
    for _ in 0..<260 { watches.append(try await etcd.watch("a")) }
    try await etcd.put("a", "v")
    for watch in watches { #expect(try await watch.next()?.revision == 2) }
    await #expect(throws: EtcdError.self) {
      try await EtcdClient([url]) {
        $0.tls = .init(certificateFile: file("client.crt"), keyFile: file("client.key"))
        $0.dialTimeout = .seconds(1)
      }
    }
    extendLifetime(cluster)
  }

  @Test func `an atomic change reads one revision, and runs again after a conflict`() async throws {
    let cluster = try ServerCluster.running()
    let etcd = try await EtcdClient(cluster.endpoints)
    try await etcd.put("a", "1")
    var sums: [ByteString?] = []
    try await etcd.atomically { keys in
      let first = try await keys.value(of: "a")
      if sums.isEmpty { try await etcd.put("b", "2") }
      let second = try await keys.value(of: "b")
      keys.put("sum", "\(first ?? "")+\(second ?? "")")
      keys.delete("a")
      sums.append(try await keys.value(of: "sum"))
    }
    #expect(sums == ["1+", "1+2"])
    #expect(try await etcd.get(.all).pairs.map(\.value) == ["2", "1+2"])
    extendLifetime(cluster)
  }

  @Test func `a client without a server refuses wrong settings, and can be canceled and closed`()
    async throws
  {
    let changes: [(inout ClientConfiguration) -> Void] = [
      { $0.endpoints = [] }, { $0.endpoints = ["no port"] }, { $0.responseByteCountMax = 1 },
      { $0.tls = .init(trustedCAFile: "/missing") },
    ]
    for change in changes {
      let error = await #expect(throws: EtcdError.self) {
        try await EtcdClient(["127.0.0.1:1"], change)
      }
      #expect(error?.code == .invalidArgument)
    }
    let etcd = try await EtcdClient(["127.0.0.1:1"]) { $0.dialTimeout = nil }
    let (canceled, closed) = (
      Task { try await etcd.watch("a") }, Task { try await etcd.watch("a") }
    )
    canceled.cancel()
    await #expect(throws: CancellationError.self) { try await canceled.value }
    await etcd.close()
    await #expect(throws: EtcdError.self) { try await closed.value }
    let error = await #expect(throws: EtcdError.self) { try await etcd.put("a", "v") }
    #expect(error?.code == .canceled && error?.isUncertain == false)
  }
}
