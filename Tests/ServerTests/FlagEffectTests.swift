import BackendStore
import EtcdMember
import Foundation
import HTTPDriver
import SystemIO
import TestRunning
import TestSupport
import Testing
import ToolDriver

@testable import ServerProgram

/// Flags change what a server does, and its metrics count it.
@Suite(.deadline, .serialized)
struct FlagEffectTests {
  private func options(_ words: String...) throws -> ServerOptions {
    try ServerOptions(ServerSettings(words, []) { _ in [] })
  }

  @Test func `every flag of the specification is known`() throws {
    let text = try String(
      contentsOfFile: Repository.path("Sources/Service/wire.md"),
      encoding: .utf8
    )
    let start = try #require(text.range(of: "### Member\n")).upperBound
    let end = try #require(text.range(of: "### Features\n")).lowerBound
    let names = text[start..<end].split(separator: "\n").filter { $0.hasPrefix("| `") }
      .map { String($0.split(separator: "`")[1]) }
    #expect(names.count > 140)
    let settings = try ServerSettings([])
    #expect(names.filter { settings.flag(named: $0) == nil } == [])
  }

  @Test func `zero stands for the default, and defaults are those of the release`() throws {
    let server = try options(
      "--etcd-version=3.4.23",
      "--backend-batch-limit=0",
      "--backend-batch-interval=0s",
      "--compaction-batch-limit=0",
      "--watch-progress-notify-interval=0",
      "--max-wals=7"
    )
    let member = try server.member(.found(server.initialCluster))
    #expect(member.backend.batchLimit == 10_000 && member.commitMilliseconds == 100)
    #expect(member.compactionRowCount == 1_000 && member.watchProgressMilliseconds == 600_000)
    #expect(member.keptSegmentCount == 7 && member.keptSnapshotCount == 5 && !member.preVote)
  }

  @Test func `what a server cannot do is refused or reported`() throws {
    #expect(try options("--enable-pprof", "--logger=zap").ignoredFlags == ["enable-pprof"])
    for (first, second) in [
      ("--proxy", "on"), ("--enable-v2", "--etcd-version=3.6.0"),
      ("--enable-v2", "--v2-deprecation=write-only"), ("--discovery=http://a", "--discovery-srv=b"),
    ] {
      #expect(throws: SettingsProblem.self) { try options(first, second) }
    }
  }

  @Test func `an empty kind of token turns tokens off`() throws {
    let server = try options("--auth-token=")
    #expect(try !server.member(.found(server.initialCluster)).usesTokens)
  }

  @Test func `a feature follows its own gate, else its older flag, else the gate of its stage`()
    throws
  {
    let gates = try options(
      "--feature-gates=AllAlpha=true,CompactHashCheck=false,LeaseCheckpoint=true",
      "--experimental-initial-corrupt-check=false",
      "--experimental-enable-lease-checkpoint=false"
    ).gates
    #expect(gates[.setMemberLocalAddr] && gates[.leaseCheckpoint] && gates[.fastLeaseKeepAlive])
    #expect(!gates[.compactHashCheck] && !gates[.initialCorruptCheck])
  }

  @Test func `a changed feature gate without effect is logged`() throws {
    let gates = "PriorityRequest=true,FastLeaseKeepAlive=true,LeaseCheckpoint=true"
    let cluster = try ServerCluster(1, options: ["--feature-gates=" + gates])
    try cluster.startAll()
    let lines = try cluster.log(0).split(separator: "\n")
    #expect(lines.compactMap { String($0).jsonValue("feature-gate") } == ["PriorityRequest"])
  }

  @Test func `the logs are where the flags say, also after a restart`() throws {
    let scratch = try Scratch()
    let cluster = try ServerCluster(
      1,
      options: [
        "--wal-dir=\(scratch.path)/a/b/", "--log-outputs=\(scratch.path)/out",
        "--log-format=console",
        "--enable-grpc-gateway=false", "--enable-v2",
      ]
    )
    for status in [201, 200] {
      try cluster.start(0)
      let client = try WebClient(cluster.members[0].clientURL)
      #expect(try client.send("PUT /v2/keys/a").status == status)
      #expect(try client.send("POST /v3/maintenance/status {}").status == 404)
      cluster.signal(0, SIGKILL)
    }
    #expect(!FileManager.default.fileExists(atPath: cluster.directory(0) + "/member/wal"))
    #expect(try scratch.text("out").ranges(of: "\tready to serve client requests\t").count == 2)
  }

  @Test func `a full log file is renamed, and only its oldest copies are removed`() throws {
    let scratch = try Scratch()
    let kept = ["a-2001-01-01T00-00-00.000.log", "a-notes.log", "b-2000-01-01T00-00-00.000.log"]
    for name in kept + ["a-2000-01-01T00-00-00.000.log"] { try scratch.write([], to: name) }
    try scratch.write(Array(repeating: 10, count: 1 << 20), to: "a.log")
    let log = try options(
      "--log-outputs=\(scratch.path)/a.log",
      "--enable-log-rotation",
      #"--log-rotation-config-json={"maxsize":1,"maxbackups":2}"#
    ).openLog()
    log(.info, "new")
    let names = try FileManager.default.contentsOfDirectory(atPath: scratch.path)
    #expect(names.count == 5 && kept.allSatisfy(names.contains))
    #expect(try scratch.text("a.log").hasPrefix("{"))
  }

  @Test func `metrics and v2 statistics count the work and the traffic of a member`() throws {
    let cluster = try ServerCluster(2, options: ["--metrics=extensive", "--enable-v2"])
    defer { cluster.signal(0, SIGKILL) }
    for place in 0..<2 { try cluster.start(place) }
    let clients = try cluster.members.map { try WebClient($0.clientURL) }
    let client = clients[0]
    try client.wait { try client.send(#"POST /v3/lease/grant {"TTL":900}"#).status == 200 }
    for line in ["GET /readyz", "GET /v2/keys/none"] { try client.send(line) }
    for name in [
      "etcd_network_active_peers", "etcd_network_peer_sent_bytes_total",
      "etcd_network_peer_received_bytes_total", "etcd_network_peer_round_trip_time_seconds_count",
      "etcd_server_apply_duration_seconds_count", "etcd_server_range_duration_seconds_count",
      "etcd_debugging_lease_ttl_total_count", "etcd_server_healthchecks_total",
      "grpc_server_handling_seconds_count", "etcd_http_failed_total",
    ] {
      try client.wait {
        try client.send("GET /metrics").text.split(separator: "\n").contains {
          $0.hasPrefix(name) && !$0.hasSuffix(" 0")
        }
      }
    }
    for (path, field) in [
      ("leader", "success"), ("self", "sendAppendRequestCnt"), ("self", "recvAppendRequestCnt"),
    ] {
      let counted = try Regex(field + ".:[1-9]")
      try client.wait {
        try clients.contains { try $0.send("GET /v2/stats/" + path).text.contains(counted) }
      }
    }
  }
}
