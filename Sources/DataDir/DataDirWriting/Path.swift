package import Environment

extension String {
  /// The path without slashes at its end.
  package var trimmingSlashes: String {
    var path = self
    while path.count > 1, path.last == "/" { path.removeLast() }
    return path
  }

  /// The path without its last component.
  package var parentDirectory: String {
    guard let slash = lastIndex(of: "/") else { return "." }
    return slash == startIndex ? "/" : String(self[..<slash])
  }
}

extension FileSystem {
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
