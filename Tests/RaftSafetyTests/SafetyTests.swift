internal import PropertyTesting
internal import Simulation
import TestRunning
import Testing

/// The five properties of Figure 3 in Ongaro and Ousterhout, "In Search of an Understandable
/// Consensus Algorithm".
///
/// Each test runs simulated groups of one to seven members through lost, late and repeated messages,
/// partitions, crashes, compactions and membership changes, and judges them by its property alone. The
/// properties are a few lines each, in `Sources/Harness/Simulation/Safety/SafetyProperties.swift`.
/// `Tools/mutants raft` shows that each catches the bug that is named above it.
@Suite(.deadline)
struct `raft safety` {
  /// §5.2; it catches `countsRefusalAsVote`.
  @Test func `Election Safety: no term has two leaders`() throws {
    try RaftLaws.safety(.electionSafety).sample()
  }

  /// §5.3; it catches `leaderTakesOldAppend`.
  @Test func `Leader Append-Only: as long as a member leads, its log only grows`() throws {
    try RaftLaws.safety(.leaderAppendOnly).sample()
  }

  /// §5.3; it catches `ignoresPreviousTerm`.
  @Test func `Log Matching: two logs that share an entry are equal up to it`() throws {
    try RaftLaws.safety(.logMatching).sample()
  }

  /// §5.4; it catches `votesForStaleLog`.
  @Test func `Leader Completeness: a leader has all that earlier terms have committed`() throws {
    try RaftLaws.safety(.leaderCompleteness).sample()
  }

  /// §5.4.3; it catches `commitsOwnStaleTail`.
  @Test func `State Machine Safety: no two members apply different entries at one index`() throws {
    try RaftLaws.safety(.stateMachineSafety).sample()
  }
}
