internal import ByteCoding
internal import Environment
internal import Glibc

/// Information from `/proc` about processes; empty if there is no `/proc`.
enum ProcessTable {
  private static let root = "/proc"
  /// Maximum number of bytes to read from one file.
  private static let byteCountMax = 16 << 20

  /// Returns the processes that hold a lock on a file.
  ///
  /// The kernel's table identifies a file by inode and by the device of its file system. On btrfs
  /// and overlay file systems, `stat` returns another device. A lock with a different device
  /// therefore counts only if its process has the file open.
  static func lockHolders(of file: FileDetails) -> [LockHolder] {
    let table = LockTable(parsing: text("\(root)/locks") ?? "")
    let device = "\(hexadecimal(major(file.device))):\(hexadecimal(minor(file.device)))"
    let holders: [LockHolder] = table.locks.filter { $0.inode == file.inode }.compactMap { lock in
      let process = lock.processID ?? processes().first { hasOpen(file, $0) }
      let isSameDevice = lock.device == device
      guard isSameDevice || process.map({ hasOpen(file, $0) }) ?? false else { return nil }
      return LockHolder(
        processID: process,
        command: process.flatMap(command),
        mode: lock.isExclusive ? .exclusive : .shared
      )
    }
    // A process can hold locks of both kinds on a file; see ``DiskFileLock``.
    return holders.indices.filter { !holders[..<$0].contains(holders[$0]) }.map { holders[$0] }
  }

  /// Returns the processes besides this one that have a file open for writing.
  static func otherWriters(of file: FileDetails) -> [LockHolder] {
    processes().filter { $0 != getpid() && hasOpen(file, $0, forWriting: true) }
      .map { LockHolder(processID: $0, command: command($0), mode: .exclusive) }
  }

  /// Returns the first link in `/proc` to an open file whose target reads as a text.
  static func link(readingAs target: String) -> String? {
    let wanted = target.systemBytes
    var buffer = [CChar](repeating: 0, count: wanted.count + 1)
    for process in processes() {
      let folder = "\(root)/\(process)/fd"
      for name in names(in: folder) {
        let count = unsafe readlink("\(folder)/\(name)", &buffer, buffer.count)
        if count == wanted.count,
          buffer.prefix(count).map({ UInt8(truncatingIfNeeded: $0) }) == wanted
        {
          return "\(folder)/\(name)"
        }
      }
    }
    return nil
  }

  /// Returns the ids of the running processes, ascending.
  private static func processes() -> [Int] { names(in: root).compactMap { Int($0) }.sorted() }

  /// Whether a process has a file open; false if this process may not see its files.
  private static func hasOpen(_ file: FileDetails, _ process: Int, forWriting: Bool = false) -> Bool
  {
    let folder = "\(root)/\(process)/fd"
    return names(in: folder).contains { name in
      var buffer = stat()
      let link = "\(folder)/\(name)"
      // The permissions of the link are the access mode of the descriptor.
      if forWriting, unsafe lstat(link, &buffer) != 0 || buffer.st_mode & S_IWUSR == 0 {
        return false
      }
      guard unsafe stat(link, &buffer) == 0 else { return false }
      return UInt64(buffer.st_dev) == file.device && UInt64(buffer.st_ino) == file.inode
    }
  }

  /// Returns the command line of a process, with spaces between the arguments.
  private static func command(_ process: Int) -> String? {
    guard let text = text("\(root)/\(process)/cmdline") else { return nil }
    let words = text.split(separator: "\0")
    return words.isEmpty ? nil : words.joined(separator: " ")
  }

  private static func names(in directory: String) -> [String] {
    do throws(FileError) {
      return try DiskFileSystem().list(directory).map(\.name)
    } catch { return [] }
  }

  /// Reads a file of `/proc`, whose size is not known before; returns nil if it cannot be read.
  static func text(_ path: String) -> String? {
    guard case .success(let descriptor) = Descriptor.open(path, O_RDONLY) else { return nil }
    var bytes: [UInt8] = []
    var window = [UInt8](repeating: 0, count: 64 << 10)
    while bytes.count < byteCountMax {
      let outcome = retryingInterrupts {
        unsafe read(descriptor.number, &window, window.count)
      }
      guard case .success(let count) = outcome, count > 0 else { break }
      bytes += window[..<count]
    }
    return String(decoding: bytes, as: UTF8.self)
  }

  private static func hexadecimal(_ number: UInt32) -> String {
    let digits = String(number, radix: 16)
    return digits.count < 2 ? "0" + digits : digits
  }

  /// Returns the major device number of glibc's `dev_t`.
  private static func major(_ device: UInt64) -> UInt32 {
    UInt32(truncatingIfNeeded: device >> 8 & 0xFFF | device >> 32 & ~0xFFF)
  }

  /// Returns the minor device number of glibc's `dev_t`.
  private static func minor(_ device: UInt64) -> UInt32 {
    UInt32(truncatingIfNeeded: device & 0xFF | device >> 12 & ~0xFF)
  }
}

/// A file that was deleted while a process has it open.
package enum DeletedFile {
  /// Returns the path in `/proc` by which it can still be read; nil if no visible process has it.
  ///
  /// > Source: proc_pid_fd(5): the link has the old path, followed by ` (deleted)`.
  package static func openPath(of realPath: String) -> String? {
    ProcessTable.link(readingAs: realPath + " (deleted)")
  }
}
