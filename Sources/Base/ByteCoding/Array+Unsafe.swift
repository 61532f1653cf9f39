internal import CPrefetch

extension Array {
  /// Starts to load an element into the processor's cache, and does not wait for it.
  func prefetch(at index: Int) {
    unsafe withUnsafeBytes { bytes in
      let offset = UInt(bitPattern: index &* MemoryLayout<Element>.stride)
      prefetch_bytes(UInt(bitPattern: bytes.baseAddress) &+ offset, 1)
    }
  }
}
