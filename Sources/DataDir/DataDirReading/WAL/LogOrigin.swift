package import EtcdMessages

/// How a log began: with the bootstrap of a cluster, or with a restore.
///
/// Both write one entry of term 1 for each member, and then a hard state of term 1. Only a restore
/// sets a vote in that hard state, and writes a snapshot record after it. If the WAL is truncated
/// before the hard state, its origin is unknown.
///
/// > Source: formats.md §4.4, step 5.
package struct LogOrigin: Sendable {
  /// Index of the snapshot with which a restore began the log; nil if no record shows one.
  package private(set) var restoreIndex: UInt64?
  /// The first hard state; nil if there is none.
  private var firstState: HardState?

  /// Begins with no record, or with the restore that a digest names.
  package init(restoreIndex: UInt64? = nil) { self.restoreIndex = restoreIndex }

  /// Takes the next hard state.
  package mutating func take(_ state: HardState) {
    if firstState == nil { firstState = state }
    // An entry of term 1 whose record type is damaged reads as a vote for 1, which is no member id.
    if state.term == 1, state.vote > 1, restoreIndex == nil { restoreIndex = state.commit }
  }

  /// Takes the next snapshot record, which shows a restore whose hard state is lost.
  package mutating func take(_ snapshot: WALSnapshot) {
    guard snapshot.index > 0, snapshot.term <= 1, firstState?.term != 1 else { return }
    restoreIndex = restoreIndex ?? snapshot.index
  }

  /// Returns whether the state before entry 1 was empty, given the term of the last entry.
  package func showsBootstrap(lastTerm: UInt64) -> Bool {
    restoreIndex == nil && (firstState != nil || lastTerm > 1)
  }
}
