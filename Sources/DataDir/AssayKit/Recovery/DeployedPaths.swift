internal import DataDirReading
internal import Deployments
internal import Environment
package import Replay
package import SchemaFormat
internal import Unpacking

/// The paths of a command line, completed by the file that starts the first one's member.
package struct DeployedPaths {
  /// The member, and further paths.
  package private(set) var paths: [String]
  /// The member's WAL directory; nil if the WAL is inside the data directory.
  package private(set) var walDirectory: String?
  /// The flags that decide what an entry does.
  package private(set) var flags = ApplyFlags()
  /// What was left out of a folder of sources, a line for each folder.
  package private(set) var remarks: [String] = []
  /// The file; nil if none was named.
  private(set) var deployment: Deployment?
  /// Whether the deployment has named the directory of the log, so that no typing error has.
  package private(set) var isLogOfDeployment = false

  /// Name and peer URLs of the member; nil if no deployment has them.
  package var record: MemberRecord? {
    guard let name = deployment?["name"], let urls = deployment?["initial-advertise-peer-urls"]
    else { return nil }
    return MemberRecord(id: 0, peerURLs: urls.split(separator: ",").map(String.init), name: name)
  }

  /// Reads the manifest, configuration file or environment file, if one is given.
  ///
  /// After the first path, a folder of backups stands for all of them.
  ///
  /// - Throws: `DeploymentError`, ``AssayError`` or `FileError`.
  package init(
    _ named: [String],
    _ walDirectory: String?,
    deployment path: String?,
    _ assay: Assay
  ) throws {
    assay.unpack(named)
    var given = Array(named.prefix(1))
    for path in named.dropFirst() {
      let folder = try SourceFolder(path, on: assay.fileSystem)
      given += folder?.paths ?? [path]
      guard let names = folder?.otherNames, !names.isEmpty else { continue }
      let more = names.count > 8 ? ["\(names.count - 8) more"] : []
      remarks.append(
        "\(shown(path)): left out, as no file of etcd: \(listed(names.prefix(8) + more))"
      )
    }
    (paths, self.walDirectory) = (given, walDirectory)
    assay.unpack(given)
    guard let path else { return }
    let files = assay.fileSystem
    let deployment = try Deployment(path, on: files)
    self.deployment = deployment
    flags.learnerCountMax = deployment["max-learners"].flatMap { Int($0) }
    flags.electionMilliseconds = deployment["election-timeout"].flatMap { Int64($0) }
    let own = try deployment.dataDirectory.flatMap {
      try files.exists($0) ? files.realPath($0) : nil
    }
    let place = try given.firstIndex { try files.exists($0) && files.realPath($0) == own }
    if let place {
      paths.insert(paths.remove(at: place), at: 0)
    } else if try !given.contains(where: { try files.status($0).kind == .directory }) {
      guard let directory = deployment.dataDirectory else {
        throw AssayError(description: "\(shown(path)): it has no absolute data-dir; name PATH, too")
      }
      paths.insert(directory, at: 0)
    }
    guard walDirectory == nil, let log = deployment["wal-dir"] else { return }
    // The log of the deployment belongs to its own data directory, and not to a copy.
    guard log.hasPrefix("/"), place != nil || paths.count > given.count else {
      throw AssayError(
        description: "\(shown(path)): it has a wal-dir; give --wal-dir for \(shown(paths[0]))"
      )
    }
    (self.walDirectory, isLogOfDeployment) = (log, true)
  }
}
