internal import ByteCoding
internal import DataDirReading
package import Environment
internal import Inflating
internal import SystemIO

/// The one reader of users' text: logs, histories, scripts and results.
///
/// The text may come from a file or a pipe, may be compressed, and may have any form that
/// `TextDecoder` knows. What is returned has line feeds, and no byte-order mark.
package struct TextInput {
  /// Greatest length of a line, in bytes.
  package static let lineByteCountMax = 64 << 20

  /// Whether somebody types the text.
  package let isTerminal: Bool
  /// Number of the last line that was returned, from 1.
  package private(set) var lineNumber = 0
  /// Is called before each read, which may wait for somebody who waits for an answer.
  package var willWait: () -> Void = {}

  private let path: String
  private let source: () throws(FileError) -> [UInt8]
  private var compression: Compression?
  private var compressed: CompressedStream?
  private var decoder = TextDecoder()
  private var (hasBegun, hasEnded) = (false, false)
  /// Text that was decoded and not returned as a line yet.
  private var rest: ArraySlice<UInt8> = []

  /// Opens a file; `-` is standard input.
  package init(_ path: String) throws(FileError) {
    let input = try SequentialInput(path)
    self.init(path, isTerminal: input.isTerminal, reading: input.next)
  }

  /// Reads from a source, which returns no bytes at its end.
  package init(
    _ path: String,
    isTerminal: Bool = false,
    reading source: @escaping () throws(FileError) -> [UInt8]
  ) {
    self.path = path
    self.isTerminal = isTerminal
    self.source = source
  }

  /// Returns the next piece of the text, with whatever bytes it has; nil at the end.
  package mutating func nextPiece() throws(FileError) -> [UInt8]? {
    guard !hasEnded else { return nil }
    willWait()
    do throws(UnpackError) {
      let bytes = hasBegun ? try nextBytes() : try firstBytes()
      hasEnded = bytes.isEmpty
      return decoder.decode(bytes, isLast: hasEnded)
    } catch {
      if case .file(let error) = error { throw error }
      throw .failed(
        path: path,
        operation: "\(compression?.rawValue ?? "its") data",
        reason: error.message
      )
    }
  }

  /// Returns the next line, without its end, as soon as it has arrived; nil at the end.
  ///
  /// - Throws: `FileError`, also if the line is too long.
  package mutating func nextLine() throws(FileError) -> [UInt8]? {
    var searchedCount = 0
    var end = rest.firstIndex(of: 0x0A)
    while end == nil, rest.count <= Self.lineByteCountMax, let piece = try nextPiece() {
      searchedCount = rest.count
      rest += piece
      end = rest.dropFirst(searchedCount).firstIndex(of: 0x0A)
    }
    guard !rest.isEmpty else { return nil }
    let line = Array(rest[..<(end ?? rest.endIndex)])
    rest = rest.dropFirst(line.count + 1)
    lineNumber += 1
    guard line.count <= Self.lineByteCountMax else {
      throw failed(
        "line \(lineNumber) is past the limit of \(grouped(Self.lineByteCountMax)) bytes"
      )
    }
    // Files that were joined by `cat` have their marks at the beginning of a line.
    return line.starts(with: [0xEF, 0xBB, 0xBF]) ? Array(line.dropFirst(3)) : line
  }

  /// Returns the next line as text; nil at the end.
  ///
  /// - Throws: `FileError`, also if the line is too long or is not Unicode text.
  package mutating func nextText() throws(FileError) -> String? {
    guard let line = try nextLine() else { return nil }
    try requireText(line, firstLine: lineNumber)
    return String(decoding: line, as: UTF8.self)
  }

  /// Returns the whole text, for formats that are not read line by line.
  ///
  /// - Throws: `FileError`, also if it is too long or is not Unicode text.
  package mutating func contents(byteCountMax: Int) throws(FileError) -> [UInt8] {
    let text = try bytes(byteCountMax: byteCountMax)
    try requireText(text, firstLine: 1)
    return text
  }

  /// Returns a whole file of settings, whose comments may be in any encoding.
  ///
  /// `systemBytes` gives the bytes of such a comment back.
  fileprivate mutating func settings(byteCountMax: Int) throws(FileError) -> String {
    var lines: [String] = []
    for line in try bytes(byteCountMax: byteCountMax).split(
      separator: 0x0A,
      omittingEmptySubsequences: false
    ) {
      let blanks = line.prefix { $0 == 0x20 || $0 == 0x09 }
      let rest = Array(line[blanks.endIndex...])
      if "#;".utf8.contains(rest.first ?? 0), rest.rawSpan.firstInvalidUTF8(in: rest.indices) != nil
      {
        lines.append(String(decoding: blanks, as: UTF8.self) + String(systemBytes: rest))
      } else {
        try requireText(rest, firstLine: lines.count + 1)
        lines.append(String(decoding: line, as: UTF8.self))
      }
    }
    return lines.joined(separator: "\n")
  }

  private mutating func bytes(byteCountMax: Int) throws(FileError) -> [UInt8] {
    var text: [UInt8] = []
    while let piece = try nextPiece() {
      guard piece.count <= byteCountMax - text.count else {
        throw failed("past the limit of \(grouped(byteCountMax)) bytes")
      }
      text += piece
    }
    return text
  }

  /// Throws for bytes that would all become one replacement character, and so seem equal.
  private func requireText(_ bytes: [UInt8], firstLine: Int) throws(FileError) {
    guard let offset = bytes.rawSpan.firstInvalidUTF8(in: bytes.indices) ?? bytes.firstIndex(of: 0)
    else { return }
    let line = firstLine + bytes[..<offset].count { $0 == 0x0A }
    let byte = printable([bytes[offset]])
    throw failed("line \(line) has the byte \(byte); save the file as text in UTF-8")
  }

  /// Reads enough to tell what kind of file it is.
  private mutating func firstBytes() throws(UnpackError) -> [UInt8] {
    hasBegun = true
    var head = try nextBytes()
    while (1..<6).contains(head.count), head.last != 0x0A, !isTerminal,
      case let more = try nextBytes(), !more.isEmpty
    { head += more }
    compression = Compression(head: head)
    if let compression {
      compressed = try CompressedStream(compression, head: head) {
        [source] () throws(UnpackError) in
        try UnpackError.wrapping(source)
      }
      head = try nextBytes()
    }
    guard let actual = ActualFormat.packed(head, name: path) else { return head }
    let advice = actual.remedy.map { "; \($0.advice)" } ?? ""
    throw .file(failed("not text, but \(actual.description)\(advice)"))
  }

  private mutating func nextBytes() throws(UnpackError) -> [UInt8] {
    guard let piece = try compressed?.next() else { return try UnpackError.wrapping(source) }
    try UnpackLimits().check(
      byteCount: compressed?.byteCount ?? 0,
      packedByteCount: compressed?.packedByteCount ?? 0
    )
    return piece
  }

  private func failed(_ reason: String) -> FileError {
    .failed(path: path, operation: "read", reason: reason)
  }
}

extension FileSystem {
  /// Returns the text of a small file, whatever form it was saved in.
  ///
  /// - Throws: `FileError`, also if it is too long or is not Unicode text.
  package func text(of path: String, byteCountMax: Int) throws(FileError) -> [UInt8] {
    var input = try textInput(path)
    return try input.contents(byteCountMax: byteCountMax)
  }

  /// Does the same for a file of settings, whose comments may be in any encoding.
  package func settings(in path: String, byteCountMax: Int) throws(FileError) -> String {
    var input = try textInput(path)
    return try input.settings(byteCountMax: byteCountMax)
  }

  private func textInput(_ path: String) throws(FileError) -> TextInput {
    let file = try open(path)
    var offset = 0
    return TextInput(path) { () throws(FileError) in
      let piece = try file.bytes(at: offset, byteCount: 64 << 10)
      offset += piece.count
      return piece
    }
  }
}
