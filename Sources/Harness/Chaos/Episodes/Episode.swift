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

/// Work of a member that takes several writes, so that a fault can come between them.
enum Chore {
  /// It serves a burst of requests of all kinds.
  case requests
  /// It compacts its keys.
  case compaction
  /// It copies its database to a new file, while writes arrive.
  case defragmentation
  /// It has lagged, and installs a snapshot from the leader.
  case snapshot

  /// The calls to the disk that it makes; a fault chooses a row, and one of the first so many calls.
  var calls: [(moment: Moment, count: Int)] {
    switch self {
    case .requests:
      [(.sync(.log), 8), (.sync(.log), 24), (.sync(.database), 12), (.write(.database), 30)]
    case .compaction: [(.sync(.database), 16), (.write(.database), 30)]
    case .defragmentation: [(.write(.copy), 3), (.sync(.copy), 3), (.rename(.database), 1)]
    case .snapshot:
      [
        (.rename(.received), 1), (.sync(.log), 2), (.rename(.database), 1), (.sync(.database), 2),
        (.write(.database), 1),
      ]
    }
  }

  /// Messages that etcd logs between these calls.
  var messages: [String] {
    switch self {
    case .requests: ["saved snapshot"]
    case .compaction: ["finished scheduled compaction"]
    case .defragmentation: ["defragmenting", "finished defragment"]
    case .snapshot: ["closed old backend file", "applied snapshot"]
    }
  }
}

/// What happens to a member during a chore.
enum Trouble {
  /// At a moment, the process is killed, loses power or is paused.
  case blow(LiveFault, at: Moment, skipping: Int)
  /// At a moment, one thread stands still, while the member is given another chore.
  case stall(at: Moment, skipping: Int, meanwhile: Chore)
  /// Each sync and rename of a file takes so long, and the member gets its chore twice.
  case slowDisk(Moment.File, milliseconds: Int)

  /// Draws trouble for a chore.
  init(during chore: Chore, _ dice: Dice) {
    let call = dice.element(of: chore.calls)
    let skipCount = dice.int(in: 0...call.count - 1)
    let blow = dice.element(of: [LiveFault.kill, .kill, .powerCut, .powerCut, .powerCut, .pause])
    // Most that can overlap with another chore happens while a snapshot replaces the database.
    let shares = chore == .snapshot ? (blows: 4, stalls: 5) : (blows: 8, stalls: 1)
    switch dice.int(in: 1...10) {
    case ...shares.blows where dice.oneIn(chore == .requests ? 8 : 2):
      self = .blow(blow, at: .message(dice.element(of: chore.messages)), skipping: 0)
    case ...shares.blows: self = .blow(blow, at: call.moment, skipping: skipCount)
    case ...(shares.blows + shares.stalls):
      // Never at a message, because that would stop every other thread that logs.
      let other = dice.element(of: [chore, .compaction, .defragmentation, .defragmentation])
      self = .stall(at: call.moment, skipping: skipCount, meanwhile: other)
    default:
      let file = dice.element(of: [Moment.File.log, .database, .database])
      self = .slowDisk(file, milliseconds: dice.element(of: [50, 5_000]))
    }
  }
}
