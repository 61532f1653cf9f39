package import Environment
internal import Glibc

/// Bytes that are read once, from beginning to end: standard input, a pipe, or a file.
package struct SequentialInput: Sendable {
  private let path: String
  /// Nil for standard input.
  private let descriptor: Descriptor?

  /// Whether a path is `-`, or a name that a shell gives to a pipe, as for `<(command)`.
  package static func isPipe(_ path: String) -> Bool {
    path == "-" || path == "/dev/stdin" || path.hasPrefix("/dev/fd/")
      || path.hasPrefix("/proc/self/fd/")
  }

  /// Opens a regular file, or a path for which ``isPipe(_:)`` holds.
  package init(_ path: String) throws(FileError) {
    self.path = path
    if !Self.isPipe(path) { try DiskFileSystem().status(path).requireFile(path) }
    let isStandard = path == "-" || path == "/dev/stdin"
    descriptor = isStandard ? nil : try Descriptor.open(path, O_RDONLY).orThrow(path, "open")
  }

  /// Whether somebody types the bytes.
  package var isTerminal: Bool { isatty(number) == 1 }

  private var number: Int32 { descriptor?.number ?? STDIN_FILENO }

  /// Waits for the next bytes and returns them.
  ///
  /// - Returns: At most 64 KiB; empty at the end of the input.
  /// - Throws: `FileError` if the operating system reports an error.
  package func next() throws(FileError) -> [UInt8] {
    while true {
      var outcome: Result<Int, SystemError> = .success(0)
      let piece = unsafe [UInt8](unsafeUninitializedCapacity: 64 << 10) { target, count in
        outcome = retryingInterrupts { unsafe read(number, target.baseAddress, 64 << 10) }
        if case .success(let found) = outcome { count = found }
      }
      if case .failure(let error) = outcome, error.code == EAGAIN {
        var wanted = pollfd(fd: number, events: Int16(POLLIN), revents: 0)
        unsafe poll(&wanted, 1, -1)
        continue
      }
      _ = try outcome.orThrow(path, "read")
      return piece
    }
  }
}
