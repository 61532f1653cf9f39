internal import PropertyTesting

/// A fault that needs a certain order of events, and so waits for the servers instead of a clock.
///
/// Episodes follow each other in a cluster that is otherwise quiet.
struct Episode {
  /// What the episodes of one cluster are about.
  enum Subject: Equatable {
    /// A member gets into ``Trouble`` while it does some work.
    case chore(Chore)
    /// A watcher does not read for a while.
    case slowWatcher
    /// The leader's links are slow, and it is paused until it has a successor.
    case pausedLeader

    /// The order in which clusters get their subjects.
    static let turns: [Self] = [
      .chore(.snapshot), .chore(.compaction), .chore(.requests), .chore(.snapshot), .pausedLeader,
      .chore(.requests), .chore(.compaction), .slowWatcher, .chore(.snapshot), .chore(.requests),
      .chore(.defragmentation),
    ]

    /// The sizes of clusters from which one is drawn.
    var memberCounts: [Int] {
      switch self {
      case .chore(.snapshot), .pausedLeader: [3]
      case .chore(.requests), .chore(.defragmentation): [1, 3]
      case .chore(.compaction), .slowWatcher: [1, 1, 1, 3]
      }
    }
  }

  var subject: Subject
  /// Decides the details: member, moment, trouble, keys.
  var seed: UInt64

  /// Draws as many episodes as take some seconds.
  static func series(about subject: Subject, _ dice: Dice) -> [Self] {
    let count =
      switch subject {
      case .slowWatcher, .pausedLeader: 4
      case .chore(.snapshot): 5
      case .chore(.compaction), .chore(.defragmentation): 8
      case .chore(.requests): 16
      }
    return (0..<count).map { _ in Self(subject: subject, seed: UInt64(dice.int(in: 0...1 << 20))) }
  }
}
