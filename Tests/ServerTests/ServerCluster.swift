import Foundation
import Networking
import Synchronization
import Testing
import ToolDriver

/// Servers of one cluster, each a process of its own; they die with this value.
final class ServerCluster {
  /// One of the servers, running or not.
  struct Member {
    let name: String
    var clientURL: String
    var peerURL: String
    var directory: String
    /// The command line before the flags.
    var command = [Tool.path(of: "assayd")]
    fileprivate var process: Process?
  }

  var members: [Member]
  let scratch: Scratch
  /// Serves the clients of a test while the test waits.
  let loop: EventLoop
  private let options: [String]

  /// Prepares a cluster; nothing runs yet.
  init(_ count: Int, options: [String] = []) throws {
    let scratch = try Scratch()
    (self.scratch, self.options, loop) = (scratch, options, try EventLoop())
    members = (1...count).map { number in
      let port = Ports.takeTwo()
      return Member(
        name: "m\(number)",
        clientURL: "http://127.0.0.1:\(port)",
        peerURL: "http://127.0.0.1:\(port + 1)",
        directory: scratch.path("m\(number)")
      )
    }
  }

  deinit {
    for place in members.indices { signal(place, SIGKILL) }
  }

  /// The data directory of a member.
  func directory(_ place: Int) -> String { members[place].directory }

  /// Starts a member, for the first time or again; the last of two equal flags counts.
  func start(_ place: Int, _ flags: [String] = []) throws {
    let member = members[place]
    let process = Process()
    process.executableURL = URL(fileURLWithPath: "/usr/bin/env")
    let own = [
      "--name", member.name, "--data-dir", member.directory,
      "--listen-client-urls", member.clientURL, "--advertise-client-urls", member.clientURL,
      "--listen-peer-urls", member.peerURL, "--initial-advertise-peer-urls", member.peerURL,
      "--initial-cluster", members.map { "\($0.name)=\($0.peerURL)" }.joined(separator: ","),
    ]
    process.arguments = member.command + own + options + flags
    process.standardOutput = FileHandle.nullDevice
    try scratch.write([], to: member.name + ".log")
    let log = URL(fileURLWithPath: scratch.path(member.name + ".log"))
    process.standardError = try FileHandle(forWritingTo: log)
    try process.run()
    members[place].process = process
  }

  /// Starts all members, and waits until they serve clients.
  func startAll() throws {
    for place in members.indices { try start(place) }
    for place in members.indices { try wait(place, toLog: "ready to serve client requests") }
  }

  /// What a member has logged since its last start.
  func log(_ place: Int) throws -> String { try scratch.text(members[place].name + ".log") }

  /// The environment of a running member, as `NAME=value`.
  func environment(_ place: Int) throws -> [String] {
    let path = try processFolder(place) + "/environ"
    let file = try #require(FileHandle(forReadingAtPath: path))
    let bytes = try file.readToEnd() ?? Data()
    return bytes.split(separator: 0).map { String(decoding: $0, as: UTF8.self) }
  }

  /// Sends a signal to a member; one that ends it is waited for.
  func signal(_ place: Int, _ signal: Int32) {
    guard let process = members[place].process, process.isRunning else { return }
    kill(process.processIdentifier, signal)
    guard signal == SIGKILL || signal == SIGTERM else { return }
    process.waitUntilExit()
    members[place].process = nil
  }

  /// Sends SIGTERM to a member, and waits only until it has begun to stop.
  func beginToStop(_ place: Int) throws {
    kill(try #require(members[place].process).processIdentifier, SIGTERM)
    try wait(place, toLog: "received signal")
  }
}

// MARK: - Waiting

extension ServerCluster {
  /// Runs the event loop until a condition holds.
  ///
  /// It times out after two minutes, so that a test cannot hang.
  func wait(_ what: String, until isTrue: () throws -> Bool) throws {
    let deadline = ContinuousClock.now + .seconds(120)
    while try !isTrue() {
      try #require(ContinuousClock.now < deadline, "never true: \(what)\n\(lastLines)")
      loop.after(milliseconds: 20) { [loop] in loop.stop() }
      loop.run()
    }
  }

