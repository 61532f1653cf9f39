/// Why compressed data cannot be unpacked.
package enum InflateError: Error, Equatable, Sendable {
  /// The library cannot be used, or the data needs too much memory.
  case unsupported(String)
  /// The data breaks its format, or a checksum is wrong.
  case damaged(String)
}

/// Unpacks streams of one format of compressed data, one after the other.
package protocol Decompressor: AnyObject {
  /// Unpacks until the input is used up, the output is full, or the stream ends.
  ///
  /// - Parameters:
  ///   - input: Compressed bytes; those that were used are removed.
  ///   - output: Receives bytes from its beginning on; its size does not change.
  /// - Returns: The number of bytes in `output`, and whether the stream has ended.
  /// - Throws: ``InflateError``.
  func unpack(
    _ input: inout ArraySlice<UInt8>,
    into output: inout [UInt8]
  ) throws(InflateError) -> (byteCount: Int, hasEnded: Bool)

  /// Prepares for another stream, after one has ended.
  func reset() throws(InflateError)
}
