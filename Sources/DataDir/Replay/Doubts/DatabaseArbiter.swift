internal import Applying
internal import ByteCoding
internal import DataDirReading
internal import EtcdMessages
internal import SchemaFormat

/// Decides the doubts of one replay: by its assumptions, and by the rows of the database.
final class DatabaseArbiter: Arbiter {
  /// The doubts so far, in the order of the log.
  private(set) var decisions: [Decision] = []

  private let assumptions: Assumptions
  /// The database to follow; nil if there is none.
  private let stored: StoredDatabase?
  /// The outcome that holds for each kind of doubt.
  private var outcomes: [Doubt.Kind: Int]

  /// Creates an arbiter; without arguments, every entry has its usual outcome.
  init(
    _ assumptions: Assumptions = Assumptions(),
    after index: UInt64 = 0,
    following stored: StoredDatabase? = nil
  ) {
    outcomes = assumptions.outcomes(after: index)
    self.assumptions = assumptions
    self.stored = stored
  }

  func outcome(of doubt: Doubt) -> Int {
    if let outcome = assumptions[doubt] { outcomes[doubt.kind] = outcome }
    let outcome = min(outcomes[doubt.kind] ?? 0, doubt.outcomeCount - 1)
    decisions.append(Decision(doubt: doubt, outcome: outcome))
    return outcome
  }

  /// A row is rewritten until it is that of the database, and stays from then on.
  func isWritten(_ change: RowChange, over old: [UInt8], at index: UInt64) -> Bool? {
    guard let stored, index <= stored.consistentIndex || stored.term == nil,
      let found = stored.value(change.key, in: change.bucket)
    else { return nil }
    guard change.bucket == .lease else { return found != old }
    // The TTL itself may be another one; see `RowMeaning`.
    return Lease(ifValid: found)?.remainingTTL != Lease(ifValid: old)?.remainingTTL
  }
}
