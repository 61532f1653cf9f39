internal import CLibraries

/// Unpacks streams of xz with liblzma, which is opened when the first decoder is made.
///
/// > Source: lzma/container.h, `lzma_stream_decoder`; lzma/base.h, `lzma_code`.
@safe package final class XZDecoder: Decompressor {
  /// liblzma keeps its state in the stream, so it must not move.
  private let stream: UnsafeMutablePointer<lzma_stream>

  /// The missing library or function; nil if the library can be used.
  private static let missing = unsafe open_lzma().map { unsafe String(cString: $0) }
  /// `xz -9` needs 65 MiB to unpack.
  private static let memoryByteCountMax: UInt64 = 128 << 20

  /// Begins a stream.
  package init() throws(InflateError) {
    if let missing = Self.missing {
      throw .unsupported("it needs \(missing), of the package liblzma5")
    }
    unsafe stream = .allocate(capacity: 1)
    unsafe stream.initialize(to: lzma_stream())
    try reset()
  }

  deinit {
    unsafe lzma_end(stream)
    unsafe stream.deallocate()
  }

  package func reset() throws(InflateError) {
    let status = unsafe lzma_stream_decoder(stream, Self.memoryByteCountMax, 0)
    guard status == LZMA_OK else {
      throw .unsupported("liblzma does not start, with error \(status)")
    }
  }

  package func unpack(
    _ input: inout ArraySlice<UInt8>,
    into output: inout [UInt8]
  ) throws(InflateError) -> (byteCount: Int, hasEnded: Bool) {
    let status = unsafe input.withUnsafeBufferPointer { source in
      unsafe output.withUnsafeMutableBufferPointer { target in
        unsafe stream.pointee.next_in = source.baseAddress
        unsafe stream.pointee.avail_in = source.count
        unsafe stream.pointee.next_out = target.baseAddress
        unsafe stream.pointee.avail_out = target.count
        return unsafe lzma_code(stream, LZMA_RUN)
      }
    }
    switch status {
    case LZMA_OK, LZMA_STREAM_END, LZMA_BUF_ERROR: break
    case LZMA_MEM_ERROR, LZMA_MEMLIMIT_ERROR: throw .unsupported("it needs too much memory")
    case LZMA_OPTIONS_ERROR: throw .unsupported("it has options that this liblzma does not know")
    case _: throw .damaged("its data is corrupt, or a checksum is wrong")
    }
    input = input.suffix(unsafe stream.pointee.avail_in)
    return (output.count - (unsafe stream.pointee.avail_out), status == LZMA_STREAM_END)
  }
}
