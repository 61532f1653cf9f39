internal import DataDirReading
internal import Inflating

/// Compressed bytes, read piece by piece as what they stand for.
///
/// > Source: RFC 1952, section 2.2: a gzip file is a series of members.
struct CompressedStream {
  /// Returns the next bytes; none at the end.
  typealias Source = () throws(UnpackError) -> [UInt8]

  /// The first bytes of a gzip file.
  static let gzipMark: [UInt8] = [0x1F, 0x8B, 8]

  private let inflater: Inflater
  private let wrapper: Inflater.Wrapper
  private let source: Source
  private var input: ArraySlice<UInt8>
  private var output = [UInt8](repeating: 0, count: 256 << 10)
  private var hasEnded = false
  /// Number of compressed bytes that were taken from the source.
  private(set) var packedByteCount: Int
  /// Number of bytes that were returned.
  private(set) var byteCount = 0

  /// Prepares to read; `head` is what was taken from the source already.
  init(_ wrapper: Inflater.Wrapper, head: [UInt8] = [], _ source: @escaping Source)
    throws(UnpackError)
  {
    inflater = try UnpackError.translate { () throws(InflateError) in try Inflater(wrapper) }
    self.wrapper = wrapper
    self.source = source
    input = head[...]
    packedByteCount = head.count
  }

  /// Returns the next bytes; none at the end.
  mutating func next() throws(UnpackError) -> [UInt8] {
    while true {
      if hasEnded {
        guard wrapper == .gzip, try findNextMember() else { return [] }
        inflater.reset()
      }
      let count: Int
      (count, hasEnded) = try UnpackError.translate { () throws(InflateError) in
        try inflater.unpack(&input, into: &output)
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
  private mutating func findNextMember() throws(UnpackError) -> Bool {
    repeat {
      input = input.drop { $0 == 0 }
      if input.first == Self.gzipMark[0] { return true }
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
