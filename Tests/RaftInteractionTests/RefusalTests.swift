internal import DataDriven
internal import RaftInteraction
import TestRunning
import Testing

/// Commands that make etcd-io/raft panic, so no transcript can contain its answer.
@Suite(.deadline)
struct RefusalTests {
  private var environment = InteractionEnvironment()

  private mutating func run(_ commands: String) throws -> [String] {
    let file = try DirectiveFile(parsing: commands.replacing(";", with: "\n----\n\n") + "\n----\n")
    return try file.directives.map { try environment.run($0) }
  }

  @Test(arguments: [
    (
      "read-only=lease-based",
      "CheckQuorum must be enabled when ReadOnlyOption is ReadOnlyLeaseBased"
    ),
    ("inflight=0", "max inflight messages must be greater than 0"),
    ("max-size-per-msg=9 max-inflight-bytes=8", "max inflight bytes must be >= max message size"),
  ])
  mutating func `settings that contradict each other make no node`(
    settings: String,
    reason: String
  ) throws {
    #expect(try run("add-nodes 1 \(settings);raft-state") == [reason, "ok"])
  }

  @Test mutating func `a node that cannot apply an entry stops, and the others go on`() throws {
    _ = try run("log-level warn;add-nodes 1 voters=(1) index=2;add-nodes 1 voters=(2) index=2")
    _ = try run("campaign 1;stabilize log-level=none;propose-conf-change 1 v1=true\nr1")
    #expect(try run("stabilize log-level=none") == ["removed all voters"])
    #expect(throws: DirectiveFault.self) { try run("process-ready 1") }
    #expect(throws: DirectiveFault.self) { try run("deliver-msgs 1") }
    let states = try run("campaign 2;stabilize log-level=none;raft-state")
    #expect(states.last?.contains("2: StateLeader") == true)
  }

  @Test mutating func `a proposal that two followers send to each other comes to an end`() throws {
    _ = try run("log-level warn;add-nodes 3 voters=(1,2,3) index=2;campaign 1;stabilize")
    // Each takes the other for the leader, because it has received a snapshot from it.
    _ = try run("send-snapshot 2 3;send-snapshot 3 2;deliver-msgs 2 3;propose 2 x")
    #expect(throws: DirectiveFault.self) { try run("stabilize 2 3") }
  }

  @Test mutating func `entries that are not applied cannot be compacted`() throws {
    _ = try run("add-nodes 1 voters=(1) index=2;campaign 1;stabilize;propose 1 x;process-ready 1")
    #expect(throws: DirectiveFault.self) { try run("compact 1 4") }
    #expect(try run("stabilize;compact 1 4").last == "log is empty: first index=5, last index=4")
  }
}
