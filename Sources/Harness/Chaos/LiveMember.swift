internal import ByteCoding
internal import ClientEngine
internal import ClientTransport
internal import Environment
internal import Networking
internal import SystemIO

/// One member of a cluster: its process, its directory, and the proxy through which its peers come.
final class LiveMember {
  let position: Int
  let directory: String
  /// The file system of its own on which the directory lies; nil if it has none.
  private(set) var disk: LoopDisk?
  /// Whether its disk has been full since its last start, so that it may end by itself.
  var hasRunOutOfSpace = false
  /// The program with which it starts.
  var server: Server
  /// Its id; 0 until it has answered.
  var id: UInt64 = 0
  /// The revision in its last status.
  var revision: Int64 = 0
  /// Whether it has answered since its last start.
  var isServing = false
  /// Whether it joins a running cluster, and has never answered.
  var isJoining = false
  /// Whether it is being replaced, so that no other fault strikes it.
  var isLeaving = false
  /// Whether it was asked to stop.
  var isStopping = false
  var isPaused = false
  private(set) var process: ChildProcess?
  /// What can hold the threads of its process; nil if that has no gate.
  private(set) var tripwire: Tripwire?
  /// Number of its starts.
  private(set) var startCount = 0
  /// A client that talks only to this member; it is replaced at each start.
  private(set) var client: ClientCore?
  let proxy: TCPRelay

  /// Room for three segments of the log, and for the database with its copies.
  static let diskByteCount = 512 << 20

  /// The path of its directory if it has no disk; its log lies beside it.
  private let home: String
  /// Where the output of its last start begins in that log.
  private var logOffset = 0
  private let host: String
  private let network: SocketNetwork

  init(
    _ position: Int,
    _ server: Server,
    at host: String,
    in folder: String,
    hasDisk: Bool,
    on network: SocketNetwork
  ) throws {
    (self.position, self.server, self.host, self.network) = (position, server, host, network)
    home = "\(folder)/m\(position + 1)"
    disk = hasDisk ? try LoopDisk(at: home, byteCount: Self.diskByteCount) : nil
    directory = hasDisk ? home + "/data" : home
    let own = ServerAddress(.host(host, port: Self.port(position) + 1))
    proxy = try TCPRelay(network.loop, ServerAddress(.host(host, port: Self.port(position) + 2))) {
      [own]
    }
  }

  /// The first of its three ports; they lie below those that the system gives to clients.
  private static func port(_ position: Int) -> UInt16 { UInt16(32_100 + 3 * position) }

  private func url(_ offset: UInt16) -> String { "http://\(host):\(Self.port(position) + offset)" }

  static func name(at position: Int) -> String { "m\(position + 1)" }

  var name: String { Self.name(at: position) }
  /// The URL of its proxy.
  var peerURL: String { url(2) }

  /// The line of its output that says why it has ended, or else the last one.
  var lastWords: String {
    let lines = ScratchFolder.lastLines(of: home + ".log", from: logOffset)
    let marks = ["panic", #""fatal""#, "Fatal error", "not defined"]
    return lines.first { line in marks.contains { line.contains($0) } } ?? lines.last ?? "no output"
  }

  /// The message of that line, up to the first detail that differs from run to run.
  var lastMessage: String {
    let line = lastWords
    let start = line.firstRange(of: #""msg":""#)?.upperBound ?? line.startIndex
    return line[start...].prefix { $0 != "\"" }.split(separator: " ")
      .prefix { !$0.contains(where: \.isNumber) }.joined(separator: " ")
  }

  func start(_ flags: [String], isGated: Bool) throws {
    let own = [
      "--name=\(name)", "--data-dir=\(directory)", "--listen-client-urls=\(url(0))",
      "--advertise-client-urls=\(url(0))", "--listen-peer-urls=\(url(1))",
      "--initial-advertise-peer-urls=\(peerURL)",
      "--initial-cluster-state=\(isJoining ? "existing" : "new")",
      "--logger=zap", "--log-level=\(isGated ? "info" : "warn")",
    ]
    try disk?.free()
    if startCount > 0 { logOffset = try DiskFileSystem().status(home + ".log").byteCount }
    process = try ChildProcess([server.path] + own + flags, log: home + ".log", isGated: isGated)
    tripwire = try process?.gate.map { try Tripwire($0, on: network.loop) }
    startCount += 1
    (isStopping, isPaused, hasRunOutOfSpace) = (false, false, false)
  }

  /// Connects anew; a client that has failed would wait long before its next try.
  func connect(asRoot: Bool) -> ClientCore {
    client?.close()
    var options = ClientOptions()
    // On a very busy machine, a healthy member needs longer.
    options.timeoutMilliseconds = Int64(3_000 * max(1, ThisProcess.machineLoad / 4))
    if asRoot { options.user = ("root", "root") }
    let new = ClientCore([url(0)], on: network, options)
    client = new
    return new
  }

  /// Kills the process, unless it has ended.
  func end() {
    process.take()?.kill()
    (isServing, tripwire) = (false, nil)
    client.take()?.close()
  }

  /// Removes its disk; the directory may be kept in the place of the disk.
  func removeDisk(keepingFiles: Bool) throws {
    let (files, copy) = (DiskFileSystem(), home + ".kept")
    guard disk != nil, keepingFiles, try files.exists(directory) else { return disk = nil }
    try disk.take()?.copy("data", to: copy)
    try files.rename(copy, to: home)
  }
}
