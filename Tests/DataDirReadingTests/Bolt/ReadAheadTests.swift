import BoltFormat
import ByteCoding
import DataDirReading
import Environment
import FileImages
import Synchronization
import TestRunning
import Testing

/// A file that notes its reads, and fails those that are too long.
private final class WatchedFile: ReadableFile {
  let reads = Mutex<[Int]>([])
  private let bytes: [UInt8]
  private let readByteCountMax: Int

  init(_ bytes: [UInt8], failingAbove byteCount: Int = .max) {
    (self.bytes, readByteCountMax) = (bytes, byteCount)
  }

  var byteCount: Int { bytes.count }

  func read(at offset: Int, into buffer: inout [UInt8], from start: Int, byteCount: Int)
    throws(FileError) -> Int
  {
    guard byteCount <= readByteCountMax else {
      throw .failed(path: "db", operation: "read", reason: "Input/output error")
    }
    let part = bytes.dropFirst(offset).prefix(byteCount)
    buffer.replaceSubrange(start..<start + part.count, with: part)
    reads.withLock { $0.append(part.count) }
    return part.count
  }
}

@Suite(.deadline)
struct ReadAheadTests {
  /// Their leaves have one to three pages.
  private static let pairs = (0..<9_000).map { number in
    (key: "k\(1_000 + number)", value: [UInt8](repeating: UInt8(number % 251), count: number % 290))
  }
  private static let image = BoltImage(pageByteCount: 512, buckets: [.init("many", pairs)])
    .encoded()

  /// Walks the bucket, and returns its first values with the sizes of the reads for them.
  private func walk(_ file: WatchedFile, count: Int = .max) throws -> (
    values: [[UInt8]], reads: [Int]
  ) {
    let browser = try BoltBrowser(file: file, path: "db")
    var (damage, values) = ([BoltDamage](), [[UInt8]]())
    let bucket = try browser.findBucket([Array("many".utf8)], damage: &damage)
    file.reads.withLock { $0 = [] }
    try browser.walk(bucket) { event in
      if case .item(let page, _, let element) = event {
        values.append(page.bytes.rawSpan.array(element.value))
      }
      return values.count < count
    }
    return (values, file.reads.withLock { $0 })
  }

  @Test func `a walk reads neighboring leaves at once, and few bytes twice`() throws {
    let (values, reads) = try walk(WatchedFile(Self.image))
    #expect(values == Self.pairs.map(\.value))
    #expect(reads.count < Self.image.count / 512 / 3)
    #expect(reads.reduce(0, +) < Self.image.count * 11 / 10)
  }

  @Test func `a search for one key reads few pages`() throws {
    let (values, reads) = try walk(WatchedFile(Self.image), count: 1)
    #expect(values == [Self.pairs[0].value] && reads.reduce(0, +) <= 8 * 512, "\(reads)")
  }

  @Test func `where several pages cannot be read at once, each is read by itself`() throws {
    let file = WatchedFile(Self.image, failingAbove: 4_096)
    #expect(try walk(file).values == Self.pairs.map(\.value))
  }
}
