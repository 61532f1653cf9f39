internal import CLibraries

/// Unpacks frames of zstd with libzstd, which is opened when the first decoder is made.
///
/// > Source: zstd.h, "Streaming decompression". By default it refuses a window above 128 MiB.
@safe package final class ZstdDecoder: Decompressor {
  private let stream: OpaquePointer

  /// The missing library or function; nil if the library can be used.
  private static let missing = unsafe open_zstd().map { unsafe String(cString: $0) }

  /// Begins a stream.
  package init() throws(InflateError) {
    if let missing = Self.missing {
      throw .unsupported("it needs \(missing), of the package libzstd1")
    }
    guard let stream = unsafe ZSTD_createDStream() else { throw .unsupported("out of memory") }
    unsafe self.stream = stream
  }

  deinit { _ = unsafe ZSTD_freeDStream(stream) }

  /// Does nothing, because the library goes on with the next frame by itself.
  package func reset() {}

  package func unpack(
    _ input: inout ArraySlice<UInt8>,
    into output: inout [UInt8]
  ) throws(InflateError) -> (byteCount: Int, hasEnded: Bool) {
    let (result, usedCount, byteCount) = unsafe input.withUnsafeBytes { source in
      unsafe output.withUnsafeMutableBytes { target in
        var from = unsafe ZSTD_inBuffer(src: source.baseAddress, size: source.count, pos: 0)
        var to = unsafe ZSTD_outBuffer(dst: target.baseAddress, size: target.count, pos: 0)
        let result = unsafe ZSTD_decompressStream(stream, &to, &from)
        return unsafe (result, from.pos, to.pos)
      }
    }
    switch ZSTD_getErrorCode(result) {
    case 0: break
    case ZSTD_error_frameParameter_windowTooLarge, ZSTD_error_memory_allocation:
      throw .unsupported("it needs too much memory; give zstd the option --long=31")
    case _: throw .damaged(unsafe String(cString: ZSTD_getErrorName(result)).lowercased())
    }
    input = input.dropFirst(usedCount)
    return (byteCount, result == 0)
  }
}
