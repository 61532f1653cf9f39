package import Findings

/// The few facts that decide which kind of plan an outage gets.
package struct Situation: Equatable, Sendable {
  /// Whether the members that can go on are a quorum that has every committed entry.
  package enum Quorum: CaseIterable, Sendable {
    /// They are.
    case kept
    /// They are, if the members that were not named are sound.
    case keptWithUnnamed
    /// They are not, or it cannot be told, and a member that was not named may have more data.
    case unknown
    /// They are not, and all that is left of the cluster was named.
    case lost
  }

  /// Whether something must be done before the files can be judged.
  package var isBlocked: Bool
  /// Whether the files have more than one history.
  package var isSplit: Bool
  /// Whether a member is damaged or gone, or a file shows writes that the members lack.
  package var needsWork: Bool
  /// Whether the members can go on as a cluster.
  package var quorum: Quorum
  /// Whether a directory in which etcd starts has any files.
  package var hasMemberFiles: Bool

  /// Creates a situation from all its facts.
  package init(
    isBlocked: Bool,
    isSplit: Bool,
    needsWork: Bool,
    quorum: Quorum,
    hasMemberFiles: Bool
  ) {
    self.isBlocked = isBlocked
    self.isSplit = isSplit
    self.needsWork = needsWork
    self.quorum = quorum
    self.hasMemberFiles = hasMemberFiles
  }

  /// A row of the table; nil matches any value.
  private typealias Row = (
    isBlocked: Bool, isSplit: Bool?, needsWork: Bool?, quorum: Quorum?, hasMemberFiles: Bool?,
    way: RecoveryPlan.Way
  )

  private static let table: [Row] = [
    // blocked, split, needs work, quorum, member files
    (true, nil, nil, nil, nil, .prepare),
    (false, true, nil, nil, nil, .choose),
    (false, false, false, nil, nil, .keep),
    (false, false, true, .kept, nil, .mend),
    (false, false, true, .keptWithUnnamed, nil, .mend),
    (false, false, true, .unknown, nil, .ask),
    (false, false, true, .lost, true, .rebuild),
    (false, false, true, .lost, false, .restore),
  ]

  /// The kind of plan for this situation.
  ///
  /// - Precondition: Exactly one row of the table matches; `SituationTests` tries every situation.
  package var way: RecoveryPlan.Way {
    let rows = Self.table.filter { row in
      row.isBlocked == isBlocked && row.isSplit ?? isSplit == isSplit
        && row.needsWork ?? needsWork == needsWork && row.quorum ?? quorum == quorum
        && row.hasMemberFiles ?? hasMemberFiles == hasMemberFiles
    }
    precondition(rows.count == 1, "\(rows.count) rows match \(self)")
    return rows[0].way
  }
}
