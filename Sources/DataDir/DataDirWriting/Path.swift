internal import DataDirReading
package import Environment

extension FileSystem {
  /// Whether a directory exists at a path.
  func isDirectory(_ path: String) throws(FileError) -> Bool {
    try exists(path) ? status(path).kind == .directory : false
  }

  /// Returns a path, or the first one with a number after it at which nothing exists.
  package func freeName(_ path: String) throws(FileError) -> String {
    var (name, number) = (path, 1)
    while try exists(name) {
      number += 1
      name = "\(path)-\(number)"
    }
    return name
  }
}

extension WritableFileSystem {
  /// Removes whatever is at a path, with all that is in it; follows no symbolic link.
  func removeTree(_ path: String, depthMax: Int = 4096) throws(FileError) {
    do throws(FileError) {
      try remove(path)
    } catch {
      if case .notFound = error { return }
      guard depthMax > 0 else { throw error }
      for entry in try list(path) {
        try removeTree(path + "/" + entry.name, depthMax: depthMax - 1)
      }
      try remove(path)
    }
  }

  /// Throws if a file to write lies inside a directory that is only read, however both are spelled.
  package func require(_ target: String, outside sources: [String]) throws(FileError) {
    let target = target.trimmingSlashes
    for source in sources.map(\.trimmingSlashes) {
      let (inner, outer) = (try realPath(target.parentDirectory), try realPath(source))
      guard (inner + "/").hasPrefix(outer + "/") else { continue }
      throw .failed(
        path: target,
        operation: "create",
        reason: "lies inside \(source), which is only read"
      )
    }
  }
}
