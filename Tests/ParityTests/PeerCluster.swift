import Foundation
import ToolDriver

/// Whether an error is one with which etcd refuses a new member until all have been connected for 5 s.
func isTooEarly(_ error: String) -> Bool {
  error.contains("unhealthy cluster") || error.contains("member not found")
}

/// Three real servers that form one cluster; they die with this value.
final class PeerCluster {
  /// One of the servers, running or not.
  final class Member {
    let name: String
    let clientURL: String
    let peerURL: String
    fileprivate var process: Process?

    fileprivate init(name: String, port: Int) {
      self.name = name
      clientURL = "http://127.0.0.1:\(port)"
      peerURL = "http://127.0.0.1:\(port + 1)"
    }
  }

  /// Folder that holds the data directories `m1`, `m2` and `m3`.
  let folder: String
  let members: [Member]
  private let release: Release

  /// Describes a cluster in a folder; nothing runs yet.
  init(
    _ release: Release,
    in folder: String,
    names: [String] = ["m1", "m2", "m3"],
    firstPort: Int? = nil
  ) {
    self.release = release
    self.folder = folder
    members = names.enumerated().map { place, name in
      Member(name: name, port: firstPort.map { $0 + 2 * place } ?? Ports.takeTwo())
    }
  }

  deinit { kill() }

  /// Folders of the release's programs, for commands that are run as a shell would.
  var searchPath: String {
    URL(fileURLWithPath: release.program("etcd")).deletingLastPathComponent().path
      + ":" + (ProcessInfo.processInfo.environment["PATH"] ?? "/usr/bin:/bin")
  }

  /// Which program runs a member.
  enum Program {
    /// The release's own server.
    case etcd
    /// Ours in its place.
    case assayd
  }

  /// Starts some members, by their places, and waits until each knows a leader.
  func start(_ places: Int..., program: Program = .etcd, options: [String] = []) throws {
    for place in places {
      let member = members[place]
      let words =
        [
          "--name", member.name, "--data-dir", "\(folder)/\(member.name)", "--logger", "zap",
          "--log-level", "error", "--snapshot-count", "100",
          "--listen-client-urls", member.clientURL, "--advertise-client-urls", member.clientURL,
          "--listen-peer-urls", member.peerURL, "--initial-advertise-peer-urls", member.peerURL,
          "--initial-cluster", members.map { "\($0.name)=\($0.peerURL)" }.joined(separator: ","),
        ] + options
      switch program {
      case .etcd: member.process = try launch(release.program("etcd"), words)
      case .assayd:
        let emulated = ["--etcd-version", release.rawValue]
        member.process = try launch(Tool.path(of: "assayd"), words + emulated)
      }
    }
    for place in places where places.count > 1 { try waitForLeader(place) }
  }

  /// Starts etcd on the given members and expects it to fail, which leaves an empty database.
  func failToStart(_ places: Int...) throws {
    for place in places {
      let member = members[place]
      try run(
        "! timeout 60 etcd --data-dir \(member.name) --listen-peer-urls \(member.peerURL)"
          + " --listen-client-urls \(member.clientURL) --advertise-client-urls \(member.clientURL)"
      )
    }
  }

  /// Runs a command line of a recovery that ends with a server which stays.
  func run(server line: String, for place: Int) throws {
    members[place].process = try launch("/bin/sh", ["-c", "cd '\(folder)' && exec \(line)"])
  }

  /// Runs a command line of a recovery to its end.
  func run(_ line: String) throws {
    let run = try Tool.run(
      "/bin/sh",
      ["-c", "cd '\(folder)' && assay() { '\(Tool.path)' \"$@\"; }; \(line)"],
      environment: environment
    )
    // `assay repair` says 1 for repaired.
    guard run.status == 0 || run.status == 1 && line.hasPrefix("assay repair ") else {
      throw PeerError(description: "\(line): \(run.output)\(run.errors)")
    }
  }

  /// Runs printed commands in order; a server's stays until the end.
  func carryOut(_ commands: [String]) throws {
    for command in commands {
      // `member wait --running` expects the operator to start etcd, so the test starts it.
      if let place = members.firstIndex(where: {
        command == "assay member wait \($0.name) --running"
      }),
        !isRunning(place)
      {
        try start(place)
        try waitForLeader(place)
      }
      guard command.hasPrefix("etcd ") else {
        try runUntilHealthy(command)
        continue
      }
      guard let place = members.firstIndex(where: { command.contains("--name \($0.name) ") }) else {
        throw PeerError(description: "no member for \(command)")
      }
      try run(server: command, for: place)
      try waitForLeader(place)
    }
  }

