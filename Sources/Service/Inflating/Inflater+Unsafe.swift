internal import CLibraries

/// Unpacks DEFLATE data with zlib, which is opened when the first one is made.
///
/// > Source: zlib.h, `inflateInit2` and `inflate`.
@safe package final class Inflater: Decompressor {
  /// What stands around the compressed data, as zlib's `windowBits`.
  package enum Wrapper: Int32 {
    /// Nothing, as in a zip archive.
    case none = -15
    /// The header and the checksum of gzip, which zlib verifies.
    case gzip = 31
  }

  /// zlib keeps the address of the stream, so it must not move.
  private let stream: UnsafeMutablePointer<z_stream>

  /// The missing library or function; nil if the library can be used.
  private static let missing = unsafe open_zlib().map { unsafe String(cString: $0) }

  /// Throws unless zlib can be used.
  package static func requireLibrary() throws(InflateError) {
    if let missing { throw .unsupported("it needs \(missing), of the package zlib1g") }
  }

  /// Begins a stream.
  package init(_ wrapper: Wrapper) throws(InflateError) {
    try Self.requireLibrary()
    unsafe stream = .allocate(capacity: 1)
    unsafe stream.initialize(to: z_stream())
    let size = Int32(unsafe MemoryLayout<z_stream>.size)
    // zlib compares only the first digit of the version.
    let status = unsafe inflateInit2_(stream, wrapper.rawValue, "1.2.0", size)
    guard status == Z_OK else { throw .unsupported("zlib does not start, with error \(status)") }
  }

  deinit {
    _ = unsafe inflateEnd(stream)
    unsafe stream.deallocate()
  }

  package func reset() { _ = unsafe inflateReset(stream) }

  package func unpack(
    _ input: inout ArraySlice<UInt8>,
    into output: inout [UInt8]
  ) throws(InflateError) -> (byteCount: Int, hasEnded: Bool) {
    let status = unsafe input.withUnsafeBufferPointer { source in
      unsafe output.withUnsafeMutableBufferPointer { target in
        unsafe stream.pointee.next_in = source.baseAddress
        unsafe stream.pointee.avail_in = UInt32(source.count)
        unsafe stream.pointee.next_out = target.baseAddress
        unsafe stream.pointee.avail_out = UInt32(target.count)
        return unsafe inflate(stream, Z_NO_FLUSH)
      }
    }
    guard [Z_OK, Z_STREAM_END, Z_BUF_ERROR].contains(status) else {
      let reason = unsafe stream.pointee.msg.map { unsafe String(cString: $0) }
      throw .damaged(reason ?? "error \(status) of zlib")
    }
    input = input.suffix(Int(unsafe stream.pointee.avail_in))
    return (output.count - Int(unsafe stream.pointee.avail_out), status == Z_STREAM_END)
  }

  /// Continues the CRC-32 of zip archives over more bytes.
  ///
  /// - Precondition: ``requireLibrary()`` has succeeded, and there is at least one byte.
  package static func checksum(_ bytes: [UInt8], after crc: UInt32) -> UInt32 {
    UInt32(unsafe crc32(UInt(crc), bytes, UInt32(bytes.count)))
  }
}
