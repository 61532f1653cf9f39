import Foundation
import PropertyTesting
import RepairLaws
import TestRunning
import TestSupport
import Testing
import ToolDriver

/// Members on other hosts, and their digests, are judged as their directories are.
@Suite(.deadline)
struct HostLawTests {
  private static let names = ["m1", "m2", "m3"]

  /// Returns the lines `path = value` of a JSON value, without some fields.
  private static func lines(_ value: Any, at path: String = "", without: Set<String>) -> [String] {
    if let fields = value as? [String: Any] {
      return fields.keys.sorted().filter { !without.contains($0) }.flatMap { name in
        lines(fields[name] ?? "", at: "\(path).\(name)", without: without)
      }
    }
    guard let items = value as? [Any] else { return ["\(path) = \(value)"] }
    return items.enumerated().flatMap { lines($1, at: "\(path)[\($0)]", without: without) }
  }

  /// Runs a command that prints JSON, and names each member by its folder alone.
  private static func result(_ command: String, _ hosts: Hosts, without: Set<String>) throws
    -> [String]
  {
    let run = try hosts.run("cd c && assay \(command) -w json")
    let text = run.output.replacing(/ssh:\/\/\w+/, with: "")
      .replacing(hosts.scratch.path("c") + "/", with: "").replacing(".digest", with: "")
    let json = try JSONSerialization.jsonObject(with: Data(text.utf8))
    return ["status \(run.status)"] + lines(json, without: without)
  }

  private static func hold(_ found: [String], _ wanted: [String], _ way: String, _ choices: Choices)
    throws
  {
    let (more, fewer) = (
      found.filter { !wanted.contains($0) }, wanted.filter { !found.contains($0) }
    )
    try choices.hold(found == wanted, "\(way): \(more.prefix(4)); on disk: \(fewer.prefix(4))")
  }

  @Test func `ssh and digests give the findings, histories and best member of the directories`()
    throws
  {
    try Law("other hosts are judged as local paths are", cases: 4) { choices in
      let hosts = try Hosts(withMembers: false)
      try Outage.write(to: hosts.scratch.path("c"), arePeersSound: false, choices)
      // A member is mended and graded on its own host, and requests stay there. A digest has no keys.
      let steps: Set = [
        "repair", "summary", "steps", "source", "request", "grade",
      ]
      let keys: Set = [
        "key", "observed", "expected", "unproven", "covered", "consequence", "row", "text",
      ]
      let folder = hosts.scratch.path("c")
      let own = "verify " + Self.names.map { "\(folder)/\($0)" }.joined(separator: " ")
      let far = "verify " + Self.names.map { "ssh://\($0)\(folder)/\($0)" }.joined(separator: " ")
      try Self.hold(
        Self.result(far, hosts, without: steps),
        Self.result(own, hosts, without: steps),
        "by ssh",
        choices
      )
      for name in Self.names {
        _ = try hosts.run("cd c && assay digest --with-errors \(name) \(name).digest")
      }
      try Self.hold(
        Self.result("verify m1.digest m2.digest m3.digest", hosts, without: steps.union(keys)),
        Self.result(own, hosts, without: steps.union(keys)),
        "by digests",
        choices
      )
    }.checkSeeded()
  }

  @Test func `the commands that a refusal advises reach the other hosts as the refused one has`()
    throws
  {
    let hosts = try Hosts()
    let other = "ssh://cp\(hosts.scratch.path("m1"))"
    let refusal = try hosts.run(
      "truncate -s 30000 m2/member/wal/*.wal && assay repair m2 \(other) --rsh 'ssh -p 2222'"
    )
    let commands = refusal.output.matches(of: /assay repair [^;]*?(?=;|\. |\n)/).map(\.output)
    try #require(refusal.status == 4 && commands.count == 2, "\(refusal)")
    #expect(commands.allSatisfy { $0.contains("--rsh 'ssh -p 2222'") }, "\(commands)")
  }

  @Test func `the printed restore runs with the options that reach the hosts`() throws {
    let hosts = try Hosts()
    let source = "ssh://cp\(hosts.scratch.path("m1"))/member/snap/db"
    let run = try hosts.run(
      "assay restore \(source) --data-dir new --accept-loss --rsh 'ssh -p 2222'"
    )
    #expect(run.output.contains("has later ones"), "\(run)")
    #expect(try run.status == 0 && hosts.run("assay verify new").status == 0, "\(run)")
  }

  @Test func `no step is printed that gives up a member whose host does not answer`() throws {
    let hosts = try Hosts()
    let far = "ssh://cp\(hosts.scratch.path("m3")) --rsh false"
    _ = try hosts.run("truncate -s 30000 m2/member/wal/*.wal")
    let run = try hosts.run("assay verify m1 m2 " + far)
    #expect(run.status == 8 && run.output.contains("Change nothing before ssh://cp"), "\(run)")
    #expect(!run.output.contains("(set -e"), "\(run)")
  }

  @Test func `a repair with other hosts loses what one with their directories loses`() throws {
    try Law("other hosts mend as local paths do", cases: 4) { choices in
      let hosts = try Hosts(withMembers: false)
      try Outage.write(to: hosts.scratch.path("c"), arePeersSound: choices.bool(), choices)
      let folder = hosts.scratch.path("c")
      let runs = try ["", "ssh://cp"].enumerated().map { place, host in
        try hosts.run(
          "cd c && assay repair m1 \(host)\(folder)/m2 \(host)\(folder)/m3 --output new\(place)"
        )
      }
      try choices.hold(runs[0].status == runs[1].status, "\(runs)")
      guard runs[0].status == 1 else { return choices.tally("not repaired") }
      // A database that is copied whole may be further on, and the leader sends the rest.
      let revisions = runs.compactMap { $0.output.firstMatch(of: /result: revision (\d+)/) }
      let common = revisions.compactMap { Int($0.output.1) }.min() ?? 0
      let rows = try [0, 1].map {
        try hosts.run("assay export c/new\($0) --revision \(common)")
      }
      if rows.contains(where: { $0.errors.contains("has been compacted") }) {
        try choices.discard()
      }
      try choices.hold(rows[0].status == 0 && rows[0] == rows[1], "\(rows)")
    }.checkSeeded()
  }
}
