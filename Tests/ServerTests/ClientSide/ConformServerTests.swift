import ClientV3
import Foundation
import TestRunning
import Testing
import ToolDriver

@testable import assay

/// What `assay conform -w json` prints.
private struct Verdicts: Decodable {
  struct Law: Decodable {
    var name: String
    var verdict: String
    var commands: [String]?
  }

  var laws: [Law]
  var leftovers: [String]

  init(_ words: [String], status: Int32 = 0, attemptCount: Int = 1) throws {
    var run = try Tool.assay(["conform", "-w", "json"] + words)
    for _ in 1..<attemptCount where run.status != status {
      run = try Tool.assay(["conform", "-w", "json"] + words)
    }
    try #require(run.status == status, "\(run)")
    self = try JSONDecoder().decode(Self.self, from: Data(run.output.utf8))
  }

  /// The laws with a verdict; on a very busy machine, those that take a TTL are skipped.
  subscript(verdict: String) -> [String] {
    laws.filter { $0.verdict == verdict }.map(\.name).filter {
      verdict != "skipped" || !$0.hasPrefix("lease")
    }
  }
}

@Suite(.deadline, .serialized)
struct ConformServerTests {
  private let short = ["--scripts=15", "--timeout=120"]

  @Test(arguments: serverPrograms)
  func `a cluster keeps all laws but for the known bugs of its release, and is empty afterwards`(
    program: String
  ) async throws {
    let cluster = try ServerCluster.running(3, [program])
    let root = try await EtcdClient(cluster.endpoints) { $0.user = ("root", "secret") }
    try await root.addRoot()
    let verdicts = try Verdicts(cluster.endpoints + short + ["--user=root:secret"])
    #expect(Set(verdicts["skipped"]).isSubset(of: ["watch-bookmarkable"]))
    #expect(verdicts["known"].isEmpty == (program == serverPrograms[0]))
    #expect(try await root.get(.all).count + root.leases().count == 0)
    #expect(try await root.users() + root.roles() == ["root"])
    extendLifetime(cluster)
  }

