internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import Deployments
internal import Environment
internal import RemoteFiles
internal import SchemaFormat
internal import Unpacking

/// Finds out how each named member is started: by the named deployment, or by the one on its host.
struct MemberStarts {
  let assay: Assay
  let member: DeployedPaths

  /// Returns the supervision of the verified members.
  ///
  /// - Parameters:
  ///   - result: The reports, and the paths without one.
  ///   - searches: Whether a host is searched for a deployment that was not named.
  /// - Returns: The supervision, without what the operator has given.
  /// - Throws: `FileError` if a host or a file of a deployment cannot be read.
  func supervision(of result: Verification, searches: Bool) throws -> Supervision {
    var found = Supervision()
    let reports = result.reports.filter { $0.kind == .dataDir }
    let digests = reports.filter { $0.origin?.isConnected == false }.compactMap(
      \.parts?.layout.rootPath
    )
    let empty = (result.gaps.empty + result.gaps.setAside).filter {
      !result.gaps.missing.contains($0)
    }
    for directory in reports.compactMap(\.parts?.layout.rootPath) + empty {
      let isNamed = member.isOwnFirst && member.deployment != nil && directory == member.paths[0]
      found.starts[directory] = try start(
        of: directory,
        searches: searches && !digests.contains(directory) && !isNamed
      )
    }
    guard let deployment = member.deployment else { return found }
    // The first report is of another member if this one's directory is empty.
    let (own, path) = (result.reports.first, member.paths[0])
    let isOwn =
      own?.kind == .dataDir
      && own.map { path.hasPrefix($0.path) || $0.path.hasPrefix(path) } == true
    let root = (isOwn ? own?.parts?.layout.rootPath : nil) ?? path
    found.named = try MemberStart(deployment, of: root, on: assay.fileSystem)
    if member.isOwnFirst { found.starts[root] = found.named }
    found.otherPeerURLs = (own?.parts?.members ?? [])
      .filter { (!isOwn || $0.id != own?.parts?.owner?.id) && $0.name != deployment["name"] }
      .compactMap(\.peerURLs?.first)
    return found
  }

  private func start(of directory: String, searches: Bool) throws -> MemberStart {
    guard searches, RemotePath(directory) != nil else {
      return try assay.memberStart(of: directory, searches: searches)
    }
    return try assay.remoteStart(of: directory)
  }
}

extension Assay {
  /// Returns how the member in a directory of this host is started.
  func memberStart(of directory: String, searches: Bool) throws -> MemberStart {
    let isHere = RemotePath(directory) == nil && !fileSystem.isUnpacked(directory)
    let deployment =
      searches && isHere ? Deployment.running(directory, on: .current, fileSystem) : nil
    return try MemberStart(
      deployment,
      of: directory,
      on: isHere ? fileSystem : InMemoryFileSystem([:])
    )
  }

  /// Returns the `--wal-dir` with which this host runs a data directory that has no WAL; otherwise nil.
  func deployedLog(of path: String) throws(FileError) -> String? {
    guard RemotePath(path) == nil, !fileSystem.isUnpacked(path),
      try fileSystem.status(path).kind == .directory,
      try fileSystem.exists(path + "/member/snap"), try !fileSystem.exists(path + "/member/wal")
    else { return nil }
    return Deployment.running(path, on: .current, fileSystem)?["wal-dir"].flatMap {
      $0.hasPrefix("/") ? $0 : nil
    }
  }
}
