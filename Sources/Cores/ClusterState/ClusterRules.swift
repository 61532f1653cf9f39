/// How the row of a member changes when the member changes.
///
/// > Source: formats.md §6.1; etcd#19557.
package enum MemberRowPolicy: String, CaseIterable, Sendable {
  /// The row is updated, as in 3.4, and in 3.5.20 and later.
  case rewritten
  /// The row stays as it was when the member was added, as in 3.5.1 to 3.5.19.
  case writtenOnce
}

/// Rules that differ between etcd releases.
package struct ClusterRules: Equatable, Sendable {
  /// Maximum number of learners; configurable by a flag since 3.6.
  package var learnerCountMax = 1
  /// How the row of a member changes when the member changes.
  package var memberRows = MemberRowPolicy.rewritten
  /// Whether a learner stays a learner when its peer URLs change; since 3.5.31 and 3.6.12.
  package var updateKeepsLearner = true

  /// Creates the rules of the latest release.
  package init() {}

  /// Creates the rules of the latest release with some changes.
  package init(_ change: (inout ClusterRules) -> Void) {
    self.init()
    change(&self)
  }
}
