internal import AssayKit
internal import EtcdMessages

/// Asks a running member for its status, to learn whether it has a leader.
struct LeaderCheck {
  /// An election takes up to two election timeouts, which are a second by default.
  private static let electionSecondsMax = 3

  let output: Output

  /// Returns whether the member has a leader; nil if its status request fails.
  func hasLeader(_ server: RunningServer) -> Bool? {
    var connection = ParsedArguments()
    for option in Option.connection {
      let prefix = "--\(option.name)="
      for word in server.certificateOptions where word.hasPrefix(prefix) {
        connection.append(String(word.dropFirst(prefix.count)), to: option)
      }
    }
    let usable = server.clientURLs.filter {
      !$0.hasPrefix("https:") || !server.certificateOptions.isEmpty
    }
    guard let url = usable.first else { return nil }
    let host = ThisHost(connection, output)
    let cluster = RunningCluster(id: nil, endpoints: [url], from: host)
    let end = host.seconds + Double(Self.electionSecondsMax)
    while case .success(.success(let status)) = Result(catching: { try cluster.status(at: url) }),
      status.header?.memberID == server.id
    {
      guard status.leader == 0, host.seconds < end else { return status.leader != 0 }
      host.sleep(milliseconds: 250)
    }
    return nil
  }
}
