internal import ByteCoding
internal import DataDirCheck
internal import DataDirComparison
internal import DataDirReading
internal import Findings
internal import Histories

/// The plan for files with several histories: that of each history, with the others given up.
struct SplitCluster {
  private let outage: Outage
  private var histories: [Side] { outage.sides }

  init(_ outage: Outage) { self.outage = outage }

  /// Returns the plan, which chooses nothing.
  ///
  /// - Throws: `FileError` if a file cannot be read a second time.
  func plan() throws -> RecoveryPlan {
    var (options, previews) = ([RecoveryOption](), [String]())
    // Members that were wiped and started again are a cluster too, but rarely the one to keep.
    let cost = { (side: Side) in (side.isEmpty ? 1 : 0, losses(of: side).flatMap(\.keys).count) }
    for history in histories.ordered(by: { cost($0) < cost($1) }) {
      let survey = try ClusterSurvey(outage, keeping: history)
      // One wrong row is no reason to lose all writes after a backup.
      if outage.comparison?.isOneHistory == true, survey.directories.isEmpty, hasMembers {
        continue
      }
      let names = listed(history.paths.map(shown))
      let plan = try PlanWriter(survey, givingUp: losses(of: history)).plan()
      let own =
        plan.way == .rebuild || plan.way == .restore
        ? plan.options.filter { $0.suitsKubernetes || $0 == plan.options[0] } : plan.options
      let placed = survey.seats.compactMap(\.site?.path) + history.paths
      let rivals = outage.sites.filter { $0.root != nil && !placed.contains($0.path) }.map {
        shown($0.path)
      }
      options += own.map { option in
        var option = option
        if !rivals.isEmpty { option.title += "; never start etcd on \(listed(rivals)) again" }
        option.title = "keep the history of \(names); \(option.title)"
        return option
      }
      // Members that agree with each other need not give up their cluster for a backup.
      let isOnlyCluster = outage.sites.allSatisfy {
        $0.root == nil || history.paths.contains($0.path)
      }
      if isOnlyCluster, survey.voters.count > 1, plan.way == .mend {
        previews.append(
          "For \(names), verify without the other backups: `\(outage.verify(history.paths).text)`."
        )
      } else if let preview = Rebuild(survey).preview ?? Restore(survey).preview {
        previews.append("For \(names): \(preview)")
      }
    }
    return RecoveryPlan(.choose, ([decision] + previews).joined(separator: " "), options: options)
  }

  private var hasMembers: Bool { outage.sites.contains { $0.root != nil } }

  private var decision: String {
    guard outage.comparison?.isOneHistory == true else {
      return "Decide which history to keep, and start no member before."
    }
    return
      "These files are of one history, so one of them is corrupt in the keys above; verify with a "
      + "further member or backup too, which may show which. Without that, decide which copy to keep, "
      + "and start no member before. Restore no backup for this."
  }

  /// Returns what only the other histories have.
  private func losses(of kept: Side) -> [DataLoss] {
    histories.filter { $0.paths != kept.paths }.flatMap { other -> [DataLoss] in
      let subject = DataLoss.Subject.otherHistory(other.paths[0])
      let buckets = other.ownChanges
      guard let keys = other.ownKeys else { return [DataLoss(.mayBeLost, subject)] + buckets }
      return (keys.isEmpty ? [] : [DataLoss(.lost, subject, keys: keys)]) + buckets
    }
  }

  /// Returns where the cluster has split, and who went on with whom; nil for copies of one history.
  static func verdict(_ comparison: MembersReport, _ pairs: SourcePairs?) -> String? {
    guard comparison.isUndecided, !comparison.isOneHistory else { return nil }
    let sides = comparison.histories.map { history in
      let keys = history.ownKeys.map { " (\(countedGrouped($0.count, "key")) only there)" } ?? ""
      return listed(history.paths.map(shown)) + keys
    }
    let fork = pairs?.forkRevision
    let start =
      fork.map { "the cluster has split after revision \($0)" }
      ?? "the files have \(sides.count) different histories"
    return "\(start): \(sides.joined(separator: " against ")); decide which to keep"
  }
}
