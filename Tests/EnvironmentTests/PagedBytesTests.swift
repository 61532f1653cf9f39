import TestRunning
internal import Testing

@testable internal import Environment

@Suite(.deadline)
struct PagedBytesTests {
  @Test func `writes and cuts at every edge of a piece are those of one array`() {
    let edges = [0, 1, 4095, 4096, 4097, 8192, 9000]
    for size in edges {
      for offset in edges {
        for count in [0, 1, 4096, 5000] {
          for cut in edges {
            var array = (0..<size).map { UInt8(truncatingIfNeeded: $0) }
            var paged = PagedBytes(array)
            let before = paged
            let new = [UInt8](repeating: 0xAA, count: count)
            paged.write(new[...], at: offset)
            if count > 0 {
              array += [UInt8](repeating: 0, count: max(0, offset + count - array.count))
              array.replaceSubrange(offset..<(offset + count), with: new)
            }
            let written = paged
            paged.resize(to: cut)
            paged.resize(to: 10_000)
            let rest = Array(array.prefix(cut))
            let same =
              written.all == array && before.byteCount == size
              && paged.all == rest + [UInt8](repeating: 0, count: 10_000 - rest.count)
              && written.bytes(at: cut, byteCount: 50) == Array(array.dropFirst(cut).prefix(50))
            #expect(same, "size \(size), \(count) bytes at \(offset), cut to \(cut)")
          }
        }
      }
    }
  }

  @Test func `what was never written is a hole, and reads as zeros`() {
    var paged = PagedBytes([1, 2, 3])
    paged.resize(to: 2 << 40)
    paged.write([4], at: 1 << 40)
    #expect(paged.byteCount == 2 << 40)
    #expect(paged.data(from: 0) == 0..<4096)
    #expect(paged.data(from: 2) == 2..<4096)
    #expect(paged.data(from: 4096) == 1 << 40..<(1 << 40) + 4096)
    #expect(paged.data(from: (1 << 40) + 4096) == nil)
    #expect(paged.bytes(at: (1 << 40) - 2, byteCount: 4) == [0, 0, 4, 0])
    paged.resize(to: 2)
    #expect(paged.data(from: 0) == 0..<2)
    paged.resize(to: 9000)
    #expect(paged.data(from: 0) == 0..<4096)
    #expect(paged.bytes(at: 0, byteCount: 4) == [1, 2, 0, 0])
  }
}
