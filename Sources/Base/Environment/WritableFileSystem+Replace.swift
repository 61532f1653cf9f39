extension WritableFileSystem {
  /// Writes a file that need not survive a crash; replaces the content if it exists.
  package func replace(_ path: String, _ bytes: [UInt8]) throws(FileError) {
    let file = try exists(path) ? openForWriting(path) : create(path)
    try file.truncate(to: 0)
    try file.write(bytes, at: 0)
  }
}
