internal import ByteCoding
internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirReading
internal import Deployments
package import Environment
internal import Findings
internal import Histories
internal import RemoteFiles
internal import SchemaFormat
internal import SystemIO
internal import Unpacking

/// A remote path is verified on its host, and only its digest is transferred.
extension Assay {
  private static func order(_ walDirectory: String?, replays: Bool) -> [UInt8] {
    var packer = Packer()
    packer.flags(replays)
    packer.text(walDirectory.map { RemotePath($0)?.path ?? $0 } ?? "")
    return packer.bytes
  }

  /// Lets the host of a path begin to verify it; does nothing for a path of this host.
  func beginRemoteCheck(_ path: String, walDirectory: String? = nil, replays: Bool = true) {
    guard RemotePath(path) != nil else { return }
    fileSystem.remote.beginWork(on: path, Self.order(walDirectory, replays: replays))
  }

  /// Waits for the report of the host of a path; nil for a path of this host.
  func remoteReport(_ path: String, walDirectory: String? = nil, replays: Bool = true)
    throws(FileError) -> TargetReport?
  {
    guard let position = RemotePath(path) else { return nil }
    let order = Self.order(walDirectory, replays: replays)
    let bytes = try fileSystem.remote.result(ofWorkOn: path, order, progress: progress)
    guard let report = try Digest(bytes, at: path, isConnected: true).report else {
      throw .interrupted(path: path, reason: "the answer has no report")
    }
    return report.moved(to: position.host)
  }

  /// Does the same, and throws `NotEtcd` for a directory that is empty or set aside, as for a local one.
  func reportOrGap(_ path: String, walDirectory: String?, replays: Bool) throws -> TargetReport? {
    do {
      return try remoteReport(path, walDirectory: walDirectory, replays: replays)
    } catch {
      if case .success(true) = Result(catching: { try hasNoMember(path) }) {
        throw NotEtcd(message: "\(path): an empty directory")
      }
      if case .success(.directory) = Result(catching: {
        try fileSystem.status(path + "/member/snap/db").kind
      }) {
        throw NotEtcd(message: "\(path): its files were set aside", isSetAside: true)
      }
      throw error
    }
  }

  /// Asks the host of a data directory how its member is started.
  func remoteStart(of path: String) throws -> MemberStart {
    var packer = Packer()
    packer.flags(false, true)
    let bytes = try fileSystem.remote.result(ofWorkOn: path, packer.bytes, progress: progress)
    guard let start = MemberStart(json: try JSONValue(parsing: bytes.rawSpan)) else {
      throw FileError.interrupted(path: path, reason: "the answer names no deployment")
    }
    return start
  }

  /// Returns the reports of the digests that stand for members, by the paths of the digests.
  ///
  /// Without other paths, all of them do. Otherwise a digest does if it is of another member than
  /// the directories: one of them shows that, or it is one of several members' digests.
  func members(among digests: [Digest], beside others: [TargetReport], isAlone: Bool) throws
    -> [String: TargetReport]
  {
    let directories = others.filter { $0.kind == .dataDir }
    let roots = try directories.map { (try $0.parts?.layout.rootPath.map(absolute), $0.facts) }
    func directory(inPlaceOf digest: Digest) -> Facts? {
      guard digest.host == ThisProcess.hostName, let root = digest.report?.parts?.layout.rootPath
      else { return nil }
      return roots.first { $0.0 == root }?.1
    }
    let ofOthers = digests.filter { digest in
      guard let facts = digest.report?.facts, digest.report?.kind == .dataDir,
        facts.memberID == nil
          || !directories.contains(where: { $0.facts.memberID == facts.memberID })
      else { return false }
      guard let own = directory(inPlaceOf: digest) else { return true }
      // Containers share their host name and path, so the digest may still be that of a peer.
      guard own.memberID != nil else { return digests.contains(where: digest.sharesPlace) }
      // An ID that is not in the member list is the old ID of this member, before it was replaced.
      return own.members.contains { $0.idText == facts.memberID }
    }
    // Beside backups alone, the nightly digests of running members are only meant as proofs.
    let isCluster =
      ofOthers.contains { $0.isOfPeer(among: ofOthers) }
      && (!directories.isEmpty || ofOthers.contains { $0.report?.isRunning == false })
    let standing =
      isAlone
      ? digests
      : ofOthers.filter { digest in
        let cluster = digest.report?.facts.clusterID
        return isCluster && digest.isOfPeer(among: ofOthers)
          || directories.contains { $0.facts.memberID != nil && $0.facts.isOf(cluster: cluster) }
      }
    var found: [String: TargetReport] = [:]
    for (position, digest) in standing.enumerated() {
      guard let report = digest.report else { continue }
      // Containers often share a host name; a placeholder keeps a step from running on the wrong one.
      let isUsable =
        !standing.contains(where: digest.sharesPlace) && directory(inPlaceOf: digest) == nil
        && RemotePath(host: digest.host, path: "/").fault == nil
      var moved = report.moved(to: isUsable ? digest.host : "HOST-OF-DIGEST-\(position + 1)")
      moved.addUnproven("what has become of \(shown(moved.path)) since this digest was written")
      moved.path = digest.path
      found[digest.path] = moved
    }
    return found
  }

