package import ByteCoding
internal import DataDirReading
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

  /// Starts the member with an empty directory in a cluster that exists.
  package var startAsNewMember: ShellCommand {
    start(
      options: ["--initial-cluster-state", "existing", "--initial-cluster", initialCluster],
      clientURLs: member.clientURLs
    )
  }

  /// Starts the member with a restored directory, which knows the cluster.
  ///
  /// For clients it uses the port before that for peers, as etcd's defaults do.
  package var startRestored: ShellCommand {
    start(options: [], clientURLs: (member.peerURLs ?? []).compactMap(Self.clientURL))
  }

  private func start(options: [String], clientURLs clients: [String]) -> ShellCommand {
    let peers = member.peerURLs ?? []
    var words = ["etcd", "--name", member.name, "--data-dir", directory]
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

  private static func clientURL(besides peerURL: String) -> String? {
    guard let colon = peerURL.lastIndex(of: ":"),
      let port = UInt16(peerURL[peerURL.index(after: colon)...]), port > 1
    else { return nil }
    return peerURL[...colon] + String(port - 1)
  }

  /// Creates the directory from a database.
  ///
  /// - Parameters:
  ///   - database: Path of the database.
  ///   - tool: The program that restores backups.
  ///   - token: Token of the new cluster; nil for etcd's own.
  /// - Returns: The command.
  package func restore(_ database: String, with tool: String, token: String? = nil) -> ShellCommand
  {
    ShellCommand.restore(database, to: directory, with: tool)
      .adding(["--name", member.name, "--initial-cluster", initialCluster])
      .adding(token.map { ["--initial-cluster-token", $0] } ?? [])
      .adding(["--initial-advertise-peer-urls", (member.peerURLs ?? []).joined(separator: ",")])
  }

  /// `m1=http://…:2380,m2=…`: each peer URL with its member's name.
  private var initialCluster: String {
    cluster.flatMap { member in (member.peerURLs ?? []).map { "\(member.name)=\($0)" } }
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
  /// Makes the directory of a new cluster from a database, with one of etcd's tools.
  static func restore(_ database: String, to directory: String, with tool: String) -> ShellCommand {
    [tool, "snapshot", "restore", database, "--skip-hash-check", "--data-dir", directory]
  }
}
