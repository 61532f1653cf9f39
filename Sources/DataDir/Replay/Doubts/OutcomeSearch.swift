internal import Applying
internal import SchemaFormat

/// Looks for outcomes of the entries in doubt with which the log leads to the database.
///
/// The first replay gives each entry its usual outcome, which is nearly always enough. If rows
/// differ, the search changes one decision of the best replay so far, and applies the log again. A
/// compaction may have removed the rows of the entry in doubt, so only later rows show its outcome.
struct OutcomeSearch {
  /// A replay, and the changes of its decisions that were not tried yet.
  private struct Attempt {
    var assumptions: Assumptions
    var decisions: [Decision]
    /// Revision of the first row that differs.
    var firstRevision: Int64
    /// Number of differences, and of revisions too many or too few.
    var differentCount: Int
    /// The next one is the last.
    var untried: [Change]
  }

  /// Another outcome for a decision.
  private struct Change {
    var position: Int
    var outcome: Int
    /// Position from which the doubts of its kind keep their outcomes; nil if all later ones change.
    var end: Int?
  }

  private var attempts: [Attempt] = []
  /// The decisions that were replayed or proposed.
  private var seen: Set<[Int]> = []
  /// Number of replays that may still be proposed.
  private var replayCount: Int

  /// Whether replays were left untried for lack of time.
  private(set) var isCutShort = false

  /// Creates a search that takes at most about a second, or eight replays of a long log.
  init(entryCount: Int, byteCount: Int) {
    let cost = 2_000 + entryCount + byteCount / 1_000
    replayCount = max(8, 500_000 / cost)
  }

  /// Adds the result of a replay.
  ///
  /// - Complexity: O(*n* log *n*) in its doubts
  mutating func add(_ assumptions: Assumptions, _ report: ReplayReport) {
    let decisions = report.decisions
    let isNew = seen.insert(Self.signature(of: decisions)).inserted
    guard isNew || !attempts.contains(where: { $0.decisions == decisions }) else { return }
    let first = report.mismatches.first?.at.revision.main ?? .max
    let changes = Self.changes(of: decisions, before: first)
    if changes.count > replayCount + 1 { isCutShort = true }
    attempts.append(
      Attempt(
        assumptions: assumptions,
        decisions: decisions,
        firstRevision: first,
        differentCount: report.differentCount + (report.isStopped ? 1 : 0)
          + Int(min(report.drift.magnitude, 1 << 40)),
        untried: changes.prefix(replayCount + 1).reversed()
      )
    )
  }

  /// Returns the changes of some decisions, the most promising first.
  ///
  /// Releases and flags change at a start, so the first doubt of a kind after each start comes
  /// first, and then what a kill can have changed. Otherwise those nearest before the first row
  /// that differs do.
  private static func changes(of decisions: [Decision], before revision: Int64) -> [Change] {
    var startCounts: [Doubt.Kind: Int] = [:]
    let isFirst = decisions.map(\.doubt).map { doubt in
      startCounts.updateValue(doubt.startCount, forKey: doubt.kind) != doubt.startCount
    }
    let split = decisions.prefix { $0.doubt.revision < revision }.count
    let nearest = Array(decisions.indices[..<split].reversed()) + decisions.indices[split...]
    let all = nearest.flatMap { position in
      let decision = decisions[position]
      return (0..<decision.doubt.outcomeCount).filter { $0 != decision.outcome }.flatMap { other in
        [nil, position + 1].map { Change(position: position, outcome: other, end: $0) }
      }
    }
    func isAtStart(_ change: Change) -> Bool { isFirst[change.position] && change.end == nil }
    let moved = nearest.filter { isFirst[$0] }.flatMap { moves(of: $0, in: decisions) }
    let ends = nearest.prefix(min(split, 8)).compactMap { untilNextStart($0, in: decisions) }
    let atStart = all.filter(isAtStart)
    let earlyCount = atStart.count { $0.position < split }
    let likely = Array(atStart[..<earlyCount]) + ends + Array(atStart[earlyCount...]) + moved
    return likely + all.filter { !isAtStart($0) }
  }

