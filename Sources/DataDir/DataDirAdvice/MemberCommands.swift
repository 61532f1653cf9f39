package import ByteCoding
internal import DataDirCheck
package import DataDirReading
package import Findings
package import SchemaFormat

/// Commands that create the directory of a member or start it, from the records of its cluster.
package struct MemberCommands: Sendable {
  /// The member, with its name and its peer URLs.
  let member: MemberRecord
  /// The members to name in `--initial-cluster`.
  let cluster: [MemberRecord]
  /// The member's data directory.
  let directory: String

  /// Creates the commands for a member.
  ///
  /// - Parameters:
  ///   - member: The member, with its name and its peer URLs.
  ///   - cluster: The members to name in `--initial-cluster`.
  ///   - directory: The member's data directory.
  package init(member: MemberRecord, cluster: [MemberRecord], directory: String) {
    self.member = member
    self.cluster = cluster
    self.directory = directory
  }

  /// By how much a recovery raises the revision: more than any cluster writes between two backups.
  ///
  /// > Source: etcd's operations guide, "Disaster recovery", "Restoring with revision bump".
  package static let revisionBump: Int64 = 1_000_000_000
  /// A thousand bumps; a higher revision is taken to be corrupt.
  package static let plausibleRevisionBound = 1_000 * revisionBump

  /// Starts the member with an empty directory in a cluster that exists, once that is allowed.
  ///
  /// `log` is its `--wal-dir` with the path; empty if it has none.
  package func join(log: [String]) -> [RecoveryStep] {
    let options =
      log + ["--initial-cluster-state", "existing", "--initial-cluster", initialCluster]
    var step = RecoveryStep(
      start(options: options, clientURLs: member.clientURLs),
      .startNewMember(name: name)
    )
    if member.clientURLs.isEmpty { step.hints = [.addClientURLs] }
    step.flags = ["initial-cluster-state": "existing", "initial-cluster": initialCluster]
    return [.allowStart(in: directory, .allowJoining), step.on(directory)]
  }

  /// Starts the member with its files, which know the cluster.
  package func restart(log: [String]) -> RecoveryStep {
    RecoveryStep(start(options: log, clientURLs: member.clientURLs), .startMember(name: name)).on(
      directory
    )
  }

  /// Its name, or its id if it has none.
  private var name: String { member.shownName }

  /// Starts the member with a restored directory, which knows the cluster.
  ///
  /// For clients it uses the port before that for peers, as etcd's defaults do.
  package var startRestored: ShellCommand {
    start(options: [], clientURLs: (member.peerURLs ?? []).compactMap(Self.clientURL))
  }

  private func start(options: [String], clientURLs clients: [String]) -> ShellCommand {
    let peers = member.peerURLs ?? []
    var words = ["etcd", "--name", name, "--data-dir", directory]
    words += options
    words += [
      "--initial-advertise-peer-urls", peers.joined(separator: ","),
      "--listen-peer-urls", listening(peers),
    ]
    if !clients.isEmpty {
      words += [
        "--advertise-client-urls", clients.joined(separator: ","),
        "--listen-client-urls", listening(clients),
      ]
    }
    return ShellCommand(words)
  }

  /// Returns the URL with the port before that of a peer URL, as etcd's defaults have it.
  package static func clientURL(besides peerURL: String) -> String? {
    guard let colon = peerURL.lastIndex(of: ":"),
      let port = UInt16(peerURL[peerURL.index(after: colon)...]), port > 1
    else { return nil }
    return peerURL[...colon] + String(port - 1)
  }

  /// Writes the member from a database, as one of a new cluster.
  ///
  /// - Parameters:
  ///   - database: Path of the database.
  ///   - token: Token of the new cluster; nil for etcd's own.
  ///   - revision: The highest revision that clients may have seen.
  /// - Returns: The command.
  package func restore(
    _ database: String,
    token: String? = nil,
    above revision: Int64 = 0
  ) -> ShellCommand {
    ShellCommand.restore(database, to: directory, above: revision)
      .adding(["--name", name, "--initial-cluster", initialCluster])
      .adding(token.map { ["--initial-cluster-token", $0] } ?? [])
  }

  /// `m1=http://…:2380,m2=…`: each peer URL with its member's name.
  private var initialCluster: String {
    cluster.flatMap { member in (member.peerURLs ?? []).map { "\(member.shownName)=\($0)" } }
      .joined(separator: ",")
  }

  /// Returns the URLs to listen on for some advertised URLs.
  ///
  /// A server listens on addresses, not on host names, so these become 0.0.0.0.
  private func listening(_ urls: [String]) -> String {
    urls.map { url in
      let parts = url.split(separator: "/", omittingEmptySubsequences: true)
      guard parts.count >= 2 else { return url }
      let host = parts[1].hasPrefix("[") ? parts[1] : parts[1].prefix { $0 != ":" }
      let isAddress = host.hasPrefix("[") || host.allSatisfy { $0.isNumber || $0 == "." }
      if isAddress || host == "localhost" { return url }
      return "\(parts[0])//0.0.0.0\(parts[1].dropFirst(host.count))"
    }.joined(separator: ",")
  }
}

extension ShellCommand {
  /// Makes the directory of a new cluster from a database.
  ///
  /// The revision goes forward, or clients with a cache would miss that the keys have gone back.
  package static func restore(_ database: String, to directory: String, above revision: Int64 = 0)
    -> ShellCommand
  {
    // The bump must also cover earlier bumps.
    let seen = min(max(revision, 0), MemberCommands.plausibleRevisionBound - 1)
    let count = seen / MemberCommands.revisionBump + 1
    return [
      "assay", "restore", database, "--data-dir", directory, "--bump-revision",
      "\(count * MemberCommands.revisionBump)", "--mark-compacted",
    ]
  }
}

extension RecoveryStep {
  /// Sets the files of a member aside; etcd then does not start until that is allowed.
  ///
  /// If `index` is given, the command fails when the WAL ends at a different index.
  package static func setAside(
    _ layout: DataDirLayout,
    endingAt index: UInt64?,
    _ purpose: Purpose,
    loses: [DataLoss]
  )
    -> RecoveryStep
  {
    let root = layout.rootPath ?? layout.path
    let command = ShellCommand(["assay", "member", "set-aside", root]).adding(layout.logOption)
      .adding(index.map { ["--last-entry", "\($0)"] } ?? [])
    return RecoveryStep(command, purpose, loses: loses).on(root)
  }

  /// Removes what keeps etcd from starting after its files were set aside.
  package static func allowStart(in root: String, _ purpose: Purpose) -> RecoveryStep {
    RecoveryStep(["rmdir", root + "/member/snap/db"], purpose).on(root)
  }
}

extension DataDirLayout {
  /// `--wal-dir` with its value if the log is not in the data directory; otherwise empty.
  package var logOption: [String] { outerLogPath.map { ["--wal-dir", $0] } ?? [] }
}
