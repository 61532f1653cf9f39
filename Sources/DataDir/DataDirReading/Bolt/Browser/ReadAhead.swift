internal import BoltFormat
internal import ByteCoding
internal import Environment

/// Neighboring leaves of a database that were read at once, before a walk asks for them.
///
/// Most leaves have one or two pages, and a read call for each takes longer than its bytes do.
struct ReadAhead {
  /// Highest distance between the numbers of two pages that are read at once.
  private static let distanceMax: UInt64 = 4
  /// Highest number of bytes that are read at once; they stay in the processor's cache.
  private static let byteCountMax = 256 << 10
  /// At most one page is read in vain for this number of pages that are used.
  private static let usedPerUnused = 64

  private let file: any ReadableFile
  private let pageByteCount: Int
  private let pageBound: UInt64
  private var buffer: [UInt8] = []
  /// The offsets in the file of the bytes at the start of the buffer.
  private var offsets = 0..<0
  /// Number of pages in the leaves that the walk has had.
  private var usedPageCount = 0
  /// Number of pages that were read ahead, and that no leaf has used so far.
  private var unusedPageCount = 0

  /// Creates a reader that has read nothing.
  init(_ browser: BoltBrowser) {
    (file, pageByteCount, pageBound) = (browser.file, browser.pageByteCount, browser.pageBound)
  }

  /// Reads a leaf together with those of the next ones that closely follow it in the file.
  ///
  /// It reads no more pages ahead than the walk has had, so a search for a few keys stays short.
  /// The pages between two leaves may be overflow or free, so it takes them only within a budget.
  ///
  /// - Throws: `FileError` if it is interrupted. A page that cannot be read fails in its own read.
  mutating func prepare(_ first: UInt64, before next: some Sequence<UInt64>) throws(FileError) {
    guard first < pageBound, !offsets.contains(Int(first) * pageByteCount) else { return }
    let room = min(usedPageCount, Self.byteCountMax / pageByteCount)
    let end = min(first + UInt64(room), pageBound)
    var (last, budget) = (first, max(usedPageCount / Self.usedPerUnused - unusedPageCount, 0))
    for page in next {
      guard page > last, page - last <= Self.distanceMax, page < end else { break }
      budget -= Int(page - last - 1)
      guard budget >= 0 else { break }
      last = page
    }
    guard last > first else { return }
    let (start, wanted) = (Int(first) * pageByteCount, Int(last - first + 1) * pageByteCount)
    if buffer.count < wanted { buffer = [UInt8](repeating: 0, count: room * pageByteCount) }
    offsets = 0..<0
    do {
      let found = try file.read(at: start, into: &buffer, from: 0, byteCount: wanted)
      offsets = start..<start + found
      unusedPageCount += found / pageByteCount
    } catch {
      if case .interrupted = error { throw error }
    }
  }

  /// Counts the pages of a leaf that the walk has loaded.
  mutating func note(leaf: BoltPage) {
    usedPageCount += leaf.pageCount
    let start = Int(leaf.id.rawValue) * pageByteCount
    guard offsets.contains(start) else { return }
    unusedPageCount -= min(leaf.pageCount, (offsets.upperBound - start) / pageByteCount)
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
