/// The state of the links between members, which their proxies ask for.
struct PeerLinks {
  /// Whether a partition blocks the traffic between two members, given by their positions.
  var isCut: ((_ from: Int, _ to: Int) -> Bool)?
  /// The milliseconds that bytes take on the links that are slow, by sender and receiver.
  var latencies: [[Int]: Int] = [:]

  /// Returns the latency of a connection in one direction; nil if it crosses the partition.
  ///
  /// - Parameters:
  ///   - head: The first bytes of the connection; the header `X-Server-From` names who has dialed.
  ///   - target: The position of the member that was dialed.
  ///   - isReply: Whether the bytes go to the member that has dialed.
  ///   - members: All members.
  /// - Returns: Milliseconds.
  func latency(of head: [UInt8], to target: Int, isReply: Bool, among members: [LiveMember]) -> Int?
  {
    guard isCut != nil || !latencies.isEmpty,
      let field = head.firstRange(of: Array("X-Server-From: ".utf8))
        ?? head.firstRange(of: Array("x-server-from: ".utf8))
    else { return 0 }
    let id = UInt64(
      String(decoding: head[field.upperBound...].prefix { $0 != 13 }, as: UTF8.self),
      radix: 16
    )
    guard let dialer = members.firstIndex(where: { $0.id == id }) else { return 0 }
    if isCut?(dialer, target) == true { return nil }
    return latencies[isReply ? [target, dialer] : [dialer, target]] ?? 0
  }
}
