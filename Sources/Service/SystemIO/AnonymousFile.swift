internal import CSystemCalls
package import Environment
internal import Glibc

/// A file without a name, which is gone when the process ends, however it ends.
package struct AnonymousFile: ScratchSpace {
  private let folder: String
  private let file: DiskFile
  /// Path of the folder; nil for memory.
  private let location: String?

  /// Creates an empty file in `$TMPDIR`.
  ///
  /// Without that variable it is `/var/tmp`, because `/tmp` is often kept in memory. Then `/tmp`,
  /// and at last memory, as in a container that has no writable folder.
  package init() throws(FileError) {
    let chosen = ThisProcess.environment("TMPDIR").flatMap { $0.isEmpty ? nil : $0 }
    var found = (folder: "", opened: Result<Descriptor, SystemError>.failure(.init(code: ENOENT)))
    for folder in chosen.map({ [$0] }) ?? ["/var/tmp", "/tmp"] {
      found = (folder, Self.create(in: folder))
      if case .success = found.opened { break }
    }
    location = if case .success = found.opened { found.folder } else { nil }
    if case .failure = found.opened, chosen == nil {
      let closesOnExec: UInt32 = 1
      let opened = retryingInterrupts { unsafe memfd_create("assay", closesOnExec) }
      found = ("memory", opened.map(Descriptor.init))
    }
    folder = "temporary file in \(found.folder) (TMPDIR chooses the folder)"
    file = try DiskFile(path: folder, descriptor: found.opened.orThrow(folder, "create"))
  }

  /// Creates a file and removes its name at once; not every file system has `O_TMPFILE`.
  private static func create(in folder: String) -> Result<Descriptor, SystemError> {
    let path = "\(folder)/assay-\(SecretLetters.make(count: 16))"
    return Descriptor.open(path, O_RDWR | O_CREAT | O_EXCL, mode: 0o600).flatMap { descriptor in
      retryingInterrupts { unsafe unlink(path.systemPath) }.map { _ in descriptor }
    }
  }

  /// Throws unless the disk has room for some bytes, and for a server that shares it.
  package func requireRoom(for byteCount: Int) throws(FileError) {
    let wanted = byteCount + (256 << 20)
    guard let location, let room = try DiskFileSystem().room(at: location)?.byteCount, room < wanted
    else {
      return
    }
    let reason = "\(wanted >> 20) MiB must be free, but only \(room >> 20) MiB are"
    throw .failed(path: folder, operation: "write", reason: reason)
  }

  package func write(_ bytes: RawSpan, at offset: Int) throws(FileError) {
    try file.write(bytes, at: offset)
  }

  package func finish(byteCount: Int) throws(FileError) -> any ReadableFile {
    try file.truncate(to: byteCount)
    return try DiskFile(path: folder, descriptor: file.descriptor)
  }
}
