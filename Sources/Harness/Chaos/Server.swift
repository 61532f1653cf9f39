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
  /// Its flag for the rows that a compaction removes at once; nil if it has none.
  let compactionBatchFlag: String?

  /// Asks a program for its release, and finds out how it names that flag.
  ///
  /// - Throws: ``ChaosError`` if it names none.
  init(_ path: String, in folder: ScratchFolder) throws {
    let lines = try Self.version(of: path, in: folder).lines
    let word = lines.first { $0.hasPrefix("etcd Version: ") }?.split(separator: " ").last
    guard let release = word.flatMap({ SemanticVersion(String($0.prefix { $0 != "-" })) }) else {
      throw ChaosError(
        message:
          "\(path) --version prints no line 'etcd Version: X.Y.Z', but: \(lines.last ?? "nothing")"
      )
    }
    (self.path, self.release) = (path, release)
    func takes(_ flag: String) throws -> Bool {
      try Self.version(of: path, with: ["\(flag)=1"], in: folder).isSuccess
    }
    let names = ["--compaction-batch-limit", "--experimental-compaction-batch-limit"]
    // A program that takes any flag here may still refuse it when it is to serve.
    compactionBatchFlag = try takes("--no-such-flag") ? nil : names.first(where: takes)
  }

  private static func version(of path: String, with flags: [String] = [], in folder: ScratchFolder)
    throws -> (isSuccess: Bool, lines: [String])
  {
    let log = folder.path + "/version.log"
    let (process, watch) = (try ChildProcess([path, "--version"] + flags, log: log), Stopwatch())
    while process.ending == nil, watch.seconds < 10 { SystemThread.sleep(milliseconds: 10) }
    let lines = ScratchFolder.lastLines(of: log)
    try DiskFileSystem().remove(log)
    return (process.ending == .status(0), lines)
  }
}
