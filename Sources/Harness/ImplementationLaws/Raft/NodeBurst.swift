internal import PropertyTesting

/// Many requests in one step, which take a raft past its limits: a window of messages, a page of
/// entries, a chunk of a snapshot.
struct NodeBurst {
  /// How the requests arrive.
  private enum Pace: CaseIterable {
    /// In batches with one `ready` each, and no message is delivered in between.
    case batches
    /// Each with its own `ready`, and no message is delivered in between.
    case singly
    /// A few between two rounds of messages.
    case steadily
  }

  /// Each is a little more than a common limit; the large ones take long, and are rare.
  private static let counts = [(8, 20), (8, 40), (8, 70), (8, 140), (8, 270), (2, 530), (1, 1_050)]
  /// Bytes of messages after which a case gets no more requests in a burst.
  ///
  /// A simple raft sends all unconfirmed entries again for each request, so its time and its
  /// answers grow with the square of their number.
  private static let sentByteCountMax = 1 << 20
  /// Highest number of requests in all bursts of a case.
  private static let requestCountMax = 2_500

  private let count: Int
  private let pace: Pace

  init(_ choices: Choices) {
    (count, pace) = (choices.weighted(Self.counts), choices.element(of: Pace.allCases))
  }

  /// Gives the requests to a node.
  func send(to node: Int, of group: NodeGroup) throws {
    if group.busy == node { try group.keepBusy(nil) }
    let total = min(count, Self.requestCountMax - group.burstRequestCount)
    var done = 0
    while done < total, group.nodes[node] != nil, group.sentByteCount < Self.sentByteCountMax {
      // Batches double, so that none of them sends far more than is allowed.
      let size = min(pace == .batches ? done + 1 : pace == .singly ? 1 : 8, total - done)
      try group.propose(count: size, at: node)
      if pace == .steadily { try group.exchangeMessages(rounds: 1) }
      done += size
    }
  }
}
