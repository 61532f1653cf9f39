internal import ByteCoding
package import Environment

extension FileSystem {
  /// Returns the files below a folder by their paths, without most of the holes at their ends.
  ///
  /// A server allocates megabytes ahead, and copying them would take most of the time of a law.
  package func storedFiles(in folder: String) throws(FileError) -> [String: [UInt8]] {
    var found: [String: [UInt8]] = [:]
    for entry in try exists(folder) ? list(folder) : [] {
      let path = folder + "/" + entry.name
      guard entry.status.kind == .file else {
        found.merge(try storedFiles(in: path)) { $1 }
        continue
      }
      let file = try open(path)
      var end = 0
      while let data = try file.nextData(from: end) { end = data.upperBound }
      found[path] = try file.bytes(at: 0, byteCount: min(file.byteCount, end + 8192))
    }
    return found
  }
}

extension InMemoryFileSystem {
  /// Returns the files of a member as a kill would leave them, under the name of a folder.
  ///
  /// A last segment that has reached `fullByteCount` gets zeros, as it would have at etcd's size.
  package func leftByKill(as folder: String, fullByteCount: Int = .max) throws -> [String: [UInt8]]
  {
    var found: [String: [UInt8]] = [:]
    for (path, bytes) in try afterKill().storedFiles(in: "member") where !path.hasSuffix(".tmp") {
      // Most of the zeros that a server has allocated ahead only take time.
      var end = bytes.count
      while end > 8192, bytes.rawSpan.isZero(end - 8192..<end) { end -= 4096 }
      found[folder + "/" + path] = Array(bytes[..<end])
    }
    if let last = found.keys.filter({ $0.hasSuffix(".wal") }).max(),
      found[last]?.count ?? 0 >= fullByteCount
    {
      found[last]? += [UInt8](repeating: 0, count: 512)
    }
    return found
  }
}
