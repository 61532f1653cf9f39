internal import ByteCoding
internal import Environment
internal import Glibc

/// Repeats a system call while a signal interrupts it.
///
/// - Parameter call: The call; returns a negative value on failure, with the error in `errno`.
/// - Returns: The result of the call, or its error.
func retryingInterrupts<Value: SignedInteger>(
  _ call: () -> Value
) -> Result<Value, SystemError> {
  while true {
    let value = call()
    if value >= 0 { return .success(value) }
    let code = errno
    if code != EINTR { return .failure(SystemError(code: code)) }
  }
}

extension String {
  /// The path as the C library takes it: its bytes and a zero.
  var systemPath: [CChar] { systemBytes.map { CChar(truncatingIfNeeded: $0) } + [0] }
}

/// The error of a system call.
struct SystemError: Error, Equatable {
  /// The value of `errno`.
  let code: Int32

  /// The system's error text, in lower case.
  var reason: String {
    guard let text = unsafe strerror(code) else { return "error \(code)" }
    return unsafe String(cString: text).lowercased()
  }

  /// Converts the error to a ``FileError``.
  func fileError(_ path: String, _ operation: String) -> FileError {
    switch code {
    case ENOENT: .notFound(path: path)
    case EACCES, EPERM: .notPermitted(path: path)
    case ENOTDIR: .wrongKind(path: path, wanted: .directory)
    case EISDIR: .wrongKind(path: path, wanted: .file)
    case EEXIST: .alreadyExists(path: path)
    default: .failed(path: path, operation: operation, reason: reason)
    }
  }
}

extension Result where Failure == SystemError {
  /// Returns the value, or throws the error as a ``FileError``.
  func orThrow(_ path: String, _ operation: String) throws(FileError) -> Success {
    switch self {
    case .success(let value): return value
    case .failure(let error): throw error.fileError(path, operation)
    }
  }
}

/// An open file descriptor, closed when its last reference is gone.
final class Descriptor: Sendable {
  let number: Int32

  init(_ number: Int32) { self.number = number }

  deinit { close(number) }

  /// Opens a path without blocking; other programs do not inherit the descriptor.
  static func open(
    _ path: String,
    _ flags: Int32,
    mode: mode_t = 0
  ) -> Result<Descriptor, SystemError> {
    retryingInterrupts {
      unsafe Glibc.open(path.systemPath, flags | O_CLOEXEC | O_NONBLOCK | O_NOCTTY, mode)
    }
    .map(Descriptor.init)
  }

  /// Returns kind and size of the file.
  func status() -> Result<FileStatus, SystemError> {
    var buffer = stat()
    return retryingInterrupts { unsafe fstat(number, &buffer) }.map { _ in FileStatus(buffer) }
  }
}

extension FileStatus {
  /// Converts the result of `stat`.
  init(_ buffer: stat) {
    switch buffer.st_mode & S_IFMT {
    case S_IFREG: self.init(kind: .file, byteCount: Int(buffer.st_size))
    case S_IFDIR: self.init(kind: .directory, byteCount: 0)
    default: self.init(kind: .other, byteCount: 0)
    }
  }

  /// Throws unless this is a regular file.
  func requireFile(_ path: String) throws(FileError) {
    switch kind {
    case .file: return
    case .directory: throw .wrongKind(path: path, wanted: .file)
    case .other: throw .wrongKind(path: path, wanted: .other)
    }
  }
}

extension FileDetails {
  /// Converts the result of `stat`.
  init(_ buffer: stat) {
    self.init(
      owner: buffer.st_uid,
      group: buffer.st_gid,
      permissions: UInt16(buffer.st_mode & 0o777),
      device: UInt64(buffer.st_dev),
      inode: UInt64(buffer.st_ino),
      modified: Int64(buffer.st_mtim.tv_sec) * 1_000_000_000 + Int64(buffer.st_mtim.tv_nsec)
    )
  }
}