  @Test func `a proxy with a namespace keeps the laws, too`() throws {
    let cluster = try ServerCluster.running()
    let proxy = try ProxyProcess(
      for: cluster,
      ["--namespace=n/", "--experimental-serializable-ordering"]
    )
    #expect(
      try Verdicts([proxy.address] + short)["skipped"] == ["watch-bookmarkable", "permissions"]
    )
    extendLifetime((cluster, proxy))
  }

  @Test func `a cluster in use is refused, or else keeps its keys and their history`() async throws
  {
    let cluster = try ServerCluster.running()
    let etcd = try await EtcdClient(cluster.endpoints)
    try await etcd.put("theirs", "first")
    let refusal = try Tool.assay(["conform"] + cluster.endpoints + short)
    #expect(refusal.status == 8 && refusal.errors.contains("--allow-other-data"))
    #expect(try await etcd.status().revision == 2)

    let load = Process()
    load.executableURL = URL(fileURLWithPath: Tool.path)
    load.arguments = [
      "bench", cluster.endpoints[0], "--workload=put", "--clients=1", "--seconds=900", short[1],
    ]
    (load.standardOutput, load.standardError) = (FileHandle.nullDevice, FileHandle.nullDevice)
    try load.run()
    defer { if load.isRunning { load.terminate() } }
    try cluster.wait("the load has begun") {
      try cluster.call(0, "maintenance/status").jsonValue("revision") != "2"
    }
    #expect(
      try Verdicts(cluster.endpoints + short + ["--allow-other-data"])["skipped"].contains(
        "compaction"
      )
    )
    load.interrupt()
    try cluster.wait("the load has cleaned up") { !load.isRunning }
    // Behind a namespace the cluster looks empty.
    let proxy = try ProxyProcess(for: cluster, ["--namespace=n/"])
    #expect(
      try Verdicts([proxy.url, "--law=watch-oldest"] + short, status: 8)["skipped"].count == 1
    )
    extendLifetime(proxy)
    #expect(try await etcd.get(.all).pairs == etcd.get(.all, .revision(2)).pairs)
    extendLifetime(cluster)
  }

  @Test func `two members that each lead their cluster alone are not linearizable`() throws {
    let same = ["--initial-advertise-peer-urls=http://m1:1", "--initial-cluster=m1=http://m1:1"]
    let halves = try (0..<2).map { _ in try ServerCluster.running(1, [serverPrograms[0]], same) }
    let verdicts = try Verdicts(halves.flatMap(\.endpoints) + short + ["--law=linear"], status: 4)
    #expect(verdicts["broken"] == ["linearizable"])
    extendLifetime(halves)
  }

  @Test func `a server with other limits breaks that law, unless they are named`() throws {
    let cluster = try ServerCluster.running(1, [serverPrograms[0]], ["--max-txn-ops=64"])
    let words = cluster.endpoints + short + ["--law=limits"]
    #expect(try Verdicts(words, status: 4)["broken"] == ["limits"])
    #expect(try Verdicts(words + ["--max-txn-ops=64"])["holds"] == ["limits"])
    extendLifetime(cluster)
  }

  @Test(arguments: serverPrograms)
  func `bench sends as many requests as it counts, and leaves nothing`(program: String) async throws
  {
    let cluster = try ServerCluster.running(1, [program])
    let run = try Tool.assay(
      "bench",
      cluster.endpoints[0],
      "--total=50",
      "--clients=5",
      "--keys=20",
      "--timeout=120",
      "-w",
      "json"
    )
    #expect(
      run.status == 0 && run.output.matches(of: /"name":"\w+","count":50,/).count == 6,
      "\(run)"
    )
    let etcd = try await EtcdClient(cluster.endpoints)
    let (keys, leases) = (try await etcd.get(.all), try await etcd.leases())
    // Puts, keys to read, transactions, puts to watch, and the deletion.
    #expect(keys.revision == [50, 20, 50, 10, 1].reduce(1, +) && keys.count + leases.count == 0)
    extendLifetime(cluster)
  }

  @Test func `the examples in the help work`() throws {
    let cluster = try ServerCluster.running()
    for example in Command.conform.examples + Command.bench.examples {
      let words = example.line.replacing("127.0.0.1:2379", with: cluster.endpoints[0]).split(
        separator: " "
      )
      let run = try Tool.assay(
        words.map(String.init) + (words[0] == "conform" ? short : [short[1]])
      )
      #expect(run.status == 0 && !run.output.isEmpty, "\(run)")
    }
    extendLifetime(cluster)
  }
}

private let faultyServer = ProcessInfo.processInfo.environment["ASSAYD_WITH_MUTANTS"]

/// Tests servers with injected bugs; `Tools/check planted` builds them and runs this suite.
@Suite(.deadline, .enabled(if: faultyServer != nil, "Tools/check planted runs it"))
struct PlantedFaultTests {
  @Test(arguments: [
    ("mvcc limitBeforeSort", "range"), ("mvcc countAfterFilters", "range"),
    ("mvcc ignoredLeaseIsLost", "put"), ("mvcc missingValueIsEmpty", "txn"),
    ("mvcc compareTriesOneKey", "txn"), ("mvcc idleTransactionTakesRevision", "revisions"),
    ("mvcc compactRevisionIsCompacted", "compaction"),
    ("mvcc compactedRevisionIsRead", "compaction"),
    ("mvcc deletedKeyStaysAttached", "lease-keys"), ("lease renewLeavesDeadline", "lease-renewal"),
    ("watch startIsNext", "watch-resumable"), ("watch prevKVAtEvent", "watch-events"),
    ("watch lastFragmentMarked", "watch-fragments"),
  ])
  func `a planted fault is found, and shown in a few commands`(mutant: String, law: String) throws {
    let cluster = try ServerCluster.running(
      1,
      ["ASSAY_MUTANT=" + mutant, try #require(faultyServer)]
    )
    // If the machine stalls for two seconds, the law cannot detect that a lease expired early.
    let verdicts = try Verdicts(
      cluster.endpoints + ["--law", law, "--timeout=5"],
      status: 4,
      attemptCount: law == "lease-renewal" ? 3 : 1
    )
    let commands = try #require(verdicts.laws.first?.commands)
    #expect(commands.count <= 12 && verdicts.leftovers.isEmpty, "\(commands)")
    extendLifetime(cluster)
  }
}
