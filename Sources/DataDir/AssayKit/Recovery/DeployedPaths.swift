internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import Deployments
internal import Environment
internal import RemoteFiles
internal import Replay
internal import SchemaFormat
internal import Unpacking

/// The paths of a command line, completed by the file that starts the first one's member.
struct DeployedPaths {
  /// Maximum number of skipped files that are listed for one folder.
  private static let listedCountMax = 8

  /// The member, and further paths.
  private(set) var paths: [String]
  /// The member's WAL directory; nil if the WAL is inside the data directory.
  private(set) var walDirectory: String?
  /// The flags that decide what an entry does.
  private(set) var flags = ApplyFlags()
  /// What was left out of a folder of sources, or is not known of the deployment; a line for each.
  private(set) var remarks: [String] = []
  /// A line about unused backups next to the data directory; `verify --quiet` does not print it.
  private(set) var notes: [String] = []
  /// Why parts of a folder of sources could not be searched; a line for each of the first ones.
  private(set) var failures: [String] = []
  /// Maps the database of each data directory in a subfolder to that directory; its WAL is not read.
  private(set) var copies: [String: String] = [:]
  /// The file; nil if none was named.
  private(set) var deployment: Deployment?
  /// Whether the deployment has named the directory of the log, so that no typing error has.
  private(set) var isLogOfDeployment = false
  /// Whether the first path is the directory that the deployment runs, and no copy of it.
  private(set) var isOwnFirst = false
  /// Whether the operator has confirmed a data directory that the deployment only suggests.
  private var isLikelyFirst = false

  /// Name and peer URLs of the member; nil if no deployment has them.
  var record: MemberRecord? {
    guard let name = deployment?["name"], let urls = deployment?.peerURLs else { return nil }
    return MemberRecord(id: 0, peerURLs: urls, name: name)
  }

  /// The advice for an empty data directory; an empty string without `--deployment`.
  var adviceIfEmpty: String {
    guard let deployment, isOwnFirst else { return "" }
    let replace = ShellCommand(["assay", "member", "replace", paths[0]] + deployment.options)
    return ". Do not start etcd on it, and check that its disk is mounted. If its files are lost, "
      + "replace the member while the others have a quorum: `\(replace.text) --no-start`. Otherwise "
      + "verify again with the other members or a backup"
  }

  /// Puts the member of a deployment before the named paths.
  ///
  /// - Parameters:
  ///   - named: The paths; after the first, a folder of backups stands for all of them.
  ///   - walDirectory: The log of the first path, if the operator has named it.
  ///   - deployment: How the member is started; nil if that is not known.
  ///   - assay: Reads the files.
  ///   - takesCopy: Whether a copy of the member stands for it even if its own directory is at hand.
  /// - Throws: ``AssayError`` or `FileError`.
  init(
    _ named: [String],
    _ walDirectory: String?,
    deployment: Deployment?,
    _ assay: Assay,
    takesCopy: Bool = true
  ) throws {
    assay.unpack(named)
    (paths, self.walDirectory) = (Array(named.prefix(1)), walDirectory)
    for path in named.dropFirst() {
      var folder: SourceFolder?
      do throws(FileError) {
        folder = try SourceFolder(path, beside: named, on: assay.fileSystem)
      } catch {
        // A host that is down does not keep the others from being verified.
        if RemotePath(path) == nil { throw error }
      }
      let foreign = folder?.paths.filter(assay.isForeignArchive) ?? []
      paths += folder?.paths.filter { !foreign.contains($0) } ?? [path]
      guard let folder else { continue }
      let unused =
        folder.otherNames
        + foreign.map { $0.dropFirst(path.count).trimmingPrefix("/") }.map(String.init)
      remarks += Self.remark(on: path, "not used as a source", unused)
      let text = "only the database is used, unless you name the directory"
      remarks += Self.remark(on: path, text, folder.copyNames)
      copies.merge(folder.copies) { first, _ in first }
      failures += folder.failures.prefix(Self.listedCountMax)
      if case let count = folder.failures.count - Self.listedCountMax, count > 0 {
        failures.append("\(shown(path)): \(grouped(count)) more of its parts cannot be used")
      }
    }
    notes = Self.notesOnUnusedBackups(in: named, on: assay.fileSystem)
    assay.unpack(paths)
    guard let deployment else { return }
    self.deployment = deployment
    if deployment.forcesNewCluster,
      deployment["force-new-cluster"].flatMap(Bool.init(goText:)) == nil
    {
      remarks.append(
        "\(shown(deployment.path)): --force-new-cluster is set, to no value that is known to be false; take that flag away"
      )
    } else if deployment.forcesNewCluster {
      remarks.append(
        "\(shown(deployment.path)): with --force-new-cluster, each start of this member removes all "
          + "others; take that flag away"
      )
    }
    if let reason = deployment.lackOfSupervisor {
      remarks.append("\(shown(deployment.path)): no step stops or starts etcd, because \(reason)")
    }
    flags.learnerCountMax = deployment["max-learners"].flatMap { Int($0) }
    flags.electionMilliseconds = deployment["election-timeout"].flatMap { Int64($0) }
    try putOwnFirst(deployment, assay, takesCopy: takesCopy)
    try findLog(deployment, on: assay.fileSystem)
  }

