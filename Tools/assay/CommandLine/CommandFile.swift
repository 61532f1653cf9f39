internal import Environment
internal import SystemIO

/// The commands of a verb `exec`, or a recorded history, from a file or from standard input.
struct CommandFile {
  /// The bytes that were read and not run yet.
  private var rest: ArraySlice<UInt8> = []
  /// Whether more may come from standard input.
  private var isOpen: Bool

  /// Greatest size of a file, and of a line from standard input.
  private static let byteCountMax = 1 << 30

  /// Opens a file; an empty path or `-` means standard input.
  init(_ path: String) throws(FileError) {
    isOpen = path.isEmpty || path == "-"
    if !isOpen {
      rest = try DiskFileSystem().contents(of: path, byteCountMax: Self.byteCountMax)[...]
    }
  }

  /// Reads everything, for formats that are not read line by line.
  func contents() throws(FileError) -> [UInt8] {
    isOpen ? try StandardInput.contents(byteCountMax: Self.byteCountMax) : Array(rest)
  }

  /// Runs each line as soon as it has arrived, until the input ends or the output is closed.
  ///
  /// - Parameters:
  ///   - output: Is flushed before each wait for input, since a person may wait for the answers.
  ///   - body: Runs a line, given its number from 1 and its bytes without the line feed.
  /// - Throws: `FileError` if the input cannot be read.
  consuming func run(on output: Output, _ body: (Int, ArraySlice<UInt8>) -> Void) throws(FileError)
  {
    var (number, searchedCount) = (0, 0)
    while !output.isClosed, isOpen || !rest.isEmpty {
      let end = rest.dropFirst(searchedCount).firstIndex(of: UInt8(ascii: "\n"))
      if end == nil, isOpen {
        guard rest.count <= Self.byteCountMax else {
          throw .failed(path: "-", operation: "read", reason: "line \(number + 1) is too long")
        }
        output.flush()
        let piece = try StandardInput.next()
        (searchedCount, isOpen) = (rest.count, !piece.isEmpty)
        rest += piece
        continue
      }
      let line = rest[..<(end ?? rest.endIndex)]
      (number, searchedCount, rest) = (number + 1, 0, rest.dropFirst(line.count + 1))
      body(number, line)
    }
  }
}
