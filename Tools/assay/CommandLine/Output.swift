internal import ByteCoding
internal import DataDirReading
internal import Environment
internal import SystemIO

/// Writes results to stdout through a buffer, and remarks and progress to stderr.
///
/// A closed pipe is no error: later output is discarded, and long-running verbs check ``isClosed``
/// and stop. Writing never ends the process, so `| head` cannot interrupt a repair.
final class Output {
  /// Whether the reader of stdout closed the pipe.
  private(set) var isClosed = false
  /// Why writing to stdout failed, other than by a closed pipe; the run then counts as failed.
  private(set) var failure: String?
  /// Whether results may be colored: on a terminal, and `NO_COLOR` is unset or empty.
  let isColored: Bool
  /// Width at which text is wrapped: that of the terminal, or 100 without one.
  let columnCount = StandardStream.output.columnCount ?? 100
  /// Whether `--redact` was given; every verb passes keys and values through this.
  var redaction = Redaction.off
  /// Receives progress; shows it only if stderr is a terminal.
  var progress: any ProgressSink { terminalProgress ?? SilentProgress() }

  private let terminalProgress = TerminalProgress.onStandardError()
  private var buffer: [UInt8] = []
  private static let bufferByteCount = 64 << 10

  /// Opens the streams of this process.
  init() {
    let noColor = ThisProcess.environment("NO_COLOR") ?? ""
    isColored = StandardStream.output.isTerminal && noColor.isEmpty
  }

  /// Writes text without a line end.
  func write(_ text: some StringProtocol) {
    buffer.append(contentsOf: text.utf8)
    if buffer.count >= Self.bufferByteCount { flush() }
  }

  /// Writes bytes unchanged.
  func write(_ bytes: [UInt8]) {
    buffer.append(contentsOf: bytes)
    if buffer.count >= Self.bufferByteCount { flush() }
  }

  /// Writes a line.
  func line(_ text: some StringProtocol = "") {
    write(text)
    write("\n")
  }

  /// Writes one JSON value and ends the line.
  func json(_ body: (inout JSONWriter) throws -> Void) rethrows {
    var writer = JSONWriter()
    try body(&writer)
    write(writer.bytes)
    write("\n")
  }

  /// Writes a line to stderr, after flushing stdout.
  func remark(_ text: String) {
    flush()
    _ = StandardStream.error.write(Array("\(text)\n".utf8))
  }

  /// Writes the buffered results to stdout.
  func flush() {
    defer { buffer.removeAll(keepingCapacity: true) }
    terminalProgress?.finish()
    guard !isClosed, failure == nil, !buffer.isEmpty else { return }
    switch StandardStream.output.write(buffer) {
    case .written: break
    case .closed: isClosed = true
    case .failed(let reason): failure = reason
    }
  }
}

extension Output {
  /// A terminal color, by its ANSI code.
  enum Color: Int, Sendable {
    /// Errors.
    case red = 31
    /// Clean results.
    case green = 32
    /// Warnings.
    case yellow = 33
    /// Notices.
    case cyan = 36
  }

  /// Returns the text in a color if ``isColored`` is true, and unchanged otherwise.
  func painted(_ text: String, _ color: Color) -> String {
    isColored ? "\u{1B}[\(color.rawValue)m\(text)\u{1B}[0m" : text
  }
}
