internal import ByteCoding
internal import Environment
internal import Synchronization
internal import SystemIO

/// The near end of a connection to one source on another host.
final class RemoteConnection: Sendable {
  private struct State {
    var streams: ProgramStreams?
    /// Why the connection has ended.
    var failure = ""
    var received: [UInt8] = []
    /// The work whose answer is still to be read, and answers that were read early.
    var pending: [UInt8]?
    var early: [[UInt8]: RemoteFrame] = [:]
    var phase = (label: "", doneCount: 0)
  }

  /// The source.
  let place: RemotePath
  private let state = Mutex(State())
  /// Whether `assay` starts there with the rights of the login.
  private let hasPlainRights: Bool

  /// A person may have to type a password; later, the far end reports each second.
  private static let (greetingSeconds, silenceSeconds) = (180.0, 60.0)
  /// The size limit of an answer; the digest of an 8 GB database is smaller.
  private static let answerByteCountMax = 2 << 30

  /// Connects; if that fails, every request throws the reason.
  init(to place: RemotePath, by shell: RemoteShell, version: String) {
    (self.place, hasPlainRights) = (place, shell.program.count <= 1)
    state.withLock { state in
      if let fault = place.fault { return state.failure = fault }
      do {
        state.streams = try ProgramStreams(shell.wordsToConnect(to: place))
        let found = try Self.greeting(&state)
        guard found == version else {
          let text =
            "assay there is version \(found), and here \(version); install the same on both"
          return (state.streams, state.failure) = (nil, text)
        }
        _ = try Self.exchange(RemoteFrame(.attach) { $0.text(place.path) }, &state)
      } catch {
        (state.streams, state.failure) = (nil, Self.text(ofFirst: error))
      }
    }
  }

  /// Whether `ssh` has refused the command, because its configuration has a `RemoteCommand`.
  var hasOwnCommand: Bool {
    state.withLock { $0.failure.contains("Cannot execute command-line and remote command") }
  }

  /// Waits for the greeting, and returns its version; a login script may print something before it.
  private static func greeting(_ state: inout State) throws -> String {
    while state.received.count < 1 << 16 {
      try state.streams?.receive(into: &state.received, seconds: greetingSeconds)
      while let end = state.received.firstIndex(of: 10) {
        let line = String(decoding: state.received[..<end], as: UTF8.self)
        state.received.removeFirst(end + 1)
        guard let start = line.firstRange(of: "assay remote, protocol ") else { continue }
        let own = line[start.lowerBound...]
        let isKnown = own.hasPrefix(RemoteFrame.greeting)
        return harmless(String(own.dropFirst(isKnown ? RemoteFrame.greeting.count : 0).prefix(80)))
      }
      state.phase.doneCount += 1
      guard state.phase.doneCount < 1_000 else { break }
    }
    throw PackedBytes([]).fault("there is no greeting of assay")
  }

  private static func text(ofFirst error: any Error) -> String {
    guard case ProgramStreams.Fault.ended(let ending, let complaint) = error else {
      return text(of: error)
    }
    let said = complaint ?? "it has ended with \(ending.map { "\($0)" } ?? "no word")"
    if said.contains("unknown verb") { return "assay there is too old; install the same on both" }
    guard ending == .status(127), !said.hasSuffix("or no program") else {
      return "no connection: \(said)"
    }
    return "assay is not found there; install it, or name it with --remote-assay (\(said))"
  }

  private static func text(of error: any Error) -> String {
    switch error {
    case ProgramStreams.Fault.ended(_, let complaint):
      "the connection has ended" + (complaint.map { ": \($0)" } ?? "")
    case ProgramStreams.Fault.silent: "the host does not answer"
    case let fault as PackedBytes.Fault: "the answer is not understood: \(fault.message)"
    case _: (error as? FileError)?.message ?? "\(error)"
    }
  }

  /// Sends a request, and reads its answer.
  ///
  /// - Throws: `FileError` about the path, also if the connection has ended.
  func answer<Value>(
    to request: RemoteFrame,
    about path: String,
    progress: any ProgressSink = SilentProgress(),
    _ read: (inout PackedBytes) throws -> Value
  ) throws(FileError) -> Value {
    try state.withLock { state throws(FileError) in
      let outcome: Result<Value, FileError>
      do {
        let frame =
          try (request.kind == .work ? state.early.removeValue(forKey: request.body) : nil)
          ?? Self.exchange(request, &state, host: place.host, progress)
        var bytes = PackedBytes(frame.body)
        outcome =
          frame.kind == .answer ? .success(try read(&bytes)) : .failure(try bytes.error(at: path))
      } catch {
        if state.streams != nil { (state.streams, state.failure) = (nil, Self.text(of: error)) }
        throw .interrupted(path: place.text, reason: state.failure)
      }
      if case .failure(let error) = outcome, hasPlainRights,
        error.message.hasSuffix(": permission denied")
      {
        let hint = "if only root may read it, add --remote-assay 'sudo assay', or set ASSAY_REMOTE"
        throw .interrupted(
          path: path,
          reason: "\(error.message.trimmingPrefix(path + ": ")); \(hint)"
        )
      }
      return try outcome.get()
    }
  }

  /// Sends a request for work without waiting, unless the far end has some already.
  func begin(_ work: RemoteFrame) {
    state.withLock { state in
      guard state.pending == nil, let streams = state.streams else { return }
      // The request for the answer meets the same error.
      if case .success = Result(catching: { try streams.send(work.encoded) }) {
        state.pending = work.body
      }
    }
  }

  private static func exchange(
    _ request: RemoteFrame,
    _ state: inout State,
    host: String = "",
    _ progress: any ProgressSink = SilentProgress()
  ) throws -> RemoteFrame {
    guard let streams = state.streams else { throw ProgramStreams.Fault.silent }
    state.phase = ("", 0)
    if let pending = state.pending.take() {
      let frame = try next(streams, &state, host, progress)
      if request.kind == .work, pending == request.body { return frame }
      state.early[pending] = frame
    }
    try streams.send(request.encoded)
    return try next(streams, &state, host, progress)
  }

  /// Returns the next answer or error, and passes the progress on.
  private static func next(
    _ streams: ProgramStreams,
    _ state: inout State,
    _ host: String,
    _ progress: any ProgressSink
  ) throws -> RemoteFrame {
    while true {
      guard let frame = try RemoteFrame(from: &state.received, byteCountMax: answerByteCountMax)
      else {
        try streams.receive(into: &state.received, seconds: silenceSeconds)
        continue
      }
      var bytes = PackedBytes(frame.body)
      if frame.kind == .answer || frame.kind == .error { return frame }
      guard frame.kind == .progress else { throw bytes.fault("a request comes back") }
      let (label, limit) = (try bytes.sentence(), PackedBytes.fileByteCountMax)
      let (total, done) = (try bytes.count(atMost: limit), try bytes.count(atMost: limit))
      if label != state.phase.label || done < state.phase.doneCount {
        progress.begin("\(host): \(label)", totalByteCount: total)
        state.phase = (label, 0)
      }
      progress.advance(byteCount: done - state.phase.doneCount)
      state.phase.doneCount = done
    }
  }
}
