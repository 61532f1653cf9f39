internal import Environment
internal import Synchronization
internal import Unpacking

extension Assay {
  /// How far a call has come.
  public struct Progress: Equatable, Sendable {
    /// What is read or written now, such as `wal`; the wording may change.
    public let phase: String
    /// How much of that phase is done, mostly in bytes.
    public let done: Int
    /// How much it has in all; 0 if that is not known.
    public let total: Int
  }

  /// What holds for all calls.
  public struct Options: Sendable {
    /// Is called often, from any thread, but one call at a time.
    public var progress: (@Sendable (Progress) -> Void)?
    /// Is asked before each read on this host.
    ///
    /// Once it returns true, a call throws an error with ``AssayError/isCanceled``. The sources are
    /// then as they were, and nothing is left behind.
    public var isCanceled: (@Sendable () -> Bool)?
    /// The words of the program that reaches other hosts, as `--rsh`; empty for `ssh`.
    public var remoteShell: [String] = []
    /// The words that start `assay` there, as `--remote-assay`; empty for `assay`.
    public var remoteAssay: [String] = []

    /// Creates the defaults.
    public init() {}
  }

  /// Runs read-only work; if the caller has canceled, its result is discarded.
  func cancelable<Value>(_ work: () throws -> Value) throws(AssayError) -> Value {
    let result = Result { () throws(AssayError) in try AssayError.describing(work) }
    if fileSystem.isCanceled?() == true { throw .canceled }
    return try result.get()
  }
}

/// Hands progress to the caller of the library.
final class ReportedProgress: ProgressSink {
  private let report: @Sendable (Assay.Progress) -> Void
  private let last = Mutex(Assay.Progress(phase: "", done: 0, total: 0))

  init(_ report: @escaping @Sendable (Assay.Progress) -> Void) { self.report = report }

  func begin(_ label: String, total: Int, in unit: ProgressUnit) {
    last.withLock { last in
      last = Assay.Progress(phase: label, done: 0, total: total)
      report(last)
    }
  }

  func advance(by count: Int) {
    last.withLock { last in
      let done = last.total > 0 ? min(last.done + count, last.total) : last.done + count
      last = Assay.Progress(phase: last.phase, done: done, total: last.total)
      report(last)
    }
  }
}
