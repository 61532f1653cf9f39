internal import DataDirReading

/// How much is unpacked from one file, so that a small one cannot fill a disk.
package struct UnpackLimits: Sendable {
  /// Greatest size of the result, in bytes.
  package var byteCountMax = 64 << 30
  /// Size up to which the ratio does not matter; the log of a new member is nearly all zeros.
  package var freeByteCount = 2 << 30
  /// Greatest size of a larger result, as a multiple of the size of the file.
  package var ratioMax = 100
  /// Greatest number of files and folders in an archive.
  package var entryCountMax = 100_000
  /// Greatest number of archives and compressions inside each other; `.tar.gz` is two.
  package var depthMax = 4

  /// Creates the limits that the manual states.
  package init() {}

  /// Throws if a result is too large for the file that it came from.
  func check(byteCount: Int, packedByteCount: Int) throws(UnpackError) {
    guard byteCount <= byteCountMax else { throw .tooLarge("\(grouped(byteCountMax)) bytes") }
    guard byteCount <= freeByteCount || byteCount / ratioMax <= packedByteCount else {
      throw .tooLarge("\(grouped(freeByteCount)) bytes or \(ratioMax) times its size")
    }
  }

  /// Throws if an archive has too many entries.
  func check(entryCount: Int) throws(UnpackError) {
    guard entryCount <= entryCountMax else { throw .tooLarge("\(grouped(entryCountMax)) files") }
  }
}
