internal import ByteCoding
internal import Environment
package import SchemaFormat
internal import SystemIO

/// Why chaos cannot go on.
package struct ChaosError: Error, Equatable {
  /// The cause, in one line.
  package let message: String
  /// Whether the server runs, but takes no users.
  package var lacksUsers = false
}

/// A program that takes the flags of etcd.
package struct Server: Sendable {
  /// Its path.
  package let path: String
  /// The release that it says it is.
  package let release: SemanticVersion

  /// Asks a program for its release.
  ///
  /// - Throws: ``ChaosError`` if it names none.
  init(_ path: String, in folder: ScratchFolder) throws {
    let log = folder.path + "/version.log"
    let (process, watch) = (try ChildProcess([path, "--version"], log: log), Stopwatch())
    while process.ending == nil, watch.seconds < 10 { SystemThread.sleep(milliseconds: 10) }
    let lines = ScratchFolder.lastLines(of: log)
    try DiskFileSystem().remove(log)
    let word = lines.first { $0.hasPrefix("etcd Version: ") }?.split(separator: " ").last
    guard let release = word.flatMap({ SemanticVersion(String($0.prefix { $0 != "-" })) }) else {
      throw ChaosError(
        message:
          "\(path) --version prints no line 'etcd Version: X.Y.Z', but: \(lines.last ?? "nothing")"
      )
    }
    (self.path, self.release) = (path, release)
  }
}
