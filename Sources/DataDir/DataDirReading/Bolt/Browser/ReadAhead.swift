internal import ByteCoding
internal import Environment

/// Neighboring pages of a database that were read at once, before a walk asks for them.
///
/// Most leaves have one or two pages, and a read call for each takes longer than its bytes do.
struct ReadAhead {
  /// Highest distance between the numbers of two pages that are read at once.
  private static let distanceMax: UInt64 = 4
  /// Highest number of bytes that are read at once; they stay in the processor's cache.
  private static let byteCountMax = 256 << 10

  private let file: any ReadableFile
  private let pageByteCount: Int
  private let pageBound: UInt64
  private var buffer: [UInt8] = []
  /// The offsets in the file of the bytes at the start of the buffer.
  private var offsets = 0..<0
  /// Number of pages that the walk has asked for.
  private var askedPageCount = 0

  /// Creates a reader that has read nothing.
  init(_ browser: BoltBrowser) {
    (file, pageByteCount, pageBound) = (browser.file, browser.pageByteCount, browser.pageBound)
  }

  /// Reads a page together with those of the next ones that directly follow it in the file.
  ///
  /// It reads no more pages ahead than the walk has had, so a search for one key stays short.
  ///
  /// - Throws: `FileError` if it is interrupted. A page that cannot be read fails in its own read.
  mutating func prepare(_ first: UInt64, before next: some Sequence<UInt64>) throws(FileError) {
    askedPageCount += 1
    guard first < pageBound, !offsets.contains(Int(first) * pageByteCount) else { return }
    let room = min(askedPageCount, Self.byteCountMax / pageByteCount)
    let end = min(first + UInt64(room), pageBound)
    var last = first
    for page in next {
      guard page > last, page - last <= Self.distanceMax, page < end else { break }
      last = page
    }
    guard last > first else { return }
    let (start, wanted) = (Int(first) * pageByteCount, Int(last - first + 1) * pageByteCount)
    if buffer.count < wanted { buffer = [UInt8](repeating: 0, count: room * pageByteCount) }
    offsets = 0..<0
    do {
      offsets =
        start..<start + (try file.read(at: start, into: &buffer, from: 0, byteCount: wanted))
    } catch {
      if case .interrupted = error { throw error }
    }
  }

  /// Extends the bytes from an offset of the file to a size, or to the end of the file.
  ///
  /// - Throws: `FileError` if the file cannot be read.
  func extend(_ bytes: inout [UInt8], from start: Int, to wanted: Int) throws(FileError) {
    if offsets.contains(start) {
      let first = start - offsets.lowerBound
      bytes = buffer.rawSpan.array(first..<first + min(wanted, offsets.upperBound - start))
    }
    try file.extend(&bytes, from: start, to: wanted)
  }
}
