/// Temporary space that is written once and then only read.
package protocol ScratchSpace {
  /// Writes bytes at an offset; what is not written reads as zeros.
  func write(_ bytes: RawSpan, at offset: Int) throws(FileError)
  /// Ends the writing, and returns the file with a size.
  func finish(byteCount: Int) throws(FileError) -> any ReadableFile
}
