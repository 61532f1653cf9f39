internal import ByteCoding
internal import DataDirAdvice
internal import DataDirReading
internal import EtcdMessages
package import Findings
internal import SchemaFormat

/// A recovery plan: one sentence, and the commands.
package struct RecoveryPlan: Equatable, Sendable {
  /// The sentence.
  package var summary: String
  /// The commands, in the order to run them; none if members only have to be started.
  package var steps: [RecoveryStep]

  /// Creates a plan.
  package init(summary: String, steps: [RecoveryStep] = []) {
    (self.summary, self.steps) = (summary, steps)
  }
}

/// Plans the recovery that loses the fewest entries.
///
/// If a quorum of members is undamaged and has every committed entry, the plan starts them and
/// replaces the others. If there is a quorum only with members that can be repaired, the plan
/// repairs them first. Without a quorum, it starts the best member alone and then fills the others.
/// These begin with empty directories, so that no other log can conflict with that of the best
/// member. If only a database is usable, the plan restores a new cluster from it.
struct RecoveryPlanner: Sendable {
  /// All directories.
  let members: [ComparedMember]
  /// The standing of each directory in the cluster.
  let grouping: ClusterGrouping
  /// Directories ranked by what a recovery from them would keep, the best first.
  let sources: [RecoverySource]
  /// Why a directory must not be used although its own report may be clean, by position.
  let faults: [Int: String]
  /// How members can continue that cannot do so as they are, by position.
  let repairs: [Int: MemberRepair]
  /// The highest index that any directory knows to be committed.
  let committedIndex: UInt64

  /// The recovery plan; nil if no directory belongs to a cluster.
  func plan() -> RecoveryPlan? {
    let roster = grouping.roster
    guard !roster.voters.isEmpty else { return nil }
    let absent = roster.voters.filter { !hasDirectory($0) }
    let sound = grouping.places.filter {
      grouping.standings[$0] == .voter && members[$0].isSound && faults[$0] == nil
        && repairs[$0] == nil
    }
    if hasQuorum(sound, absent) { return planToKeep(sound, absent) }
    let usable = (sound + repairs.keys).sorted()
    if hasQuorum(usable, absent) { return planToKeep(usable, absent) }
    let complete = complete(usable)
    let lackingCount = roster.voters.count - complete.count
    if !absent.isEmpty, lackingCount - absent.count < roster.quorumCount {
      let names = absent.map { "\($0.shownName) (\($0.idText))" }.joined(separator: " and ")
      let best = sources.first { $0.isUsable && grouping.standings[$0.place] == .voter }
      let alone = best.flatMap { members[$0.place].site.goOnAlone }
      return RecoveryPlan(
        summary: "Before you change anything, verify the directory of \(names) too: with it the "
          + "cluster may still have a quorum."
          + (alone.map { " If it is lost, let one member go on alone: \($0.text)" } ?? "")
      )
    }
    guard let best = sources.first, best.isUsable else {
      return RecoveryPlan(summary: "No directory can be used as it is; look for a backup.")
    }
    return best.method == .database ? planToRestore(from: best) : planToFill(from: best, complete)
  }

  /// Whether some members can elect a leader, and only one that has every committed entry.
  ///
  /// All other members are replaced, and a new member has no vote before the leader has committed
  /// that it was added.
  private func hasQuorum(_ places: [Int], _ absent: [MemberRecord]) -> Bool {
    let quorumCount = grouping.roster.quorumCount
    // Members that lack committed entries must not be able to elect a leader among themselves.
    let lackingCount = places.count - complete(places).count + absent.count
    return places.count >= quorumCount && lackingCount < quorumCount
  }

  /// The members among some whose log has every committed entry.
  private func complete(_ places: [Int]) -> [Int] {
    places.filter { members[$0].lastEntry.index >= committedIndex }
  }

  /// The directory of a member, copies excluded.
  func place(of member: MemberRecord) -> Int? {
    grouping.places.first {
      members[$0].identity?.nodeID == member.id && grouping.standings[$0].isMember
    }
  }

  private func paths(_ places: [Int]) -> [String] { places.map { members[$0].path } }

  private func shown(_ places: [Int]) -> String { listed(paths(places)) }
}

// MARK: With a quorum

