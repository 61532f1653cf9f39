/// How long a group without faults may take to serve a request.
///
/// A correct raft may search and send its log one entry at a time, so each request of a burst adds an
/// election timeout.
struct NodePatience: CustomStringConvertible {
  /// Election timeouts for a short log.
  static let timeoutCount = 100
  /// Messages for a short log; nodes that exchange them without progress would need minutes to
  /// reach the last tick.
  private static let messageCount = 50_000

  /// Ticks so far.
  private(set) var tickCount = 0
  private let group: NodeGroup
  private let firstSentCount: Int
  /// The number of sent messages from which the limit counts.
  private var countedFrom: Int
  /// The sum of the indexes that the nodes have written and applied.
  private var progress: UInt64 = 0

  /// Begins to wait.
  init(_ group: NodeGroup) {
    (self.group, firstSentCount, countedFrom) = (group, group.sentCount, group.sentCount)
  }

  /// Notes that a tick has passed.
  mutating func tick() {
    tickCount += 1
    guard group.burstRequestCount > 0 else { return }
    let now = group.referee.records.reduce(0) { $0 + $1.disk.last.index + $1.applied }
    if exchange(&progress, with: now) != now { countedFrom = group.sentCount }
  }

  /// Whether the group has taken too long.
  ///
  /// While a leader searches a long log, each of its heartbeats may begin another exchange of
  /// messages, so their number may grow with the square of the log.
  var isOver: Bool {
    let length = group.burstRequestCount
    return tickCount >= (Self.timeoutCount + length) * group.settings.electionTicks
      || group.sentCount - countedFrom >= Self.messageCount + 4 * length * length
  }

  var description: String {
    "\(tickCount / group.settings.electionTicks) election timeouts and "
      + "\(group.sentCount - firstSentCount) messages"
  }
}
