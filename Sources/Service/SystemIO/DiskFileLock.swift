internal import Environment
internal import Glibc

/// An advisory lock on a local file, against all programs that lock files as bbolt or etcd do.
///
/// Linux has two kinds of locks that belong to a descriptor, and they do not conflict with each
/// other. bbolt locks a database with `flock`, and etcd its log with an open file description lock.
/// So this lock is both.
///
/// > Source: `flock(2)`; `fcntl_locking(2)`; formats.md §2.9, §5.9.
final class DiskFileLock: FileLock {
  private let descriptor: Descriptor

  /// Locks an open file without waiting; a directory can have only the first kind of lock.
  init(_ descriptor: Descriptor, path: String, _ mode: LockMode, isDirectory: Bool = false)
    throws(FileError)
  {
    self.descriptor = descriptor
    let operation = mode == .exclusive ? LOCK_EX : LOCK_SH
    let outcome = retryingInterrupts { flock(descriptor.number, operation | LOCK_NB) }
    if case .failure(let error) = outcome, error.code == EWOULDBLOCK { throw .locked(path: path) }
    _ = try outcome.orThrow(path, "lock")
    if isDirectory { return }
    switch lockDescription(mode == .exclusive ? F_WRLCK : F_RDLCK) {
    case .success: return
    case .failure(let error) where [EAGAIN, EACCES].contains(error.code):
      throw .locked(path: path)
    // Old kernels and some file systems have no such locks; etcd then uses only `flock`, too.
    case .failure(let error) where [EINVAL, ENOSYS, EOPNOTSUPP].contains(error.code): return
    case .failure(let error): throw error.fileError(path, "lock")
    }
  }

  func unlock() {
    // Unlocking can only fail for an invalid descriptor; closing the descriptor releases the locks
    // anyway.
    _ = retryingInterrupts { flock(descriptor.number, LOCK_UN) }
    _ = lockDescription(F_UNLCK)
  }

  /// Sets the lock of the open file description on the whole file.
  private func lockDescription(_ type: Int32) -> Result<Int32, SystemError> {
    var request = flock()
    request.l_type = Int16(type)
    request.l_whence = Int16(SEEK_SET)
    return retryingInterrupts { unsafe fcntl(descriptor.number, Self.setLock, &request) }
  }

  /// `F_OFD_SETLK`, which the C headers do not expose by default.
  private static var setLock: Int32 { 37 }
}
