internal import ByteCoding
internal import DataDirReading
internal import Environment
internal import SystemIO

/// Writes results to stdout through a buffer, and remarks and progress to stderr.
///
/// A closed pipe is no error: later output is discarded, and long-running verbs check ``isClosed``
/// and stop. Text is made harmless here, so no key, name or path acts on a terminal. Writing never
/// ends the process, so `| head` cannot interrupt a repair.
final class Output {
  /// Takes the bytes of one stream.
  typealias Sink = ([UInt8]) -> StandardStream.Outcome

  /// Whether the reader of stdout closed the pipe.
  private(set) var isClosed = false
  /// Why writing to stdout failed, other than by a closed pipe; the run then counts as failed.
  private(set) var failure: String?
  /// Whether results may be colored: on a terminal, and `NO_COLOR` is unset or empty.
  let isColored: Bool
  /// Width at which text is wrapped: that of the terminal, or 100 without one.
  let columnCount: Int
  /// Whether `--redact` was given; every verb passes keys and values through this.
  var redaction = Redaction.off
  /// Receives progress; shows it only if stderr is a terminal.
  var progress: any ProgressSink { terminalProgress ?? SilentProgress() }

  private let results: Sink
  private let remarks: Sink
  private let terminalProgress: TerminalProgress?
  private var buffer: [UInt8] = []
  private static let bufferByteCount = 64 << 10

  /// Writes to two sinks; without the further arguments, neither is a terminal.
  init(
    results: @escaping Sink,
    remarks: @escaping Sink,
    isColored: Bool = false,
    columnCount: Int? = nil,
    progress: TerminalProgress? = nil
  ) {
    self.results = results
    self.remarks = remarks
    self.isColored = isColored
    self.columnCount = columnCount ?? 100
    terminalProgress = progress
  }

  /// Opens the streams of this process.
  convenience init() {
    let noColor = ThisProcess.environment("NO_COLOR") ?? ""
    self.init(
      results: StandardStream.output.write,
      remarks: StandardStream.error.write,
      isColored: StandardStream.output.isTerminal && noColor.isEmpty,
      columnCount: StandardStream.output.columnCount,
      progress: TerminalProgress.onStandardError()
    )
  }

  /// Writes text without a line end.
  func write(_ text: some StringProtocol) {
    buffer.append(contentsOf: harmless(text, replacing: colorCode).utf8)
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
    write(json: writer.bytes)
    write("\n")
  }

  /// Writes JSON, or a part of it, with all control characters escaped.
  ///
  /// A control byte of a path is the character itself. One that is no UTF-8 stays U+10FF00 plus
  /// its value, so that the path can be restored.
  func write(json bytes: [UInt8]) {
    guard bytes.contains(where: { $0 == 0x7f || $0 == 0xC2 || $0 == 0xF4 }) else {
      return write(bytes)
    }
    var text = ""
    for scalar in String(decoding: bytes, as: UTF8.self).unicodeScalars {
      if let byte = scalar.keptByte, byte < 0x80 {
        text += "\\u" + hexadecimal(UInt64(byte), digits: 4)
      } else if (0x7f...0x9f).contains(scalar.value) {
        text += "\\u" + hexadecimal(UInt64(scalar.value), digits: 4)
      } else {
        text.unicodeScalars.append(scalar)
      }
    }
    write(Array(text.utf8))
  }

  /// Writes a line to stderr, after flushing stdout.
  func remark(_ text: String) {
    flush()
    _ = remarks(Array("\(harmless(text))\n".utf8))
  }

  /// Writes the buffered results to stdout.
  func flush() {
    defer { buffer.removeAll(keepingCapacity: true) }
    terminalProgress?.finish()
    guard !isClosed, failure == nil, !buffer.isEmpty else { return }
    switch results(buffer) {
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
    isColored ? Self.mark(color.rawValue) + text + Self.mark(0) : text
  }

  /// Returns the scalar that stands for an ANSI code until the text is written.
  private static func mark(_ code: Int) -> String {
    Unicode.Scalar(String.reservedScalars.lowerBound + UInt32(code)).map(String.init) ?? ""
  }

  private func colorCode(_ mark: Unicode.Scalar) -> String? {
    let code = Int(mark.value) - Int(String.reservedScalars.lowerBound)
    return isColored && (code == 0 || Color(rawValue: code) != nil) ? "\u{1B}[\(code)m" : nil
  }
}