  /// Waits until the log of a member contains a text.
  func wait(_ place: Int, toLog text: String) throws {
    try wait("\(members[place].name) logs '\(text)'") { try log(place).contains(text) }
  }

  /// Waits until a member ends by itself, and returns its exit status.
  func waitForExit(_ place: Int) throws -> Int32 {
    let process = try #require(members[place].process)
    try wait("\(members[place].name) ends") { !process.isRunning }
    return process.terminationStatus + (process.terminationReason == .exit ? 0 : 128)
  }

  /// Whether a member that has ended did so by a signal.
  func hasEndedBySignal(_ place: Int) -> Bool {
    members[place].process?.terminationReason == .uncaughtSignal
  }

  private var lastLines: String {
    members.indices.compactMap { try? log($0).suffix(1_500) }.joined(separator: "\n")
  }
}

// MARK: - Asking

extension ServerCluster {
  /// Sends a request, and waits for the whole response; its status is 0 if there is none.
  func send(
    _ request: HTTPRequest,
    to url: String,
    _ body: String = "",
    tls: TLSOptions = TLSOptions()
  ) throws -> (status: Int, text: String) {
    var options = HTTPClientOptions()
    (options.tls, options.keptConnectionCountMax, options.connectMilliseconds) = (tls, 0, 60_000)
    let answer = CollectedAnswer()
    HTTPClient(loop, options)
      .send(request, to: try ServerAddress(parsing: url), body: Array(body.utf8), answer)
    try wait("\(request.target) is answered") { answer.isEnded }
    return (answer.status, answer.text)
  }

  /// Calls a method such as `kv/put` at the JSON gateway, until the member is available for it.
  @discardableResult
  func call(_ place: Int, _ method: String, _ body: String = "{}") throws -> String {
    var answer = (status: 0, text: "")
    try wait("\(method) succeeds") {
      answer = try send(HTTPRequest("POST", "/v3/" + method), to: members[place].clientURL, body)
      return answer.status != 503
    }
    try #require(answer.status == 200, "\(method): \(answer.text)\n\(lastLines)")
    return answer.text
  }

  /// The place of a member that says that it leads; all members run.
  func leader() throws -> Int {
    var leader: Int?
    try wait("a member leads") {
      leader = try members.indices.first { place in
        let status = try call(place, "maintenance/status")
        return status.jsonValue("leader") == status.jsonValue("member_id")
      }
      return leader != nil
    }
    return try #require(leader)
  }

  /// The most memory that a member has had at one time, in bytes.
  func peakByteCount(_ place: Int) throws -> Int {
    let status = try String(contentsOfFile: processFolder(place) + "/status", encoding: .utf8)
    let kibibytes = status.firstMatch(of: /VmHWM:\s*(\d+)/).flatMap { Int($0.output.1) }
    return try #require(kibibytes) << 10
  }

  /// The number of descriptors that a member has open.
  func descriptorCount(_ place: Int) throws -> Int {
    try FileManager.default.contentsOfDirectory(atPath: processFolder(place) + "/fd").count
  }

  private func processFolder(_ place: Int) throws -> String {
    "/proc/\(try #require(members[place].process).processIdentifier)"
  }
}

/// Collects the answer to a request; its status is 0 if the request fails.
final class CollectedAnswer: HTTPResponseHandler {
  private(set) var status = 0
  private(set) var body: [UInt8] = []
  private(set) var error: NetworkError?
  private(set) var isEnded = false
  private let done: (CollectedAnswer) -> Void

  init(_ done: @escaping (CollectedAnswer) -> Void = { _ in }) { self.done = done }

  var text: String { String(decoding: body, as: UTF8.self) }

  func responded(_ status: Int, _ fields: [HTTPField]) { self.status = status }
  func received(_ bytes: [UInt8]) { body += bytes }

  func ended(_ error: NetworkError?) {
    if error != nil { status = 0 }
    (self.error, isEnded) = (error, true)
    done(self)
  }
}

extension String {
  /// The first number or plain text with a name in a JSON text; nil if there is none.
  func jsonValue(_ name: String) -> String? {
    firstRange(of: "\"\(name)\":").map { range in
      String(self[range.upperBound...].drop { $0 == "\"" }.prefix { !"\",}".contains($0) })
    }
  }
}
