import ClientEngine
import ClientTransport
import EtcdMessages
import Foundation
import GRPCFormat
import ProtoWire
import ToolDriver

/// A release of etcd whose programs are in a folder.
struct InstalledRelease: Sendable, CustomStringConvertible {
  let folder: String
  /// Its version, as the server prints it.
  let description: String
  let minor: Int
  let patch: Int

  /// The releases of `ASSAY_ETCD_3_4`, `ASSAY_ETCD_3_5`, and the list `ASSAY_ETCD_OTHERS`.
  static func all() throws -> [InstalledRelease] {
    let variables = ProcessInfo.processInfo.environment
    return try ["3_4", "3_5", "OTHERS"]
      .flatMap { variables["ASSAY_ETCD_\($0)"]?.split(separator: ":") ?? [] }
      .map { try InstalledRelease(in: String($0)) }
  }

  private init(in folder: String) throws {
    let text = try Tool.run(folder + "/etcd", ["--version"]).output
    guard let match = text.firstMatch(of: /Version: (3\.(\d+)\.(\d+))/),
      let minor = Int(match.2), let patch = Int(match.3)
    else { throw ServerFailure(description: "\(folder)/etcd prints no version: \(text)") }
    (self.folder, description, self.minor, self.patch) = (folder, String(match.1), minor, patch)
  }
}

/// Why a life cannot go on.
struct ServerFailure: Error, CustomStringConvertible {
  var description: String
}

/// A real server on loopback, running or not; it dies with this value.
final class LiveServer {
  let name: String
  let directory: String
  let clientURL: String
  let peerURL: String
  /// How it was last started.
  private(set) var launch: Life.Launch

  private var process: Process?
  private var connection: (runner: ClientRunner, client: ClientCore)?
  private var tokens: [String: String] = [:]

  init(_ name: String, in folder: String, _ launch: Life.Launch) {
    let port = Ports.takeTwo()
    (self.name, directory, self.launch) = (name, "\(folder)/\(name)", launch)
    (clientURL, peerURL) = ("http://127.0.0.1:\(port)", "http://127.0.0.1:\(port + 1)")
  }

  deinit { stop(isKilled: true) }

  /// Starts the process, without waiting for it.
  func start(_ launch: Life.Launch? = nil, _ flags: [String] = []) throws {
    self.launch = launch ?? self.launch
    let process = Process()
    process.executableURL = URL(fileURLWithPath: self.launch.release.folder + "/etcd")
    process.arguments =
      [
        "--name=\(name)", "--data-dir=\(directory)", "--logger=zap", "--log-level=warn",
        "--listen-client-urls=\(clientURL)", "--advertise-client-urls=\(clientURL)",
        "--listen-peer-urls=\(peerURL)", "--initial-advertise-peer-urls=\(peerURL)",
        "--bcrypt-cost=4", "--strict-reconfig-check=false",
      ] + (self.launch.release.minor < 6 ? ["--enable-v2"] : []) + self.launch.flags + flags
    try Data().write(to: URL(fileURLWithPath: directory + ".log"))
    process.standardError = try FileHandle(forWritingTo: URL(fileURLWithPath: directory + ".log"))
    process.standardOutput = FileHandle.nullDevice
    try process.run()
    self.process = process
  }

  /// Waits until the server answers, which it does once it has published itself.
  func waitUntilReady() throws {
    for _ in 0..<200 where process?.isRunning == true {
      Thread.sleep(forTimeInterval: 0.05)
      let runner = try ClientRunner([clientURL])
      connection = (runner, runner.connect(count: 1)[0])
      guard case .failure(let failure) = send(StatusRequest(), token: nil, milliseconds: 100),
        failure.isTemporary
      else { return }
    }
    let log = try String(contentsOfFile: directory + ".log", encoding: .utf8)
    let lines = log.split(separator: "\n")
    let cause = lines.first { $0.contains("panic") || $0.contains(#""fatal""#) } ?? lines.last ?? ""
    throw ServerFailure(description: "\(name) does not start: \(cause.prefix(500))")
  }

  /// Ends the process; one that does not stop in ten seconds is killed.
  func stop(isKilled: Bool) {
    (connection, tokens) = (nil, [:])
    guard let process, process.isRunning else { return }
    kill(process.processIdentifier, isKilled ? SIGKILL : SIGTERM)
    for _ in 0..<1_000 where process.isRunning { Thread.sleep(forTimeInterval: 0.01) }
    if process.isRunning { kill(process.processIdentifier, SIGKILL) }
    process.waitUntilExit()
  }

  /// Makes a call as a user, who logs in first if that is possible; nil if the call fails.
  @discardableResult
  func call<Request: RPCRequest>(_ request: Request, as user: String = "root") -> Request.Response?
  {
    for _ in 0..<2 {
      if !user.isEmpty, tokens[user] == nil {
        let login = AuthenticateRequest.with {
          ($0.name, $0.password) = (user, RequestDraw.password)
        }
        if case .success(let response) = send(login, token: nil) { tokens[user] = response.token }
      }
      switch send(request, token: tokens[user]) {
      case .success(let response): return response
      case .failure(let failure):
        guard failure.needsNewToken, tokens.removeValue(forKey: user) != nil else { return nil }
      }
    }
    return nil
  }

  private func send<Request: RPCRequest>(
    _ request: Request,
    token: String?,
    milliseconds: Int64 = 1_000
  ) -> Result<Request.Response, CallFailure> {
    guard let connection, process?.isRunning == true else {
      return .failure(CallFailure(RPCError(.unavailable, "\(name) does not run")))
    }
    let options = CallOptions(.milliseconds(milliseconds), as: .token(token))
    return connection.runner.call(request, with: connection.client, options)
  }
}