extension RecoveryPlanner {
  private func planToKeep(_ sound: [Int], _ absent: [MemberRecord]) -> RecoveryPlan {
    let lost = grouping.roster.members.filter { member in
      !absent.contains(member) && !sound.contains { members[$0].identity?.nodeID == member.id }
        && !isSoundLearner(member)
    }
    let (first, repairSteps) = repair(sound)
    guard !lost.isEmpty else {
      return RecoveryPlan(
        summary: "\(first) \(shown(sound)): no committed entry is missing.",
        steps: repairSteps
      )
    }
    let commands = ReplacementCommands(planner: self, endpoints: clientURLs(of: sound))
    let names = lost.map(\.shownName).joined(separator: " and ")
    return RecoveryPlan(
      summary: "\(first) \(shown(sound)), which have every committed entry,"
        + " then replace \(names).",
      steps: repairSteps + lost.flatMap { commands.steps(for: $0) }
    )
  }

  /// Repairs those of some members that need it, before the first server starts.
  ///
  /// - Parameters:
  ///   - places: The members to start.
  ///   - started: The members to start right after the repair; nil for all.
  /// - Returns: The beginning of the plan's sentence, which the members to start follow, and the
  ///   commands.
  private func repair(_ places: [Int], thenStart started: [Int]? = nil) -> (
    summary: String, steps: [RecoveryStep]
  ) {
    let damaged = places.filter { repairs[$0] != nil }
    // A database must be copied before its own directory is repaired.
    let ordered =
      damaged.filter { repairs[$0]?.donor != nil } + damaged.filter { repairs[$0]?.donor == nil }
    var steps = ordered.flatMap { repairs[$0]?.steps ?? [] }
    guard !steps.isEmpty else { return ("Start", []) }
    steps[steps.count - 1].hints.append(.thenStart(paths(started ?? places)))
    return ("Repair \(shown(damaged)), then start", steps)
  }

  private func isSoundLearner(_ member: MemberRecord) -> Bool {
    guard member.isLearner, let place = place(of: member) else { return false }
    return members[place].isSound && faults[place] == nil
  }

  private func clientURLs(of places: [Int]) -> [String] {
    places.compactMap { place in
      members[place].identity.flatMap { grouping.roster.member($0.nodeID) }?.clientURLs.first
    }
  }
}

// MARK: Without a quorum

extension RecoveryPlanner {
  private func planToFill(from best: RecoverySource, _ complete: [Int]) -> RecoveryPlan {
    let own = members[best.place].identity?.nodeID
    let others = complete.filter { $0 != best.place }
    let lost = grouping.roster.voters.filter { voter in
      voter.id != own && !others.contains { members[$0].identity?.nodeID == voter.id }
    }
    let names = lost.map(\.shownName).joined(separator: " and ")
    let later = others.isEmpty ? "" : " Start \(shown(others)) when that is done."
    let (first, repairSteps) = repair([best.place] + others, thenStart: [best.place])
    return RecoveryPlan(
      summary: "\(first) \(members[best.place].path) alone, which \(best.lossClause);"
        + " then fill \(names) from it.\(later)\(best.watchClause)",
      steps: repairSteps + lost.flatMap { FillCommands(planner: self).steps(for: $0) }
    )
  }

  private func planToRestore(from best: RecoverySource) -> RecoveryPlan {
    RecoveryPlan(
      summary: "Restore a new cluster from \(members[best.place].path),"
        + " which \(best.lossClause).\(best.watchClause)",
      steps: RestoreCommands(planner: self, source: best).steps
    )
  }
}

extension RecoverySource {
  /// The entries that a recovery would lose; nil if none.
  var loss: Loss? {
    guard lostEntryCount > 0 else { return nil }
    return .entries(keptIndex + 1...keptIndex + lostEntryCount, writtenInSeconds: lostSeconds)
  }

  /// What the directory lacks, as text after "which".
  var lossClause: String { loss.map { "lacks \($0.text)" } ?? "has every entry" }

  /// What to do with clients after entries were lost; empty if none were.
  var watchClause: String {
    lostEntryCount == 0
      ? ""
      : " Restart the API servers and all other clients that watch: they may have seen revisions "
        + "that are lost."
  }
}

extension MemberRecord {
  /// The name, or the id if the member has no name.
  var shownName: String { name.isEmpty ? idText : name }
}
