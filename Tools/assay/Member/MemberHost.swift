internal import AssayKit
internal import ByteCoding
internal import ClientEngine
internal import ClientTransport
internal import DataDirReading
internal import Deployments
internal import Environment
internal import GRPCFormat
internal import SystemIO
internal import Unpacking

/// The I/O of the `member` commands: file system, clock, RPCs, child processes and output.
protocol MemberHost: AnyObject {
  /// The file system of the host.
  var files: any WritableFileSystem { get }
  /// The host name, and the folders of systemd units.
  var machine: Host { get }
  /// Receives the number of bytes read.
  var progress: any ProgressSink { get }
  /// A monotonic clock, in seconds.
  var seconds: Double { get }

  /// The name and the password of the user; nil without one.
  func user() throws -> (name: String, password: String)?
  /// Lets time pass.
  func sleep(milliseconds: Int) throws
  /// Makes a call at one URL, and returns etcd's answer or its error.
  func result<Request: RPCRequest>(of request: Request, at url: String, _ options: CallOptions)
    throws -> Result<Request.Response, CallFailure>
  /// Returns a backup of the member at a URL, whose database has about this size.
  func backup(from url: String, size: Int64) throws -> any ReadableFile
  /// Runs a shell command; its output goes to a temporary file in `folder`.
  ///
  /// - Throws: ``Refusal`` if it fails, or does not end in time.
  func run(_ command: ShellCommand, in folder: String, seconds: Int) throws
  /// Prints a result at once.
  func tell(_ line: String)
  /// Prints a remark.
  func remark(_ line: String)
}

/// The machine on which this process runs.
final class ThisHost: MemberHost {
  private let arguments: ParsedArguments
  private let output: Output
  private let watch = Stopwatch()
  private var clients: [String: (runner: ClientRunner, client: ClientCore)] = [:]

  /// Creates the host; `arguments` gives the TLS, user and timeout options for RPCs.
  init(_ arguments: ParsedArguments, _ output: Output) {
    (self.arguments, self.output) = (arguments, output)
  }

  var files: any WritableFileSystem { userFiles }
  var machine: Host { .current }
  var progress: any ProgressSink { output.progress }
  var seconds: Double { watch.seconds }

  func user() throws -> (name: String, password: String)? { try arguments.user() }

  func backup(from url: String, size: Int64) throws -> any ReadableFile {
    try SnapshotStream(url, arguments, progress).backup(size: size)
  }

  func sleep(milliseconds: Int) { SystemThread.sleep(milliseconds: UInt32(milliseconds)) }

  func result<Request: RPCRequest>(of request: Request, at url: String, _ options: CallOptions)
    throws -> Result<Request.Response, CallFailure>
  {
    let runner = try clients[url]?.runner ?? arguments.clientRunner([url], catchesSignals: false)
    let client = clients[url]?.client ?? runner.connect(count: 1)[0]
    clients[url] = (runner, client)
    // The clock of the runner stands still between calls.
    runner.wait(milliseconds: 0)
    return runner.call(request, with: client, options)
  }

  func run(_ command: ShellCommand, in folder: String, seconds limit: Int) throws {
    let (log, end) = (folder + "/assay-replace.log", seconds + Double(limit))
    if try files.exists(log) { try files.remove(log) }
    let process = try ChildProcess(["/bin/sh", "-c", command.text], log: log)
    while process.ending == nil, seconds < end { sleep(milliseconds: 20) }
    let said = try files.open(log).bytes(at: 0, byteCount: 2_000)
    try files.remove(log)
    guard process.ending == .status(0) else {
      let end = process.ending.map { "ends with \($0)" } ?? "does not end"
      throw Refusal(reason: "`\(command.text)` \(end): \(printable(said, limit: 2_000))")
    }
  }

  func tell(_ line: String) {
    output.line(line)
    output.flush()
  }

  func remark(_ line: String) { output.remark(line) }
}
