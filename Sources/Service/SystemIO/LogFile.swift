internal import Environment
internal import Glibc
internal import Synchronization

/// A file that log lines are appended to, from any thread.
///
/// With rotation, a full `etcd.log` is renamed to `etcd-2026-12-17T16-58-53.948.log`.
///
/// > Source: wire.md §20, `log-outputs` and `log-rotation-config-json`.
package final class LogFile: Sendable {
  /// When a new file begins, and which old ones are kept.
  package struct Rotation: Sendable {
    let byteCountMax: Int
    let fileCountMax: Int
    let dayCountMax: Int

    /// Creates limits for the size of a file, and the number and age of old ones; 0 keeps all.
    package init(byteCountMax: Int, fileCountMax: Int, dayCountMax: Int) {
      self.byteCountMax = byteCountMax
      self.fileCountMax = fileCountMax
      self.dayCountMax = dayCountMax
    }
  }

  private let path: String
  private let rotation: Rotation?
  private let descriptor: Mutex<Int32>

  /// Opens or creates a file; nil if that fails.
  package init?(_ path: String, rotation: Rotation? = nil) {
    guard let opened = Self.open(path) else { return nil }
    (self.path, self.rotation) = (path.contains("/") ? path : "./" + path, rotation)
    descriptor = Mutex(opened)
  }

  deinit { _ = descriptor.withLock { close($0) } }

  private static func open(_ path: String) -> Int32? {
    let descriptor = unsafe Glibc.open(path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0o644)
    return descriptor < 0 ? nil : descriptor
  }

  /// Appends a line; it is lost if the disk is full.
  func append(_ line: [UInt8]) {
    descriptor.withLock { descriptor in
      if let rotation, Int(lseek(descriptor, 0, SEEK_END)) + line.count > rotation.byteCountMax {
        rotate(&descriptor, rotation)
      }
      _ = retryingInterrupts { unsafe write(descriptor, line, line.count) }
    }
  }

  private func rotate(_ descriptor: inout Int32, _ rotation: Rotation) {
    let name = path.split(separator: "/").last ?? ""
    let folder = String(path.dropLast(name.count))
    let dot = name.lastIndex(of: ".") ?? name.endIndex
    let time = String(ServerLog.time().dropLast(4).map { $0 == ":" ? "-" : $0 })
    let newest = "\(name[..<dot])-\(time)\(name[dot...])"
    guard unsafe access(folder + newest, F_OK) != 0, unsafe rename(path, folder + newest) == 0,
      let next = Self.open(path)
    else { return }
    close(descriptor)
    descriptor = next

    let names: [String]
    do throws(FileError) { names = try DiskFileSystem().list(folder).map(\.name) } catch { return }
    let old = names.filter { other in
      other.hasPrefix(name[..<dot]) && other.hasSuffix(name[dot...])
        && other.elementsEqual(newest) { $0 == $1 || $0.isNumber && $1.isNumber }
    }
    for (position, name) in old.sorted(by: >).enumerated()
    where rotation.fileCountMax > 0 && position >= rotation.fileCountMax
      || rotation.dayCountMax > 0 && Self.ageDays(folder + name) >= rotation.dayCountMax
    {
      unsafe unlink(folder + name)
    }
  }

  private static func ageDays(_ path: String) -> Int {
    var status = stat()
    guard unsafe stat(path, &status) == 0 else { return 0 }
    return (Int(ThisProcess.timeOfDayMilliseconds / 1_000) - status.st_mtim.tv_sec) / 86_400
  }
}
