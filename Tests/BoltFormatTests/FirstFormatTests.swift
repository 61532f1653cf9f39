import BoltFormat
import ByteCoding
import FileImages
import TestRunning
import Testing

/// Format version 1 of bolt, which has one page with all buckets, and no nested buckets.
@Suite(.deadline)
struct FirstFormatTests {
  private let meta = Meta(
    pageByteCount: 4096,
    root: 3,
    freelist: 2,
    highWaterMark: 4,
    txid: 1,
    version: Meta.firstFormatVersion
  )

  @Test func `the meta has no sequence, so its later fields stand further up`() throws {
    let page = meta.encodedPage(id: 1, pageByteCount: 4096)
    #expect(try Meta(decoding: page.rawSpan) == meta)
    #expect(meta.isValid && meta.encoded().count == 56)
    #expect(page.rawSpan.littleEndian(at: 32, as: UInt64.self) == 3, "the page of buckets")
    #expect(page.rawSpan.littleEndian(at: 40, as: UInt64.self) == 2, "the freelist")
    #expect(meta.fieldLayout.map(\.offset) == [0, 4, 8, 12, 16, 24, 32, 40, 48])
  }

  @Test func `a checksum of zero stands for none, and any other must match`() throws {
    var other = meta
    other.checksum = 0
    #expect(other.isValid)
    other.checksum = 1
    #expect(!other.isValid)
    #expect(other.failures.map(\.position) == [64])
  }

  @Test func `buckets are read as they were written`() throws {
    let buckets: [(name: [UInt8], header: BucketHeader)] = [
      (Array("a".utf8), BucketHeader(root: 4, sequence: 9)), ([], BucketHeader(root: 5)),
      ([UInt8](repeating: 0x7A, count: 255), BucketHeader(root: 6)),
    ]
    let page = BucketsPage.encoded(buckets, id: 3)
    let elements = try BucketsPage.elements(in: page.rawSpan)
    #expect(elements.map { page.rawSpan.array($0.key) } == buckets.map(\.name))
    #expect(elements.allSatisfy { $0.isBucket })
    let headers = try elements.map { element in
      try BucketHeader(decoding: page.rawSpan.extracting(element.value))
    }
    #expect(headers == buckets.map(\.header))
  }

  @Test func `no cut or flipped byte of a page of buckets leads outside of it`() {
    let buckets: [(name: [UInt8], header: BucketHeader)] = (0..<5).map { number in
      ([UInt8](repeating: 0x61, count: number * 3), BucketHeader(root: PageID(UInt64(number))))
    }
    let page = BucketsPage.encoded(buckets, id: 3)
    for byteCount in 0..<page.count { read(Array(page.prefix(byteCount))) }
    for offset in page.indices {
      for value: UInt8 in [0, 1, 0x7F, 0xFF] {
        var damaged = page
        damaged[offset] = value
        read(damaged)
      }
    }
  }

  private func read(_ page: [UInt8]) {
    do throws(BoltError) {
      for element in try BucketsPage.elements(in: page.rawSpan) {
        #expect(element.key.upperBound <= page.count && element.value.upperBound <= page.count)
      }
    } catch { #expect(!error.message.isEmpty) }
  }
}
