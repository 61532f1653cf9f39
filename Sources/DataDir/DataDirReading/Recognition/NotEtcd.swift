package import ByteCoding
package import Environment

/// Error for a path that exists but does not belong to etcd.
package struct NotEtcd: Error, Equatable, Sendable {
  /// Message in one line; it ends in a command if one helps.
  package var message: String
  /// Whether it is a data directory whose files `assay member set-aside` has moved.
  package var isSetAside = false

  /// Creates an error.
  package init(message: String, isSetAside: Bool = false) {
    self.message = message
    self.isSetAside = isSetAside
  }
}

extension NotEtcd {
  /// Creates the error for a file of another format, with the way to restore the original.
  ///
  /// - Throws: `FileError` if it cannot be told whether a name is free.
  init(_ path: String, _ actual: ActualFormat, on fileSystem: any FileSystem) throws(FileError) {
    message = "\(path): \(actual.description)"
    guard let remedy = actual.remedy else { return }
    message += "; \(remedy.advice)"
    if let command = try actual.command(for: path, on: fileSystem) {
      message += ": \(command.text)"
    }
  }
}

extension ActualFormat {
  /// Returns the command that restores the original; nil if there is none.
  ///
  /// - Throws: `FileError` if it cannot be told whether a name is free.
  package func command(for path: String, on fileSystem: any FileSystem) throws(FileError)
    -> ShellCommand?
  {
    try remedy?.command(for: path, on: fileSystem)
  }
}

extension ActualFormat.Remedy {
  /// Returns the command for a file; nil if there is none.
  ///
  /// - Throws: `FileError` if it cannot be told whether a name is free.
  package func command(for path: String, on fileSystem: any FileSystem) throws(FileError)
    -> ShellCommand?
  {
    guard let template = command else { return nil }
    let slash = path.lastIndex(of: "/")
    let name = slash.map { String(path[path.index(after: $0)...]) } ?? path
    let folder = slash.map { $0 == path.startIndex ? "/" : String(path[..<$0]) } ?? "."
    let made = try ActualFormat.freeName(for: path, on: fileSystem)
    // To tar, a name with a colon before its first slash is a file on another host.
    let file = path.prefix { $0 != "/" }.contains(":") ? "./" + path : path
    let paths = ["FILE": file, "NAME": name, "FOLDER": folder, "ORIGINAL": made, "DIRECTORY": made]
    return template.split(separator: " ").map(String.init).reduce([]) { command, word in
      ShellCommand.Operator(rawValue: word).map { command.followed(by: $0, []) }
        ?? command.adding([paths[word] ?? word])
    }
  }
}

extension ActualFormat {
  /// Extensions that compression, encryption or encoding adds to a name; longer ones come before
  /// their own endings.
  private static let endings = [
    ".tar.gz", ".tar.bz2", ".tar.xz", ".tar.zst", ".tar.lz4", ".tgz", ".tar", ".zip", ".7z", ".gz",
    ".bz2", ".xz", ".zst", ".lz4", ".age", ".gpg", ".asc", ".enc", ".b64", ".base64", ".hex",
  ]

  /// Returns an unused file name for the unpacked original.
  package static func freeName(
    for path: String,
    on fileSystem: any FileSystem
  ) throws(FileError) -> String {
    let ending = endings.first { path.hasSuffix($0) }
    let stem = ending.map { String(path.dropLast($0.count)) } ?? path
    if ending != nil, !stem.isEmpty, !stem.hasSuffix("/"), try !fileSystem.exists(stem) {
      return stem
    }
    var name = stem + ".unpacked"
    for number in 2..<100 where try fileSystem.exists(name) { name = stem + ".unpacked\(number)" }
    return name
  }
}
