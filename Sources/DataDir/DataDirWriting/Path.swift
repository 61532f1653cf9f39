internal import Environment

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
  func freeName(_ path: String) throws(FileError) -> String {
    var (name, number) = (path, 1)
    while try exists(name) {
      number += 1
      name = "\(path)-\(number)"
    }
    return name
  }
}
