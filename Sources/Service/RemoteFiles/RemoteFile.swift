internal import ByteCoding
internal import Environment
internal import Synchronization
internal import SystemIO

/// A file on another host, whose bytes are kept in a temporary file without a name once they arrive.
///
/// The first requests fetch only the requested pages. Read-ahead then grows with the number of
/// requests, so that a full scan does not need a round trip for every page.
final class RemoteFile: ReadableFile {
  private struct Cache {
    var space: (writer: AnonymousFile, reader: any ReadableFile)?
    /// For each mebibyte, which of its blocks have arrived.
    var arrived: [Int: [Bool]] = [:]
    var requestCount = 0

    subscript(block: Int) -> Bool {
      get { arrived[block >> 8]?[block & 0xff] ?? false }
      set {
        arrived[block >> 8, default: Array(repeating: false, count: 256)][block & 0xff] = newValue
      }
    }
  }

  let byteCount: Int
  /// The path as it is typed here, and that on its host.
  private let path: String
  private let farPath: String
  private let connection: RemoteConnection
  private let cache = Mutex(Cache())

  private static let blockByteCount = 4_096

  init(_ path: String, _ farPath: String, byteCount: Int, _ connection: RemoteConnection) {
    (self.path, self.farPath, self.byteCount, self.connection) = (
      path, farPath, byteCount, connection
    )
  }

  func read(at offset: Int, into buffer: inout [UInt8], from start: Int, byteCount wanted: Int)
    throws(FileError) -> Int
  {
    guard offset < byteCount, wanted > 0 else { return 0 }
    let range = offset..<offset + min(wanted, byteCount - offset)
    do throws(FileError) {
      let file = try cache.withLock { cache throws(FileError) in try fill(range, &cache) }
      return try file.read(at: offset, into: &buffer, from: start, byteCount: range.count)
    } catch {
      // Read without the cache: its read-ahead may have hit a bad sector, or its file cannot be written.
      guard case .failed = error else { throw error }
    }
    for first in stride(from: offset, to: range.upperBound, by: RemoteFrame.readByteCountMax) {
      let bytes = try fetch(first..<min(first + RemoteFrame.readByteCountMax, range.upperBound))
      let place = start + first - offset
      buffer.replaceSubrange(place..<place + bytes.count, with: bytes)
    }
    return range.count
  }

  /// Fetches the blocks of a range that have not arrived, and returns the file with all that have.
  private func fill(_ range: Range<Int>, _ cache: inout Cache) throws(FileError) -> any ReadableFile
  {
    let space = if let known = cache.space { known } else { try newSpace() }
    cache.space = space
    let size = Self.blockByteCount
    let step = 1 << min(cache.requestCount / 512, 8)
    let blocks = range.lowerBound / size..<(range.upperBound + size - 1) / size
    for missing in blocks where !cache[missing] {
      var (first, end) = (missing, missing + 1)
      let last = min((blocks.upperBound + step - 1) / step * step, (byteCount + size - 1) / size)
      while first % step != 0, !cache[first - 1] { first -= 1 }
      while end < last, !cache[end], (end - first) * size < RemoteFrame.readByteCountMax {
        end += 1
      }
      let bytes = try fetch(first * size..<min(end * size, byteCount))
      if !bytes.rawSpan.isZero(0..<bytes.count) {
        try space.writer.requireRoom(for: bytes.count)
        try space.writer.write(bytes.rawSpan, at: first * size)
      }
      for block in first..<end { cache[block] = true }
      cache.requestCount += 1
    }
    return space.reader
  }

  private func newSpace() throws(FileError) -> (writer: AnonymousFile, reader: any ReadableFile) {
    let file = try AnonymousFile()
    return (file, try file.finish(byteCount: byteCount))
  }

  /// Reads bytes on the remote host; trailing zeros are not transferred.
  private func fetch(_ range: Range<Int>) throws(FileError) -> [UInt8] {
    let request = RemoteFrame(.read) { packer in
      packer.text(farPath)
      packer.count(range.lowerBound)
      packer.count(range.count)
    }
    return try connection.answer(to: request, about: path) { answer in
      let bytes = try answer.data()
      guard bytes.count <= range.count else { throw answer.fault("there are too many bytes") }
      return bytes + repeatElement(0, count: range.count - bytes.count)
    }
  }

  func nextData(from offset: Int) throws(FileError) -> Range<Int>? {
    let request = RemoteFrame(.nextData) { packer in
      packer.text(farPath)
      packer.count(offset)
    }
    return try connection.answer(to: request, about: path) { answer in
      guard !answer.isAtEnd else { return nil }
      let (first, end) = (try answer.count(atMost: byteCount), try answer.count(atMost: byteCount))
      guard offset <= first, first < end else { throw answer.fault("a range is out of order") }
      return first..<end
    }
  }
}