  /// Lists the unused backups if the only path is a folder with one data directory; otherwise empty.
  private static func notesOnUnusedBackups(in named: [String], on files: any WritableFileSystem)
    -> [String]
  {
    // A path that cannot be read gets its own error.
    guard named.count == 1, RemotePath(named[0]) == nil,
      case .success(let folder?) = Result(catching: {
        try SourceFolder(named[0], beside: named, on: files)
      }), let member = folder.member
    else { return [] }
    let text = "not used unless you name them after \(shown(member))"
    return remark(on: named[0], text, folder.paths.filter { $0 != member }.map(shown))
  }

  /// Returns a line that lists the skipped files of a folder; no line if `names` is empty.
  private static func remark(on folder: String, _ text: String, _ names: [String]) -> [String] {
    guard !names.isEmpty else { return [] }
    let first = names.prefix(listedCountMax)
    let more = names.count > first.count ? ["\(names.count - first.count) more"] : []
    return ["\(shown(folder)): \(text): \(listed(first + more))"]
  }

  /// Throws if part of a folder of sources was not searched, because it may have later writes.
  func requireAllSources() throws(AssayError) {
    guard let failure = failures.first else { return }
    throw AssayError(description: "\(failure); or name the backups instead of their folder")
  }

  private mutating func putOwnFirst(_ deployment: Deployment, _ assay: Assay, takesCopy: Bool)
    throws
  {
    let files = assay.fileSystem
    let near = paths.filter { RemotePath($0) == nil }
    let first = try near.first { try files.exists($0) && files.status($0).kind == .directory }
    guard let directory = deployment.dataDirectory else {
      return try putNamedFirst(deployment, among: near, assay)
    }
    let own = try files.exists(directory) ? files.realPath(directory) : nil
    if let position = try paths.firstIndex(where: {
      try near.contains($0) && files.exists($0) && files.realPath($0) == own
    }
    ) {
      paths.insert(paths.remove(at: position), at: 0)
    } else {
      if let first, takesCopy || own == nil {
        // Only a directory that is known to be of another member is no copy of this one.
        let name = try assay.check(first, walDirectory: nil, replays: false).report.facts.memberName
        if name == nil || deployment["name"] ?? name == name { return }
      }
      paths.insert(directory, at: 0)
    }
    isOwnFirst = true
  }

  /// Takes the word of the operator for a data directory that the deployment does not show.
  private mutating func putNamedFirst(
    _ deployment: Deployment,
    among near: [String],
    _ assay: Assay
  )
    throws
  {
    let files = assay.fileSystem
    let named = try near.filter { try files.exists($0) && files.status($0).kind == .directory }
    let likely = try deployment.likelyDataDirectory.flatMap {
      try files.exists($0) ? files.realPath($0) : nil
    }
    let own =
      try named.first { try files.realPath($0) == likely }
      ?? named.first { path in
        guard let wanted = deployment["name"], try !assay.isEmptyDirectory(path) else {
          return true
        }
        let report = try assay.check(path, walDirectory: nil, replays: false).report
        return report.facts.memberName ?? wanted == wanted
      }
    guard let position = own.flatMap(paths.firstIndex) else {
      let reason = deployment.doubt.map { ", because \($0)" } ?? ""
      let guess = likely.map { " (perhaps \(shown($0)))" } ?? ""
      throw AssayError(
        description: "\(shown(deployment.path)): it does not show where the data directory is on "
          + "this host\(reason); name PATH, too\(guess)"
      )
    }
    paths.insert(paths.remove(at: position), at: 0)
    isOwnFirst = true
    isLikelyFirst = try files.realPath(paths[0]) == likely
  }

  private mutating func findLog(_ deployment: Deployment, on files: any FileSystem) throws {
    let (file, member) = (shown(deployment.path), paths[0] + "/member")
    let doubt = deployment.product == nil ? deployment.doubt : nil
    if let doubt {
      remarks.append("\(file): the files do not show all flags of etcd, because \(doubt)")
    }
    guard walDirectory == nil else { return }
    guard let log = deployment["wal-dir"] else {
      guard doubt != nil || deployment.unresolved.contains("wal-dir"), try files.exists(member),
        try !files.exists(member + "/wal")
      else { return }
      throw AssayError(
        description: "\(shown(member)) has no WAL, and \(file) does not show whether etcd keeps it "
          + "elsewhere; give --wal-dir, or name the data directory without --deployment"
      )
    }
    // The log of the deployment belongs to its own data directory, and not to a copy.
    guard log.hasPrefix("/"), isOwnFirst, deployment.dataDirectory != nil || isLikelyFirst else {
      throw AssayError(
        description: "\(file): it has a wal-dir; give --wal-dir for \(shown(paths[0]))"
      )
    }
    (walDirectory, isLogOfDeployment) = (log, true)
  }
}
