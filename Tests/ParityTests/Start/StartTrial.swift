import EtcdMessages
import Foundation
import ProtoWire
import Synchronization
import ToolDriver

/// How one real server's start on a directory ended.
enum StartEnd: Equatable, Sendable {
  /// It serves: its revision, its keys, and which of the writes it was asked for was answered
  /// first; nil if none of them was.
  case serves(revision: Int64, keyCount: Int64, firstAnswered: Int?)
  /// It runs and answers nothing.
  case waits
  /// It ended with an error or a panic; its log.
  case ends(isPanic: Bool, log: String)
}

/// Starts one server on one directory and watches it until it serves, ends or has had its time.
struct StartTrial {
  /// Release to start.
  var release: ServerRelease
  /// Data directory.
  var path: String
  /// Writes to ask for, one after the other.
  var writeCount = 1
  /// Whether no more writes are asked for once one was answered.
  var stopsAtAnswer = true
  /// Seconds that a server may take to serve.
  var patience = 10.0
  /// Revision whose HashKV is asked for and written to `<path>.hash`; nil for none.
  var hashRevision: Int64?
  /// Flags besides addresses and directory.
  var options: [String] = []

  /// Runs the trial; the server is gone afterwards.
  func run() throws -> StartEnd {
    let port = Ports.takeTwo()
    let endpoint = "http://127.0.0.1:\(port)"
    let process = try launch(endpoint, peer: "http://127.0.0.1:\(port + 1)")
    defer { end(process) }
    let deadline = Date(timeIntervalSinceNow: patience)
    while process.isRunning, Date() < deadline {
      if try log().contains("serving client traffic") {
        if let end = try ask(endpoint), process.isRunning { return end }
        break
      }
      Thread.sleep(forTimeInterval: 0.1)
    }
    // A panic under a lock leaves the process hanging.
    let text = try log()
    let isHung = process.isRunning && text.contains("\"level\":\"panic\"")
    guard !process.isRunning || isHung else { return .waits }
    let isPanic = isHung || process.terminationStatus != 1
    return .ends(isPanic: isPanic, log: text)
  }

  private func launch(_ endpoint: String, peer: String) throws -> Process {
    let process = Process()
    process.executableURL = URL(fileURLWithPath: release.program)
    process.arguments =
      [
        "--name", "default", "--data-dir", path, "--listen-client-urls", endpoint,
        "--advertise-client-urls", endpoint, "--listen-peer-urls", peer,
        "--initial-advertise-peer-urls", peer, "--initial-cluster", "default=\(peer)",
      ] + options
    if release.version.hasPrefix("3.4") {
      process.arguments? += ["--logger", "zap", "--log-outputs", "stderr"]
    }
    try Data().write(to: URL(fileURLWithPath: path + ".log"))
    process.standardError = try FileHandle(forWritingTo: URL(fileURLWithPath: path + ".log"))
    process.standardOutput = FileHandle.nullDevice
    try process.run()
    return process
  }

  private func log() throws -> String {
    String(decoding: try Data(contentsOf: URL(fileURLWithPath: path + ".log")), as: UTF8.self)
  }

  private func end(_ process: Process) {
    guard process.isRunning else { return }
    kill(process.processIdentifier, SIGKILL)
    process.waitUntilExit()
  }

  /// What the server answers; nil if it ends meanwhile.
  private func ask(_ endpoint: String) throws -> StartEnd? {
    var client = GRPCClient(endpoint)
    client.patience = 4
    let range = RangeRequest.with {
      ($0.key, $0.rangeEnd, $0.serializable, $0.countOnly) = ([0], [0], true, true)
    }
    let answer: RangeResponse
    do {
      guard
        let response = try client.call("etcdserverpb.KV/Range", range, as: RangeResponse.self)
          .response
      else { return .serves(revision: 0, keyCount: 0, firstAnswered: 1) }
      answer = response
      if let hashRevision {
        let request = HashKVRequest.with { $0.revision = hashRevision }
        let hash = try client.call(
          "etcdserverpb.Maintenance/HashKV",
          request,
          as: HashKVResponse.self
        )
        let text = hash.response.map { "\($0.hash)" } ?? hash.refusal ?? ""
        try Data(text.utf8).write(to: URL(fileURLWithPath: path + ".hash"))
      }
    } catch is PeerError { return nil }
    var first: Int?
    for number in 1...writeCount where first == nil || !stopsAtAnswer {
      client.patience = number == 1 ? 2 : 0.6
      let put = PutRequest.with { ($0.key, $0.value) = (Array("key-\(number % 7)".utf8), [1]) }
      do {
        _ = try client.call("etcdserverpb.KV/Put", put, as: PutResponse.self)
        first = first ?? number
      } catch is PeerError { continue }
    }
    // The server commits its last batch within 100 ms.
    if !stopsAtAnswer { Thread.sleep(forTimeInterval: 0.5) }
    return .serves(
      revision: answer.header?.revision ?? 0,
      keyCount: answer.count,
      firstAnswered: first
    )
  }

  /// The lower of two ports that no other test of this run uses.
  private static func takePorts() -> Int {
    lastPort.withLock { port in
      port = port >= 22_998 ? 18_000 : port + 2
      return port
    }
  }

  private static let lastPort = Mutex(
    18_000 + 2 * Int(ProcessInfo.processInfo.processIdentifier % 2000)
  )
}

extension StartTrial {
  /// Leaves the directory of a member that was killed after some forty writes.
  static func member(
    _ release: ServerRelease,
    _ path: String,
    hasSnapshots: Bool
  ) throws -> String {
    var trial = StartTrial(release: release, path: path)
    trial.options = hasSnapshots ? ["--snapshot-count", "10"] : []
    trial.writeCount = 40
    trial.stopsAtAnswer = false
    trial.patience = 60
    guard case .serves = try trial.run() else { throw PeerError(description: "no server") }
    // What is preallocated stays, as far as a write may reach; copies are quicker without the rest.
    let member = DamagedMember(path: path)
    for segment in try member.segments() {
      try member.editRecords(segment) { $0 += [UInt8](repeating: 0, count: 16_384) }
    }
    return path
  }
}
