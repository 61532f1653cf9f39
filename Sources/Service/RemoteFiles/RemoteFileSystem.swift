internal import ByteCoding
package import Environment
internal import Synchronization

/// The files on other hosts, for reading only.
///
/// The first use of a path connects to its host. Later paths below it use that connection.
package final class RemoteFileSystem: Sendable {
  private struct State {
    var shell = RemoteShell()
    var connections: [RemoteConnection] = []
    /// Files stay open with their caches, so that each byte is transferred once.
    var files: [String: RemoteFile] = [:]
  }

  private let version: String
  private let state = Mutex(State())

  /// Creates the file system, which talks only to a far end of the same version.
  package init(version: String) { self.version = version }

  /// How new connections are made.
  package var shell: RemoteShell {
    get { state.withLock { $0.shell } }
    set { state.withLock { $0.shell = newValue } }
  }

  private func connection(to path: String) -> (RemoteConnection, path: String) {
    let place = RemotePath(path) ?? RemotePath(host: "", path: path)
    return state.withLock { state in
      let known = state.connections.first { other in
        let root = other.place.path.systemBytes
        return other.place.host == place.host
          && (place.path.systemBytes + [0x2F]).starts(
            with: root + (root.last == 0x2F ? [] : [0x2F])
          )
          && root.isEmpty == place.path.isEmpty
      }
      if let known { return (known, place.path) }
      var found = RemoteConnection(to: place, by: state.shell, version: version)
      if found.hasOwnCommand {
        // The option stays, because the printed steps need it, too.
        state.shell = state.shell.setting("RemoteCommand=none")
        found = RemoteConnection(to: place, by: state.shell, version: version)
      }
      state.connections.append(found)
      return (found, place.path)
    }
  }

  private func ask<Value>(
    _ kind: RemoteFrame.Kind,
    _ path: String,
    _ read: (inout PackedBytes) throws -> Value
  ) throws(FileError) -> Value {
    let (connection, own) = connection(to: path)
    return try connection.answer(to: RemoteFrame(kind) { $0.text(own) }, about: path, read)
  }

  private func work(on path: String, _ order: [UInt8]) -> (RemoteConnection, RemoteFrame) {
    let (connection, own) = connection(to: path)
    let frame = RemoteFrame(.work) { packer in
      packer.text(own)
      packer.data(order)
    }
    return (connection, frame)
  }

  /// Lets the host of a path begin some work, so that several hosts work side by side.
  package func beginWork(on path: String, _ order: [UInt8]) {
    let (connection, frame) = work(on: path, order)
    connection.begin(frame)
  }

  /// Waits for the result of some work, and begins it first if that is needed.
  package func result(ofWorkOn path: String, _ order: [UInt8], progress: any ProgressSink)
    throws(FileError) -> [UInt8]
  {
    let (connection, frame) = work(on: path, order)
    return try connection.answer(to: frame, about: path, progress: progress) { try $0.data() }
  }
}

extension RemoteFileSystem: FileSystem {
  package func status(_ path: String) throws(FileError) -> FileStatus {
    try ask(.status, path) { try $0.status() }
  }

  package func list(_ path: String) throws(FileError) -> [DirectoryEntry] {
    try ask(.list, path) { bytes in
      try (0..<bytes.itemCount(eachAtLeast: 3)).map { _ in
        let name = try bytes.text()
        // Names become paths of this host when files are copied.
        guard !["", ".", ".."].contains(name), !name.utf8.contains(where: { $0 == 0x2F || $0 == 0 })
        else { throw bytes.fault("a name is not that of a file") }
        return DirectoryEntry(name: name, status: try bytes.status())
      }
    }
  }

  package func lockHolders(of path: String) throws(FileError) -> [LockHolder] {
    try ask(.lockHolders, path) { bytes in
      try (0..<bytes.itemCount()).map { _ in
        LockHolder(processID: nil, command: nil, mode: try bytes.flags()[0] ? .exclusive : .shared)
      }
    }
  }

  package func open(_ path: String) throws(FileError) -> any ReadableFile {
    if let known = state.withLock({ $0.files[path] }) { return known }
    let byteCount = try ask(.open, path) { try $0.count(atMost: PackedBytes.fileByteCountMax) }
    let (connection, own) = connection(to: path)
    let file = RemoteFile(path, own, byteCount: byteCount, connection)
    state.withLock { $0.files[path] = file }
    return file
  }
}
