internal import CPrefetch

extension Array {
  /// Starts to load an element into the processor's cache, and does not wait for it.
  func prefetch(at index: Int) {
    unsafe withUnsafeBytes { bytes in
      let offset = UInt(bitPattern: index &* MemoryLayout<Element>.stride)
      prefetch_bytes(UInt(bitPattern: bytes.baseAddress) &+ offset, 1)
    }
  }

  /// Reserves memory for what may be millions of elements, in huge pages if the kernel has some.
  package mutating func reserveLargeCapacity(_ count: Int) {
    reserveCapacity(count)
    unsafe withUnsafeBytes { bytes in
      prefer_huge_pages(UInt(bitPattern: bytes.baseAddress), count * MemoryLayout<Element>.stride)
    }
  }
}

extension RawSpan {
  /// Starts to load the bytes into the processor's cache, and does not wait for them.
  package func prefetch() {
    unsafe withUnsafeBytes { prefetch_bytes(UInt(bitPattern: $0.baseAddress), $0.count) }
  }
}