  /// Returns the change that flips the outcomes under an alarm, from a position to the next restart.
  ///
  /// After a kill, the new process applies these entries again, and enforces all active alarms.
  private static func untilNextStart(_ position: Int, in decisions: [Decision]) -> Change? {
    let first = decisions[position]
    guard first.doubt.kind == .alarm else { return nil }
    let end = decisions[position...].firstIndex { $0.doubt.startCount > first.doubt.startCount }
    return end.map { Change(position: position, outcome: 1 - first.outcome, end: $0) }
  }

  /// Returns changes that keep an unusual outcome only for the last entries before a restart.
  ///
  /// After a kill, the next process applies the entries since the last commit again. So its rules
  /// also decide some entries that come before its start in the log.
  private static func moves(of position: Int, in decisions: [Decision]) -> [Change] {
    let first = decisions[position]
    guard first.outcome > 0 else { return [] }
    let later = decisions.indices[(position + 1)...]
      .prefix { decisions[$0].doubt.startCount == first.doubt.startCount }
      .filter { decisions[$0].doubt.kind == first.doubt.kind }
      .prefix { decisions[$0].outcome == first.outcome }
    return later.suffix(8).reversed().map { Change(position: position, outcome: 0, end: $0) }
  }

  /// Returns the assumptions of the next replay; nil if all were tried, or the time is up.
  ///
  /// - Parameter best: The best replay so far. If only some rows of keys differ and the later ones
  ///   match, that is most likely damage, and gets an eighth of the time. The search gets
  ///   the full time if another replay has matched the first of these rows.
  /// - Returns: The assumptions.
  mutating func next(after best: ReplayReport) -> Assumptions? {
    let first = best.mismatches.first?.at.revision.main ?? .max
    let isLocal =
      best.drift == 0 && best.differentCount == best.mismatches.count
      && attempts.allSatisfy { $0.firstRevision <= first }
    while let place = bestAttempt, let change = attempts[place].untried.popLast() {
      let (assumptions, decisions) = Self.apply(change, to: attempts[place])
      guard seen.insert(Self.signature(of: decisions)).inserted else { continue }
      guard replayCount > 0 else {
        isCutShort = true
        return nil
      }
      replayCount = max(0, replayCount - (isLocal ? 8 : 1))
      return assumptions
    }
    return nil
  }

  /// Position of the replay that got furthest, of those with untried changes.
  private var bestAttempt: Int? {
    attempts.indices.filter { !attempts[$0].untried.isEmpty }.min { left, right in
      (attempts[right].firstRevision, attempts[left].differentCount)
        < (attempts[left].firstRevision, attempts[right].differentCount)
    }
  }

  /// Returns changed assumptions, and the decisions that they give if the doubts stay the same.
  private static func apply(_ change: Change, to attempt: Attempt) -> (Assumptions, [Decision]) {
    var (assumptions, decisions) = (attempt.assumptions, attempt.decisions)
    let doubt = decisions[change.position].doubt
    for later in decisions.indices[(change.position + 1)...]
    where decisions[later].doubt.kind == doubt.kind {
      guard later < change.end ?? .max else {
        assumptions[decisions[later].doubt] = decisions[later].outcome
        break
      }
      assumptions[decisions[later].doubt] = nil
      decisions[later].outcome = min(change.outcome, decisions[later].doubt.outcomeCount - 1)
    }
    assumptions[doubt] = change.outcome
    decisions[change.position].outcome = change.outcome
    return (assumptions, decisions)
  }

  /// The entries with an unusual outcome, and these outcomes; they determine a replay.
  private static func signature(of decisions: [Decision]) -> [Int] {
    decisions.filter { $0.outcome > 0 }.flatMap { decision in
      // An entry can have a doubt of each of these kinds, and one of any other.
      let kind =
        switch decision.doubt.kind {
        case .negativeLease: 0
        case .laterLease: 1
        case .droppedRange: 2
        case .overlookedUser, .permissionOrder: 3
        default: 4
        }
      return [Int(truncatingIfNeeded: decision.doubt.index), kind, decision.outcome]
    }
  }
}
