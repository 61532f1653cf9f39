internal import CSystemCalls
package import Environment
internal import Glibc

/// A program that this one has started; it is killed with this value, with all that it has started.
package final class ChildProcess {
  /// How a process has ended.
  package enum Ending: Equatable, Sendable, CustomStringConvertible {
    /// It has exited.
    case status(Int32)
    /// A signal has ended it.
    case signal(Int32)

    package var description: String {
      switch self {
      case .status(let status): "status \(status)"
      case .signal(let number): "signal \(number)"
      }
    }
  }

  /// A signal to send.
  package enum Signal: Sendable {
    /// SIGKILL, SIGTERM, SIGSTOP and SIGCONT.
    case kill, terminate, stop, resume
  }

  /// Where its calls to the disk and its output wait; nil if it has no gate.
  package let gate: CallGate?

  private let id: pid_t
  /// Whether it has a process group of its own.
  private let hasGroup: Bool
  private var known: Ending?

  /// Starts a program that appends its output to a file, and does not outlive the calling thread.
  ///
  /// If it is gated and the kernel allows that, it runs only as long as its ``gate`` is served.
  package convenience init(_ words: [String], log path: String, isGated: Bool = false)
    throws(FileError)
  {
    let none = try Descriptor.open("/dev/null", O_RDONLY).orThrow("/dev/null", "open")
    let log = try Descriptor.open(path, O_WRONLY | O_CREAT | O_APPEND, mode: 0o600).orThrow(
      path,
      "open"
    )
    try self.init(words, streams: [none, log, log], isBound: true, isGated: isGated)
  }

  init(
    _ words: [String],
    streams: [Descriptor],
    isBound: Bool,
    hasGroup: Bool = true,
    isGated: Bool = false
  ) throws(FileError) {
    self.hasGroup = hasGroup
    var sockets = isGated ? try CallGate.socketPair().orThrow(words.first ?? "", "start") : []
    let socket = sockets.last?.number ?? -1
    let texts = unsafe words.map { unsafe strdup($0.systemPath) } + [nil]
    defer { for place in words.indices { unsafe free(texts[place]) } }
    let started = retryingInterrupts {
      unsafe start_child(texts, streams.map(\.number), isBound ? 1 : 0, hasGroup ? 1 : 0, socket)
    }
    withExtendedLifetime(streams) {}
    id = try started.orThrow(words.first ?? "", "start")
    // While this process has the child's end open, it would not notice that no gate comes.
    _ = sockets.popLast()
    gate = sockets.first.flatMap(CallGate.init)
  }

  deinit { kill() }

  /// How it has ended; nil while it runs.
  package var ending: Ending? { wait(WNOHANG) }

  /// Sends a signal to its process group, unless it has ended.
  package func send(_ signal: Signal) {
    let numbers: [Signal: Int32] = [
      .kill: SIGKILL, .terminate: SIGTERM, .stop: SIGSTOP, .resume: SIGCONT,
    ]
    if known == nil { Glibc.kill(hasGroup ? -id : id, numbers[signal] ?? 0) }
  }

  /// Kills it, and waits for its end.
  package func kill() {
    send(.kill)
    _ = wait(0)
  }

  private func wait(_ flags: Int32) -> Ending? {
    guard known == nil else { return known }
    var status: Int32 = 0
    guard case .success(id) = retryingInterrupts({ unsafe waitpid(id, &status, flags) }) else {
      return nil
    }
    known = status & 0x7f == 0 ? .status(status >> 8 & 0xff) : .signal(status & 0x7f)
    return known
  }
}