  /// Repeats a command while etcd says that it is too early, as the steps tell.
  private func runUntilHealthy(_ command: String) throws {
    for _ in 0..<15 {
      do {
        return try run(command)
      } catch let error as PeerError where isTooEarly(error.description) {
        Thread.sleep(forTimeInterval: 1)
      }
    }
    try run(command)
  }

  private var environment: [String: String] { ["PATH": searchPath, "ETCDCTL_API": "3"] }

  private func launch(_ program: String, _ words: [String]) throws -> Process {
    let process = Process()
    process.executableURL = URL(fileURLWithPath: program)
    process.arguments = words
    process.environment = ProcessInfo.processInfo.environment.merging(environment) { $1 }
    process.standardError = FileHandle.nullDevice
    process.standardOutput = FileHandle.nullDevice
    try process.run()
    return process
  }

  /// Ends some members, by their places, as a power cut would; without places all.
  func kill(_ places: Int...) {
    for place in places.isEmpty ? Array(members.indices) : places {
      guard let process = members[place].process, process.isRunning else { continue }
      Foundation.kill(process.processIdentifier, SIGKILL)
      process.waitUntilExit()
    }
  }

  /// Whether the server of a member runs.
  func isRunning(_ place: Int) -> Bool { members[place].process?.isRunning == true }

  /// Runs `etcdctl` against a member and returns what it prints.
  @discardableResult
  func control(_ place: Int, _ words: String...) throws -> String {
    let run = try Tool.run(
      release.program("etcdctl"),
      ["--endpoints", members[place].clientURL] + words,
      environment: environment
    )
    guard run.status == 0 else {
      throw PeerError(description: "etcdctl \(words.joined(separator: " ")): \(run.errors)")
    }
    return run.output
  }

  /// Puts a key, and commits each database by a backup: `KEY0.db` to `KEY2.db`.
  func putAndBackUp(_ key: String) throws {
    try control(0, "put", key, "value of \(key)")
    for place in members.indices {
      // The read waits for the entry.
      try control(place, "get", key)
      try control(place, "snapshot", "save", "\(folder)/\(key)\(place).db")
    }
  }

  /// Kills all members once the given ones have applied and committed every write.
  ///
  /// A kill right after a write can leave 3.5.1 with an index but not its row (etcd#13766).
  func commitAndKill(_ places: Int...) throws {
    for place in places {
      try control(place, "get", "any")
      try control(place, "snapshot", "save", "\(folder)/commit.db")
    }
    kill()
  }

  /// Waits until a member knows a leader.
  func waitForLeader(_ place: Int) throws {
    for _ in 0..<300 {
      guard members[place].process?.isRunning != false else {
        throw PeerError(description: "\(members[place].name) ended")
      }
      do {
        let status = try control(place, "endpoint", "status", "-w", "json")
        if status.contains("\"leader\":"), !status.contains("\"leader\":0,") { return }
      } catch is PeerError {
        // It does not answer yet.
      }
      Thread.sleep(forTimeInterval: 0.1)
    }
    throw PeerError(description: "\(members[place].name) has no leader after 30 s")
  }

  /// Puts keys through each member at once until they are killed; each key that was confirmed goes
  /// into the file `confirmed`.
  func putUntilKilled() throws -> [Process] {
    try members.map { member in
      let put = "\(release.program("etcdctl")) --endpoints \(member.clientURL) put"
      let line = """
        i=0; while i=$((i+1)); \(put) \(member.name)/$i "value $i" >/dev/null 2>&1; do \
        echo \(member.name)/$i >>'\(folder)/confirmed'; done
        """
      return try launch("/bin/sh", ["-c", line])
    }
  }

  /// Keys that were confirmed to a client of ``putUntilKilled()``.
  func confirmedKeys() throws -> Set<String> {
    let text = try String(contentsOfFile: folder + "/confirmed", encoding: .utf8)
    return Set(text.split(separator: "\n").map(String.init))
  }

  /// All keys of a member.
  func keys(_ place: Int) throws -> Set<String> {
    let text = try control(place, "get", "", "--prefix", "--keys-only")
    return Set(text.split(separator: "\n").map(String.init))
  }
}
