internal import ByteCoding
internal import DataDirReading
internal import Environment
internal import SnapFormat

/// A file in which a carriage return was added before every line feed, and what proves the
/// original.
///
/// FTP in text mode does this, and so does a terminal between the two ends, as with `kubectl exec
/// -t`. Nothing is lost: the original is restored by removing one carriage return before each line
/// feed.
struct TextModeTransfer: Equatable {
  /// What proves that removing the carriage returns restores the original.
  enum Proof: Equatable {
    /// The digest at the end of the backup then matches.
    case digest
    /// The size is then a multiple of 512 bytes.
    case size
    /// Only that every line feed has a carriage return before it.
    case none
  }

  /// Size of the original in bytes.
  let originalByteCount: Int
  /// What proves that this is the original.
  let proof: Proof
  /// Whether the file ends in a carriage return of its own.
  private let endsInReturn: Bool

  private static let windowByteCount = 1 << 20
  private static let (return_, feed) = (UInt8(ascii: "\r"), UInt8(ascii: "\n"))
  /// Number of line feeds that are proof enough if all have a carriage return before them.
  private static let feedCountMin = 8
  /// Number of bytes after which the search ends if there are fewer line feeds.
  private static let searchedByteCountMax = 16 << 20

  /// Examines a file; nil if a line feed has no carriage return before it, or if there are too few
  /// line feeds.
  ///
  /// Other binary files have a line feed without a carriage return in the first pages, so almost
  /// nothing of them is read.
  ///
  /// - Throws: `FileError` if the file cannot be read.
  /// - Complexity: O(1) for most files, O(*n*) for one that was changed
  init?(_ file: any ReadableFile) throws(FileError) {
    var feedCount = 0
    var last: UInt8 = 0
    var hasLoneFeed = false
    var searchedByteCount = 0
    try Self.forEachWindow(of: file) { bytes in
      for offset in 0..<bytes.byteCount {
        let byte = bytes.byte(at: offset)
        if byte == Self.feed {
          feedCount += 1
          if last != Self.return_ { hasLoneFeed = true }
        }
        last = byte
        if hasLoneFeed { return false }
      }
      searchedByteCount += bytes.byteCount
      return feedCount >= Self.feedCountMin || searchedByteCount < Self.searchedByteCountMax
    }
    guard !hasLoneFeed, feedCount > 0 else { return nil }
    originalByteCount = file.byteCount - feedCount
    endsInReturn = last == Self.return_
    switch BackupTrailer(fileByteCount: originalByteCount) {
    case .present(let byteCount):
      proof = try Self.digestMatches(file, databaseByteCount: byteCount) ? .digest : .none
    case .absent: proof = .size
    case .impossible: proof = .none
    }
    if feedCount >= Self.feedCountMin { return }
    // If there are only a few line feeds, the original may already have had the carriage returns.
    // Then the size is still that of a database.
    guard proof != .none, case .impossible = BackupTrailer(fileByteCount: file.byteCount) else {
      return nil
    }
  }

  /// Returns the command that writes the original to another file.
  ///
  /// `sed` removes a carriage return at the end of each line. If the last line has no line feed, a
  /// carriage return at its end belongs to the original.
  func command(from path: String, to original: String) -> ShellCommand {
    let script = endsInReturn ? #"$!s/\r$//"# : #"s/\r$//"#
    return ShellCommand(["LC_ALL=C", "sed", script, path]).followed(by: .output, [original])
  }

  private static func digestMatches(
    _ file: any ReadableFile,
    databaseByteCount: Int
  ) throws(FileError) -> Bool {
    var hash = SHA256()
    var trailer: [UInt8] = []
    var rest = databaseByteCount
    var hasReturn = false
    try forEachWindow(of: file) { bytes in
      var original: [UInt8] = []
      original.reserveCapacity(bytes.byteCount + 1)
      for offset in 0..<bytes.byteCount {
        let byte = bytes.byte(at: offset)
        if hasReturn, byte != feed { original.append(return_) }
        hasReturn = byte == return_
        if !hasReturn { original.append(byte) }
      }
      let count = min(rest, original.count)
      hash.update(original.rawSpan.extracting(0..<count))
      trailer += original[count...]
      rest -= count
      return true
    }
    if hasReturn { trailer.append(return_) }
    return rest == 0 && trailer == hash.finalized()
  }

  /// Reads a file from start to end; `body` returns false to stop.
  private static func forEachWindow(
    of file: any ReadableFile,
    _ body: (RawSpan) -> Bool
  ) throws(FileError) {
    var buffer = [UInt8](repeating: 0, count: min(windowByteCount, max(file.byteCount, 1)))
    var offset = 0
    while offset < file.byteCount {
      // The first pages decide for most files.
      let wanted = offset == 0 ? min(buffer.count, 1 << 16) : buffer.count
      let found = try file.read(at: offset, into: &buffer, from: 0, byteCount: wanted)
      guard found > 0, body(buffer.rawSpan.extracting(0..<found)) else { return }
      offset += found
    }
  }
}
