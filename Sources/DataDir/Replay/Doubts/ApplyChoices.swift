package import Applying

/// The release, the flags, and the outcomes of the entries in doubt, with which a log is applied.
package struct ApplyChoices: Sendable {
  /// The options of the state machine.
  package private(set) var options = ApplyOptions()
  private var assumptions = Assumptions()

  /// Chooses what the most common patch release of a minor release does by default.
  package init(minor: Int, memberID: UInt64) {
    (options.rules, options.memberID) = (.common(minor: minor), memberID)
  }

  init(_ context: ReplayContext, _ assumptions: Assumptions) {
    (options, self.assumptions) = (context.options, assumptions)
    options.snapshot = nil
  }

  /// Returns what gives these outcomes to one replay of the entries after an index.
  package func arbiter(after index: UInt64) -> any Arbiter {
    DatabaseArbiter(assumptions, after: index)
  }
}
