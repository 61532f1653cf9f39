import Foundation
import TestRunning
import TestSupport
import Testing
import ToolDriver

@testable import Explaining

/// The commands that explanations print in general form, carried out on damaged directories.
@Suite(.deadline, .serialized, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct AdviceTests {
  private let scratch: Scratch
  private let member: AdvisedMember

  /// Makes a directory with a few keys and stops its server.
  init() throws {
    scratch = try Scratch()
    member = try AdvisedMember(name: "a", directory: scratch.path("a"))
    member.words["NEW"] = scratch.path("new")
    try member.start()
    for number in 1...20 { try member.control("put", "key\(number)", "value\(number)") }
  }

  @Test func `a database that is gone is made anew from the log`() throws {
    member.stop()
    try Data().write(to: URL(fileURLWithPath: scratch.path("a/member/snap/db")))
    try member.followPlan(of: .recover)
    #expect(try member.control("get", "key20", "--print-value-only") == "value20\n")
  }

  @Test func `a damaged log is left behind with the database of its member`() throws {
    // The server commits its last batch within 100 ms.
    Thread.sleep(forTimeInterval: 1)
    member.stop()
    try damageLog()
    try member.followPlan(of: .recover, adding: " --accept-loss")
    #expect(try member.control("get", "key20", "--print-value-only") == "value20\n")
  }

  @Test func `a backup is restored`() throws {
    member.words["BACKUP"] = scratch.path("backup.db")
    member.words["CLUSTER"] = "a=\(member.peer)"
    try member.control("snapshot", "save", scratch.path("backup.db"))
    try member.control("put", "later", "lost")
    member.stop()
    try member.follow(.restoreBackup)
    #expect(try member.control("get", "key20", "--print-value-only") == "value20\n")
    #expect(try member.control("get", "later", "--print-value-only") == "")
  }

  @Test func `a database at its quota takes writes again`() throws {
    member.flags = ["--quota-backend-bytes", "1048576"]
    try member.start()
    let value = String(repeating: "x", count: 100_000)
    #expect(throws: PeerError.self) {
      for _ in 0..<40 { try member.control("put", "large", value) }
    }
    #expect(throws: PeerError.self) { try member.control("put", "small", "x") }
    try member.follow(.makeRoom)
    try member.control("put", "small", "x")
  }

  @Test func `a member is replaced by the others, and one that is left goes on alone`() throws {
    let (b, c) = try (grow("b"), grow("c"))
    c.stop()
    let id = try #require(
      try member.control("member", "list").split(separator: "\n")
        .first { $0.contains(", c, ") }?.prefix { $0 != "," }
    )
    c.words["ID"] = String(id)
    c.words["ENDPOINT"] = member.client
    try c.follow(.replaceMember)
    #expect(try c.control("get", "key20", "--print-value-only") == "value20\n")

    b.stop()
    c.stop()
    member.stop()
    try member.followPlan(of: .goOnAlone, adding: " --accept-loss")
    #expect(try member.control("member", "list").split(separator: "\n").count == 1)
    #expect(try member.control("get", "key20", "--print-value-only") == "value20\n")
  }

  /// Adds a member to the first one's cluster.
  private func grow(_ name: String) throws -> AdvisedMember {
    let new = try AdvisedMember(name: name, directory: scratch.path(name))
    let answer = try addMember(name, new.peer)
    let cluster = try #require(answer.firstMatch(of: /ETCD_INITIAL_CLUSTER="([^"]+)"/)).output.1
    new.flags = ["--initial-cluster-state", "existing", "--initial-cluster", String(cluster)]
    try new.start()
    new.flags = []
    return new
  }

  /// Adds a member; a cluster refuses that until all its members have been connected for 5 s.
  private func addMember(_ name: String, _ peer: String) throws -> String {
    for _ in 0..<20 {
      do {
        return try member.control("member", "add", name, "--peer-urls=\(peer)")
      } catch let error as PeerError where isTooEarly(error.description) {
        Thread.sleep(forTimeInterval: 0.5)
      }
    }
    return try member.control("member", "add", name, "--peer-urls=\(peer)")
  }

  /// Flips a byte in the middle of the log's records.
  private func damageLog() throws {
    let folder = scratch.path("a/member/wal/")
    let names = try FileManager.default.contentsOfDirectory(atPath: folder).sorted()
    let url = URL(fileURLWithPath: folder + (try #require(names.first { $0.hasSuffix(".wal") })))
    var bytes = Array(try Data(contentsOf: url))
    let end = bytes.countBeforeZeros - 1
    bytes[end / 2] ^= 0xff
    try Data(bytes).write(to: url)
  }
}

/// A member whose owner follows advice: fills in the capital words and runs the commands.
private final class AdvisedMember {
  let client: String
  let peer: String
  /// What the owner knows, by the word that stands for it.
  var words: [String: String]
  /// Flags of the server besides its addresses.
  var flags: [String] = []
  private let release = Release.v3_5
  private var server: Process?

  init(name: String, directory: String) throws {
    let port = Ports.takeTwo()
    client = "http://127.0.0.1:\(port)"
    peer = "http://127.0.0.1:\(port + 1)"
    words = ["NAME": name, "DIR": directory, "URL": peer, "ENDPOINT": client]
  }

  deinit { stop() }

  func stop() {
    guard let server, server.isRunning else { return }
    kill(server.processIdentifier, SIGKILL)
    server.waitUntilExit()
  }

  func start() throws {
    try start(["--name", words["NAME"] ?? "", "--data-dir", words["DIR"] ?? ""])
  }

  /// Follows advice whose last command shows a plan: carries that out, and starts the server.
  func followPlan(of advice: Advice, adding options: String = "") throws {
    let plan = try #require(advice.commands.last)
    let commands = advice.commands.dropLast() + [plan + " --in-place" + options]
    try follow(Advice(advice.text, commands + ["etcd --name NAME --data-dir DIR"]))
  }

  /// Runs the commands of a piece of advice; what they print is at hand for the next ones.
  func follow(_ advice: Advice) throws {
    for (position, command) in advice.commands.enumerated() {
      let line = command.replacing(/\b[A-Z][A-Z]+\b/) { match in
        words[String(match.output)] ?? String(match.output)
      }
      if line.hasPrefix("etcd ") {
        // A learner answers only after the next command has promoted it.
        let isLearner =
          advice.commands.dropFirst(position + 1).first?.hasPrefix("assay member replace") == true
        try start(line.split(separator: " ").dropFirst().map(String.init), waits: !isLearner)
        continue
      }
      let folder = URL(fileURLWithPath: release.program("etcd")).deletingLastPathComponent().path
      let script = "PATH='\(folder)':$PATH; assay() { '\(Tool.path)' \"$@\"; }; \(line)"
      var run = try Tool.run("/bin/sh", ["-c", script])
      for _ in 0..<15 where line.contains(" member add ") && isTooEarly(run.errors) {
        Thread.sleep(forTimeInterval: 1)
        run = try Tool.run("/bin/sh", ["-c", script])
      }
      // `assay verify` may find errors, and `assay repair` says 1 for repaired.
      let isDone = run.status == 1 && line.hasPrefix("assay repair")
      guard run.status == 0 || isDone || line.hasPrefix("assay verify") else {
        throw PeerError(description: "\(line): \(run.errors)")
      }
      if let cluster = run.output.firstMatch(of: /ETCD_INITIAL_CLUSTER="([^"]+)"/) {
        words["CLUSTER"] = String(cluster.output.1)
      }
      if let revision = run.output.firstMatch(of: /"revision":([0-9]+)/) {
        words["REVISION"] = String(revision.output.1)
      }
    }
  }

  @discardableResult
  func control(_ words: String...) throws -> String {
    let run = try Tool.run(release.program("etcdctl"), ["--endpoints", client] + words)
    guard run.status == 0 else { throw PeerError(description: run.errors) }
    return run.output
  }

  /// Starts the server with the flags that its owner always gives, and waits until it answers.
  private func start(_ arguments: [String], waits: Bool = true) throws {
    stop()
    let process = Process()
    process.executableURL = URL(fileURLWithPath: release.program("etcd"))
    let isNew = !(arguments + flags).contains("--initial-cluster")
    process.arguments =
      arguments + flags + [
        "--listen-client-urls", client, "--advertise-client-urls", client,
        "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer,
      ] + (isNew ? ["--initial-cluster", "\(words["NAME"] ?? "")=\(peer)"] : [])
    process.standardError = FileHandle.nullDevice
    process.standardOutput = FileHandle.nullDevice
    try process.run()
    server = process
    guard waits else { return }
    for _ in 0..<100 where process.isRunning {
      let run = try Tool.run(release.program("etcdctl"), ["--endpoints", client, "get", "key1"])
      if run.status == 0 { return }
      Thread.sleep(forTimeInterval: 0.1)
    }
    throw PeerError(description: "etcd \(arguments.joined(separator: " ")) does not answer")
  }
}
