internal import CSystemCalls
internal import Environment
internal import Glibc

/// A regular file on disk, opened for reading or for reading and writing.
///
/// Every call passes its offset, so threads can share the descriptor without a lock.
struct DiskFile: ReadableFile, WritableFile {
  /// Path under which the file was opened, for error messages.
  let path: String
  let byteCount: Int
  let descriptor: Descriptor

  /// Takes ownership of a descriptor; throws unless it is a regular file.
  init(path: String, descriptor: Descriptor) throws(FileError) {
    let status = try descriptor.status().orThrow(path, "stat")
    try status.requireFile(path)
    self.path = path
    self.byteCount = status.byteCount
    self.descriptor = descriptor
  }

  func read(
    at offset: Int,
    into buffer: inout [UInt8],
    from start: Int,
    byteCount wanted: Int
  ) throws(FileError) -> Int {
    precondition(offset >= 0, "read at offset \(offset)")
    precondition(
      start >= 0 && wanted >= 0 && start <= buffer.count - wanted,
      "\(wanted) bytes from \(start) do not fit a buffer of \(buffer.count)"
    )
    let found = unsafe buffer.withUnsafeMutableBytes { bytes in
      let target = unsafe UnsafeMutableRawBufferPointer(rebasing: bytes[start..<(start + wanted)])
      return unsafe fill(target, at: offset)
    }
    return try found.orThrow(path, "read at byte \(offset)")
  }

  /// Reads from the file until the buffer is full or the file ends.
  private func fill(
    _ target: UnsafeMutableRawBufferPointer,
    at offset: Int
  ) -> Result<Int, SystemError> {
    var done = 0
    while done < target.count {
      let rest = unsafe UnsafeMutableRawBufferPointer(rebasing: target[done...])
      let outcome = retryingInterrupts {
        unsafe pread(descriptor.number, rest.baseAddress, rest.count, off_t(offset + done))
      }
      guard case .success(let count) = outcome, count > 0 else { return outcome.map { _ in done } }
      done += count
    }
    return .success(done)
  }

  func write(_ bytes: [UInt8], at offset: Int) throws(FileError) {
    precondition(offset >= 0, "write at offset \(offset)")
    let outcome = unsafe bytes.withUnsafeBytes { unsafe drain($0, at: offset) }
    try outcome.orThrow(path, "write at byte \(offset)")
  }

  func write(_ bytes: RawSpan, at offset: Int) throws(FileError) {
    precondition(offset >= 0, "write at offset \(offset)")
    let outcome = unsafe bytes.withUnsafeBytes { unsafe drain($0, at: offset) }
    try outcome.orThrow(path, "write at byte \(offset)")
  }

  /// Writes all bytes of a buffer.
  private func drain(
    _ source: UnsafeRawBufferPointer,
    at offset: Int
  ) -> Result<Void, SystemError> {
    var done = 0
    while done < source.count {
      let rest = unsafe UnsafeRawBufferPointer(rebasing: source[done...])
      let outcome = retryingInterrupts {
        unsafe pwrite(descriptor.number, rest.baseAddress, rest.count, off_t(offset + done))
      }
      switch outcome {
      case .success(let count): done += count
      case .failure(let error): return .failure(error)
      }
    }
    return .success(())
  }

  func copy(_ range: Range<Int>, to target: any WritableFile) -> Bool {
    guard let target = target as? DiskFile else { return false }
    var (from, to) = (range.lowerBound, range.lowerBound)
    while case let rest = range.upperBound - from, rest > 0 {
      let outcome = retryingInterrupts {
        unsafe copy_file_range(
          descriptor.number,
          &from,
          target.descriptor.number,
          &to,
          UInt(rest),
          0
        )
      }
      guard case .success(let count) = outcome, count > 0 else { return false }
    }
    return true
  }

  func truncate(to byteCount: Int) throws(FileError) {
    precondition(byteCount >= 0, "truncate to \(byteCount) bytes")
    _ = try retryingInterrupts { ftruncate(descriptor.number, off_t(byteCount)) }
      .orThrow(path, "truncate to \(byteCount) bytes")
  }

  func allocate(byteCount: Int) throws(FileError) {
    switch posix_fallocate(descriptor.number, 0, off_t(byteCount)) {
    case 0: return
    // The file system cannot reserve space, or a signal interrupted the call.
    case EOPNOTSUPP, EINVAL, ENOSYS, EINTR: try truncate(to: byteCount)
    case let code: throw SystemError(code: code).fileError(path, "allocate \(byteCount) bytes")
    }
  }

  func startWriteback() {
    // A failure does not matter: the sync does all that is left.
    _ = sync_file_range(descriptor.number, 0, 0, Self.startsWriting)
  }

  func sync() throws(FileError) {
    _ = try retryingInterrupts { fsync(descriptor.number) }.orThrow(path, "sync")
  }

  func syncData() throws(FileError) {
    _ = try retryingInterrupts { fdatasync(descriptor.number) }.orThrow(path, "sync data")
  }
}

extension DiskFile {
  /// `SYNC_FILE_RANGE_WRITE`, which the C headers do not expose by default.
  private static var startsWriting: UInt32 { 2 }
  /// `SEEK_DATA`, which the C headers do not expose by default.
  private static var seekData: Int32 { 3 }
  /// `SEEK_HOLE`, which the C headers do not expose by default.
  private static var seekHole: Int32 { 4 }

  /// Finds the next data with `lseek`; a file system that does not track holes reports only data.
  func nextData(from offset: Int) throws(FileError) -> Range<Int>? {
    precondition(offset >= 0, "data at offset \(offset)")
    guard offset < byteCount else { return nil }
    let start: Int
    switch retryingInterrupts({ lseek(descriptor.number, off_t(offset), Self.seekData) }) {
    case .success(let found): start = Int(found)
    case .failure(let error) where error.code == ENXIO: return nil
    case .failure(let error) where error.code == EINVAL: return offset..<byteCount
    case .failure(let error): throw error.fileError(path, "find data from byte \(offset)")
    }
    guard start < byteCount else { return nil }
    let end = try retryingInterrupts { lseek(descriptor.number, off_t(start), Self.seekHole) }
      .orThrow(path, "find a hole from byte \(start)")
    return start..<max(start + 1, min(Int(end), byteCount))
  }
}

extension DiskFile {
  func map(byteCount: Int) throws(FileError) -> (any FileMapping)? {
    precondition(byteCount > 0, "map \(byteCount) bytes")
    let address = unsafe mmap(nil, byteCount, PROT_READ, MAP_SHARED, descriptor.number, 0)
    guard let address = unsafe address, unsafe address != MAP_FAILED else {
      throw SystemError(code: errno).fileError(path, "map \(byteCount) bytes")
    }
    return DiskMapping(address: UInt(bitPattern: address), byteCount: byteCount)
  }
}

/// A read-only mapping of a file on disk, unmapped when its last reference is gone.
private final class DiskMapping: FileMapping {
  let address: UInt
  let byteCount: Int

  init(address: UInt, byteCount: Int) {
    self.address = address
    self.byteCount = byteCount
  }

  deinit { _ = unsafe munmap(UnsafeMutableRawPointer(bitPattern: address), byteCount) }
}
