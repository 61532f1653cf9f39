/// The directories and files of an ``InMemoryFileSystem``, with what a crash needs to know.
///
/// Each file or directory is a node with a number, like an inode. Directories map names to node
/// numbers, so a rename moves a whole directory, and an open file stays readable after its removal.
/// Node 0 is the root.
struct InMemoryTree: Sendable {
  enum Node {
    case file(InMemoryFileNode)
    case directory(InMemoryDirectoryNode)
  }

  var nodes: [Node] = [.directory(InMemoryDirectoryNode(path: ""))]
  /// Planned faults.
  var faults = InMemoryFaults()
  /// Locks on files.
  var locks = InMemoryLocks()
  /// Owner, group and permissions of the nodes for which they were set.
  var owners: [Int: (owner: UInt32, group: UInt32, permissions: UInt16)] = [:]

  /// Runs a call that changes nothing, or throws if a fault is planned for it.
  mutating func inspect<Value>(
    _ operation: InMemoryFileSystem.Operation,
    _ path: String,
    _ body: (InMemoryTree) throws(FileError) -> Value
  ) throws(FileError) -> Value {
    switch faults.outcome(of: operation, path) {
    case .proceeds: return try body(self)
    case .fails(let error), .failsLate(let error): throw error
    }
  }

  /// Runs a call that changes something, or throws if a fault is planned for it.
  ///
  /// If the power fails during the call, the change is made, and the call throws.
  mutating func change<Value>(
    _ operation: InMemoryFileSystem.Operation,
    _ path: String,
    _ body: (inout InMemoryTree) throws(FileError) -> Value
  ) throws(FileError) -> Value {
    switch faults.outcome(of: operation, path) {
    case .proceeds: return try body(&self)
    case .fails(let error): throw error
    case .failsLate(let error):
      _ = try body(&self)
      throw error
    }
  }

  /// Runs a call that makes changes durable, or throws if a fault is planned for it.
  ///
  /// - Parameters:
  ///   - path: Path of the file or directory.
  ///   - ifRefused: Called instead of `body` if a fault is planned; not if the power fails.
  ///   - body: Makes the changes durable.
  /// - Throws: The planned error, or the error of `body`.
  mutating func sync(
    _ path: String,
    ifRefused: (inout InMemoryTree) -> Void,
    _ body: (inout InMemoryTree) throws(FileError) -> Void
  ) throws(FileError) {
    switch faults.outcome(of: .sync, path) {
    case .proceeds where faults.losesNextSync:
      faults.losesNextSync = false
      ifRefused(&self)
    case .proceeds: try body(&self)
    case .fails(let error):
      ifRefused(&self)
      throw error
    case .failsLate(let error): throw error
    }
  }

  // MARK: - Paths

  func components(_ path: String) -> [String] {
    path.split(separator: "/").map(String.init).filter { $0 != "." }
  }

  /// Returns the entries of a directory; nil for a file.
  func names(_ node: Int) -> [String: Int]? {
    if case .directory(let directory) = nodes[node] { directory.names } else { nil }
  }

  /// Finds the node at a path.
  func find(_ path: String) throws(FileError) -> Int {
    try walk(components(path)[...], path)
  }

  /// Finds the file at a path.
  func findFile(_ path: String) throws(FileError) -> Int {
    let node = try find(path)
    guard case .file = nodes[node] else { throw .wrongKind(path: path, wanted: .file) }
    return node
  }

  private func walk(_ steps: ArraySlice<String>, _ path: String) throws(FileError) -> Int {
    var node = 0
    for step in steps {
      guard let names = names(node) else { throw .wrongKind(path: path, wanted: .directory) }
      guard let next = names[step] else { throw .notFound(path: path) }
      node = next
    }
    return node
  }

  /// Finds the directory that contains a path, and returns it with the last path component.
  func parent(of path: String) throws(FileError) -> (directory: Int, name: String) {
    let steps = components(path)
    guard let name = steps.last else { throw .alreadyExists(path: path) }
    let directory = try walk(steps.dropLast(), path)
    guard names(directory) != nil else { throw .wrongKind(path: path, wanted: .directory) }
    return (directory, name)
  }

  // MARK: - Looking

  func status(of node: Int) -> FileStatus {
    switch nodes[node] {
    case .file(let file): FileStatus(kind: .file, byteCount: file.live.byteCount)
    case .directory: FileStatus(kind: .directory, byteCount: 0)
    }
  }

  /// Returns owner, permissions and identity; the number of changes takes the place of the time.
  func details(of node: Int) -> FileDetails {
    var (permissions, changeCount): (UInt16, Int) = (0o700, 0)
    if case .file(let file) = nodes[node] { (permissions, changeCount) = (0o600, file.changeCount) }
    let given = owners[node] ?? (0, 0, permissions)
    return FileDetails(
      owner: given.owner,
      group: given.group,
      permissions: given.permissions,
      inode: UInt64(node),
      modified: Int64(changeCount)
    )
  }

  func entries(of path: String) throws(FileError) -> [DirectoryEntry] {
    guard let names = names(try find(path)) else {
      throw .wrongKind(path: path, wanted: .directory)
    }
    return names.sorted { $0.key.utf8.lexicographicallyPrecedes($1.key.utf8) }
      .map { DirectoryEntry(name: $0.key, status: status(of: $0.value)) }
  }

  func bytes(of node: Int, at offset: Int, byteCount: Int) -> [UInt8] {
    guard case .file(let file) = nodes[node] else { return [] }
    return file.live.bytes(at: offset, byteCount: byteCount)
  }

  func data(of node: Int, from offset: Int) -> Range<Int>? {
    guard case .file(let file) = nodes[node] else { return nil }
    return file.live.data(from: offset)
  }

  func files() -> [String: [UInt8]] {
    var result: [String: [UInt8]] = [:]
    var pending = [(path: "", node: 0)]
    while let (path, node) = pending.popLast() {
      switch nodes[node] {
      case .file(let file): result[path] = file.live.all
      case .directory(let directory):
        for (name, child) in directory.names {
          pending.append((path.isEmpty ? name : path + "/" + name, child))
        }
      }
    }
    return result
  }
}
