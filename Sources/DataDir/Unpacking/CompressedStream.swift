internal import DataDirReading
internal import Inflating

/// Compressed bytes, read piece by piece as what they stand for.
struct CompressedStream {
  /// Returns the next bytes; none at the end.
  typealias Source = () throws(UnpackError) -> [UInt8]

  /// The format; nil for DEFLATE without a header, as in a zip archive.
  private let compression: Compression?
  private let decompressor: any Decompressor
  private let source: Source
  private var input: ArraySlice<UInt8>
  private var output = [UInt8](repeating: 0, count: 256 << 10)
  private var hasEnded = false
  /// Number of compressed bytes that were taken from the source.
  private(set) var packedByteCount: Int
  /// Number of bytes that were returned.
  private(set) var byteCount = 0

  /// Prepares to read; `head` is what was taken from the source already.
  init(_ compression: Compression?, head: [UInt8] = [], _ source: @escaping Source)
    throws(UnpackError)
  {
    decompressor = try UnpackError.translate { () throws(InflateError) -> any Decompressor in
      switch compression {
      case nil: try Inflater(.none)
      case .gzip: try Inflater(.gzip)
      case .zstd: try ZstdDecoder()
      case .xz: try XZDecoder()
      }
    }
    self.compression = compression
    self.source = source
    input = head[...]
    packedByteCount = head.count
  }

  /// Returns the next bytes; none at the end.
  mutating func next() throws(UnpackError) -> [UInt8] {
    while true {
      if hasEnded {
        guard let compression, try findNextStream(of: compression) else { return [] }
        try UnpackError.translate(decompressor.reset)
      }
      let count: Int
      (count, hasEnded) = try UnpackError.translate { () throws(InflateError) in
        try decompressor.unpack(&input, into: &output)
      }
      byteCount += count
      if count > 0 { return count == output.count ? output : Array(output[..<count]) }
      if hasEnded || !input.isEmpty { continue }
      guard try refill() else {
        throw .truncated("after \(grouped(byteCount)) bytes of its content")
      }
    }
  }

  /// Skips the zeros with which tapes and some programs fill a block.
  private mutating func findNextStream(of compression: Compression) throws(UnpackError) -> Bool {
    repeat {
      input = input.drop { $0 == 0 }
      if let first = input.first, compression.mayBegin(with: first) { return true }
      guard input.isEmpty else {
        throw .damaged("other data follows it, from byte \(grouped(packedByteCount - input.count))")
      }
    } while try refill()
    return false
  }

  private mutating func refill() throws(UnpackError) -> Bool {
    input = try source()[...]
    packedByteCount += input.count
    return !input.isEmpty
  }
}
