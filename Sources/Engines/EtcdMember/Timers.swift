internal import LeaseCore

/// The timers of a member: what happens at regular intervals.
///
/// A timer that goes off late, because the member was paused, goes off once, not once for each
/// interval that was missed.
struct Timers {
  /// What a timer is for.
  enum Purpose: Int, CaseIterable {
    /// A tick of raft.
    case tick
    /// Deadlines of clients, watchers that lag behind, and automatic compaction.
    case clients
    /// The next pass over the history; runs only while watchers catch up.
    case watchers
    /// A commit of the database.
    case commit
    /// The next step of a compaction; runs only while there is one.
    case compaction
    /// Leases, tokens and v2 keys that have expired.
    case leases
    /// Old files and the member's name.
    case housekeeping
    /// The leader checks that all members store the same keys; `corrupt-check-time`.
    case corruption
    /// The leader compares the hashes after compactions; `compact-hash-check-time`.
    case compactions
    /// Progress notifications to the watchers that have asked for them.
    case progress
  }

  private var deadlines: [Instant]
  private let intervals: [Int64]

  /// > Source: features.md §1, BE-2, LS-10, W-14, ES-9.
  init(_ options: MemberOptions, _ now: Instant) {
    intervals = Purpose.allCases.map { task in
      switch task {
      case .tick: options.heartbeatMilliseconds
      case .clients: 100
      case .watchers: 1
      case .commit: options.commitMilliseconds
      case .compaction: options.compactionMilliseconds
      case .leases: LeaseOptions.checkMilliseconds
      case .housekeeping: 5_000
      case .corruption: options.corruptionCheckMilliseconds
      case .compactions: options.compactionCheckMilliseconds
      case .progress: options.watchProgressMilliseconds
      }
    }
    deadlines = intervals.map {
      $0 > 0 ? now.adding(milliseconds: $0) : Self.never
    }
    for purpose in [Purpose.compaction, .watchers] { deadlines[purpose.rawValue] = Self.never }
  }

  private static let never = Instant(milliseconds: .max)

  /// Starts or stops a timer that runs only while there is something to do.
  mutating func run(_ purpose: Purpose, while isWanted: Bool, _ now: Instant) {
    let index = purpose.rawValue
    if !isWanted {
      deadlines[index] = Self.never
    } else if deadlines[index] == Self.never {
      deadlines[index] = now.adding(milliseconds: intervals[index])
    }
  }

  /// When the next timer goes off.
  var next: Instant { deadlines.min() ?? Instant(milliseconds: .max) }

  /// Returns the tasks that are due, and starts their timers again.
  mutating func due(at now: Instant) -> [Purpose] {
    var due: [Purpose] = []
    for task in Purpose.allCases where deadlines[task.rawValue] <= now {
      let interval = intervals[task.rawValue]
      let next = deadlines[task.rawValue].adding(milliseconds: interval)
      deadlines[task.rawValue] = next > now ? next : now.adding(milliseconds: interval)
      due.append(task)
    }
    return due
  }
}