  /// Returns the absolute form of a local path, without resolving its symbolic links.
  func absolute(_ path: String) throws(FileError) -> String {
    guard !path.hasPrefix("/"), RemotePath(path) == nil else { return path }
    return try fileSystem.realPath(".") + (path == "." ? "" : "/" + path)
  }

  /// Returns the options with which a printed command reaches the hosts of some paths.
  func hostOptions(for paths: [String]) -> [String] {
    paths.contains { RemotePath($0) != nil } ? fileSystem.remote.shell.options : []
  }

  /// Returns how steps reach other hosts, and how those name the paths of this one.
  func otherHosts(_ reports: [TargetReport], _ paths: [String]) throws(FileError) -> OtherHosts {
    var hosts = OtherHosts(shell: fileSystem.remote.shell)
    guard
      reports.contains(where: { $0.origin != nil })
        || paths.contains(where: { RemotePath($0) != nil })
    else { return hosts }
    for report in reports where report.origin?.isConnected != false {
      let root = report.parts?.layout.rootPath
      // A path in an archive has no file of its own.
      guard paths.contains(report.path) || !fileSystem.isUnpacked(report.path) else { continue }
      hosts.sources[report.path] = OtherHosts.Source(
        path: root.map { $0 + "/member" } ?? report.path.trimmingSlashes,
        isMember: root != nil,
        log: report.parts?.layout.outerLogPath
      )
    }
    for path in reports.filter({ $0.origin == nil }).compactMap(\.parts?.layout.database?.path) {
      hosts.ownPaths[path] = RemotePath(host: ThisProcess.hostName, path: try absolute(path)).text
    }
    return hosts
  }
}

extension Digest {
  /// Whether another member's digest has the same host name and path.
  fileprivate func sharesPlace(with other: Digest) -> Bool {
    other.host == host && other.report?.path == report?.path
      && other.report?.facts.memberID != report?.facts.memberID
  }

  /// Whether one of some digests is of another member of the same cluster.
  fileprivate func isOfPeer(among digests: [Digest]) -> Bool {
    guard let own = report?.facts else { return false }
    return digests.contains { digest in
      guard let other = digest.report?.facts, digest.path != path else { return false }
      // A member that was replaced or restored has a new ID, and its peers never list the old one.
      let isListed = [(own, other), (other, own)].contains { one, peer in
        peer.members.count != 1 && (one.memberID == nil || peer.memberID == nil)
          || peer.members.contains { $0.idText == one.memberID && $0.idText != peer.memberID }
      }
      return isListed && other.isOf(cluster: own.clusterID)
    }
  }
}

extension Facts {
  /// Whether no known cluster ID speaks against that.
  fileprivate func isOf(cluster: String?) -> Bool {
    clusterID == nil || cluster == nil || clusterID == cluster
  }
}

extension TargetReport {
  /// Returns the report of a digest with the paths by which this host names its files.
  fileprivate func moved(to host: String) -> TargetReport {
    var report = self
    report.path = RemotePath(host: host, path: path).text
    report.parts?.layout.movePaths { RemotePath(host: host, path: $0).text }
    let (source, log) = (report.path, report.parts?.layout.logOption ?? [])
    report.revise { finding in
      finding.steps = finding.steps.map {
        RecoveryStep($0.command.adding([source] + log), $0.purpose)
      }
    }
    return report
  }
}

/// What `assay remote` offers to the host that has started it.
package struct HostService: RemoteService {
  private let own: UnpackingFileSystem
  private let view: FrozenFileSystem

  /// Offers the files of this host.
  package init() {
    own = UnpackingFileSystem(version: Version.current)
    view = FrozenFileSystem(own)
  }

  package var files: any FileSystem { view }

  package func attach(_ source: String, progress: any ProgressSink) {
    _ = own.unpack(source, progress: progress)
  }

  package func hold(_ source: String, progress: any ProgressSink) throws {
    // The file lock of etcd in a container may be invisible, so wait and see whether it commits.
    try view.reading(source, progress: progress) { SystemThread.sleep(milliseconds: 200) }
  }

  package func work(on path: String, _ order: [UInt8], progress: any ProgressSink) throws -> [UInt8]
  {
    var (bytes, assay) = (PackedBytes(order), Assay(own, progress: progress))
    assay.frozenFiles = view
    let flags = try bytes.flags()
    if flags[1] {
      var writer = JSONWriter()
      writer.value(try assay.memberStart(of: path, searches: true).json)
      return writer.bytes
    }
    let (replays, log) = (flags[0], try bytes.text())
    guard RemotePath(log) == nil else {
      throw AssayError(description: "the WAL is on a third host")
    }
    let walDirectory = log.isEmpty ? nil : log
    let result = try assay.verify([path], walDirectory: walDirectory, replays: replays)
    guard let report = result.reports.first else {
      throw AssayError(description: result.failures.joined(separator: "; "))
    }
    return try assay.digest(
      of: report,
      report.parts?.layout.outerLogPath,
      in: view,
      isConnected: true
    )
  }
}
