internal import Environment

/// A file whose reads fail once the caller has canceled; all long work reads files.
struct CancelableFile: ReadableFile {
  let base: any ReadableFile
  let path: String
  let isCanceled: @Sendable () -> Bool

  var byteCount: Int { base.byteCount }

  func read(at offset: Int, into buffer: inout [UInt8], from start: Int, byteCount: Int)
    throws(FileError) -> Int
  {
    if isCanceled() { throw .interrupted(path: path, reason: "canceled") }
    return try base.read(at: offset, into: &buffer, from: start, byteCount: byteCount)
  }

  func nextData(from offset: Int) throws(FileError) -> Range<Int>? {
    try base.nextData(from: offset)
  }

  func copy(_ range: Range<Int>, to target: any WritableFile) -> Bool {
    !isCanceled() && base.copy(range, to: target)
  }
}
