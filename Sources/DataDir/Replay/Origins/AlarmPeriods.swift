internal import ByteCoding
internal import EtcdMessages

/// The entries at which an alarm may have been active, in a log whose beginning is not known.
///
/// An alarm may be active from its activation to its deactivation. If the log has no earlier
/// deactivation of it, it may have been active since before the log.
///
/// > Source: etcd, `v3alarm.AlarmStore`: an alarm is known by its member and its type.
struct AlarmPeriods {
  private struct Alarm: Hashable {
    var member: UInt64
    var type: AlarmType
  }

  /// For each alarm in the log: where its last period begins, and whether that period has ended.
  private var last: [Alarm: (start: UInt64, hasEnded: Bool)] = [:]
  /// The periods that have ended, in order and without overlaps.
  private var ended: [ClosedRange<UInt64>] = []
  /// The alarms that the database has; nil stands for one that cannot be read.
  private let stored: [Alarm?]
  /// Whether the database has an alarm from before the WAL; etcd rejects puts during an alarm.
  private(set) var isOlderThanLog: Bool

  /// Begins with the alarms of the database, and without entries.
  init(stored alarms: [AlarmMember?]) {
    stored = alarms.map { $0.map { Alarm(member: $0.memberID, type: $0.alarm) } }
    isOlderThanLog = !alarms.isEmpty
  }

  /// Adds the next request about alarms; `isLater` if the database cannot have its effect.
  mutating func take(_ request: AlarmRequest, at index: UInt64, isLater: Bool) {
    let alarm = Alarm(member: request.memberID, type: request.alarm)
    if request.action == .activate { isOlderThanLog = false }
    let wasOff = last[alarm]?.hasEnded ?? (isLater && stored.isEmpty)
    if request.action == .activate, wasOff { last[alarm] = (index, false) }
    guard request.action == .deactivate else { return }
    // A second deactivation may mean that the first one has failed, so the period goes on.
    var start = last[alarm]?.start ?? 0
    last[alarm] = (start, true)
    while let previous = ended.last, previous.upperBound >= start {
      start = min(start, ended.removeLast().lowerBound)
    }
    ended.append(start...index)
  }

  /// Whether some alarm may have been active at an entry, after all requests were added.
  ///
  /// - Complexity: O(log *n*) in the periods, and O(*n*) in the alarms of the database
  func contains(_ index: UInt64) -> Bool {
    let place = ended.partitioningIndex { $0.upperBound >= index }
    return place < ended.count && ended[place].contains(index)
      || stored.contains { alarm in index >= alarm.flatMap { last[$0]?.start } ?? 0 }
  }
}
