internal import ClientEngine
internal import ClientTransport
internal import EtcdMessages
internal import GRPCFormat
internal import ProtoWire

/// Requests to one endpoint below a prefix of their own, with the commands that repeat them.
///
/// Its methods throw ``LawViolation`` for a wrong answer, and ``ConformanceError`` for none.
final class Trial {
  static let noCompaction = "it discards the history of the whole cluster; --compact allows that"

  let run: ConformanceRun
  let client: ClientCore
  let prefix: String
  /// The law that is being checked.
  var law: APILaw
  var outcomes: [APILaw: ConformanceReport.Outcome] = [:]
  var waitMillisecondsMax: Int64
  var shell: EtcdctlScript
  /// Streams and calls that end with the trial.
  var openWork: [any Cancellable] = []
  /// Cleanup steps; each returns an error message if it fails.
  private var removals: [() -> String?] = []

  init(_ run: ConformanceRun, _ law: APILaw, endpoint: Int, prefix: String) {
    (self.run, self.law, self.prefix, client) = (run, law, prefix, run.clients[endpoint])
    waitMillisecondsMax = run.options.waitMillisecondsMax
    shell = EtcdctlScript(
      endpoint: run.runner.endpoints[endpoint],
      prefix: prefix,
      runPrefix: run.options.prefix
    )
    let keys = DeleteRangeRequest.with { ($0.key, $0.rangeEnd) = (key(""), end) }
    removeLater("the keys below \(prefix)/", keys)
  }

  var now: Int64 { run.runner.now }

  /// Returns the key of a name.
  func key(_ name: String) -> [UInt8] { Array("\(prefix)/\(name)".utf8) }

  /// The end of the range of all keys of the trial.
  var end: [UInt8] { KeyInterval.end(ofPrefix: key("")) }

  // MARK: Requests

  /// Sends a request, and returns the response or the refusal.
  func send<Request: RPCRequest>(
    _ request: Request,
    as caller: CallOptions.Caller = .client,
    with other: ClientCore? = nil
  ) throws -> Result<Request.Response, RPCError> {
    try wait(0) { true }
    shell.add(request)
    let result = run.runner.call(request, with: other ?? client, CallOptions(as: caller))
    if case .success(let lease as LeaseGrantResponse) = result {
      shell.name(lease: lease.id)
      removeLater(
        "lease \(String(lease.id, radix: 16))",
        LeaseRevokeRequest.with { $0.id = lease.id }
      )
    }
    if case .failure(let failure) = result, failure.isTemporary {
      throw ConformanceError(message: "\(request.method.path): \(failure.error.message)")
    }
    return result.mapError(\.error)
  }

  /// Sends a request that must succeed.
  @discardableResult
  func call<Request: RPCRequest>(
    _ request: Request,
    as caller: CallOptions.Caller = .client,
    with other: ClientCore? = nil
  ) throws -> Request.Response {
    try send(request, as: caller, with: other).mapError { violation($0.text, "success") }.get()
  }

  /// Sends a request that must be refused with a code, and a text after `etcdserver: `.
  func refuse(
    _ request: some RPCRequest,
    as caller: CallOptions.Caller = .client,
    _ code: StatusCode,
    _ text: String
  ) throws {
    try expect(send(request, as: caller).text, RPCError(code, "etcdserver: " + text).text)
  }

  /// Puts a key, and returns the revision.
  @discardableResult
  func put(_ name: String, _ value: [UInt8] = Array("v".utf8), lease: Int64 = 0) throws -> Int64 {
    let request = PutRequest.with { ($0.key, $0.value, $0.lease) = (key(name), value, lease) }
    return try call(request).header?.revision ?? 0
  }

  /// Reads all keys of the trial.
  func readAll() throws -> RangeResponse {
    try call(RangeRequest.with { ($0.key, $0.rangeEnd) = (key(""), end) })
  }

  /// Reads the revision from which the commands count, and returns it.
  @discardableResult
  func begin() throws -> Int64 {
    let revision = try unrecorded(readAll).header?.revision ?? 0
    guard (0..<1 << 62).contains(revision) else {
      throw violation("revision \(revision)", "a revision that counts up from 1")
    }
    shell.firstRevision = revision
    return revision
  }

  /// Runs requests that appear among the commands only if they break a law.
  func unrecorded<Value>(_ body: () throws -> Value) rethrows -> Value {
    let lines = shell.lines
    let value = try body()
    shell.lines = lines
    return value
  }

  /// Waits for a condition; returns false after a timeout, by default that of the trial.
  @discardableResult
  func wait(_ milliseconds: Int64? = nil, until isDone: () -> Bool = { false }) throws -> Bool {
    let isDone = run.runner.wait(milliseconds: milliseconds ?? waitMillisecondsMax, until: isDone)
    if run.runner.isInterrupted { throw ConformanceError(message: "interrupted") }
    return isDone
  }

  // MARK: Checks

  /// Counts a check of the current law, and throws unless it holds.
  func require(
    _ holds: Bool,
    _ observed: @autoclosure () -> String,
    expected: @autoclosure () -> String
  ) throws {
    guard holds else { throw violation(observed(), expected()) }
    let count = if case .holds(let count) = outcomes[law] { count } else { 0 }
    outcomes[law] = .holds(checkCount: count + 1)
  }

  /// Requires that two descriptions are equal.
  func expect(_ observed: String, _ expected: String) throws {
    try require(observed == expected, observed, expected: expected)
  }

  func violation(_ observed: String, _ expected: String) -> LawViolation {
    let commands = shell.commands(explaining: observed + expected)
    return LawViolation(law: law, observed: observed, expected: expected, commands: commands)
  }

  // MARK: Cleaning up

  /// Plans a request that removes something, if it still exists at the end.
  func removeLater(_ what: String, _ request: some RPCRequest) {
    removals.append { [run] in
      do throws(CallFailure) { try run.runner.remove(request, with: run.clients) } catch {
        return "\(what): \(error.error.message)"
      }
      return nil
    }
  }

  /// Removes what the trial has created; returns a line for each thing that is left.
  func cleanUp() -> [String] {
    for work in openWork { work.cancel() }
    return removals.reversed().compactMap { $0() }
  }
}

extension RPCError {
  /// Code and message, for a report.
  var text: String { "error \(code.name): \(message)" }
}

extension Result where Failure == RPCError {
  /// `success`, or the error.
  var text: String { if case .failure(let error) = self { error.text } else { "success" } }
}
