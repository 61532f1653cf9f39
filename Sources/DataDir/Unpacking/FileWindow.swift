internal import Environment

/// A range of a file as a file of its own.
struct FileWindow: ReadableFile {
  private let file: any ReadableFile
  private let range: Range<Int>

  var byteCount: Int { range.count }

  init(_ file: any ReadableFile, _ range: Range<Int>) {
    self.file = file
    self.range = range
  }

  func read(
    at offset: Int,
    into buffer: inout [UInt8],
    from start: Int,
    byteCount wanted: Int
  ) throws(FileError) -> Int {
    guard offset < byteCount else { return 0 }
    let count = min(wanted, byteCount - offset)
    return try file.read(
      at: range.lowerBound + offset,
      into: &buffer,
      from: start,
      byteCount: count
    )
  }

  func nextData(from offset: Int) throws(FileError) -> Range<Int>? {
    guard offset < byteCount, let data = try file.nextData(from: range.lowerBound + offset),
      data.lowerBound < range.upperBound
    else { return nil }
    let end = min(data.upperBound, range.upperBound)
    return data.lowerBound - range.lowerBound..<end - range.lowerBound
  }
}
