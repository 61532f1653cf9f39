internal import ByteCoding
internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirComparison
internal import DataDirReading
internal import Deployments
internal import Findings
internal import SchemaFormat

/// Plans whose commands replace, fill or restore members.
extension ClusterRecovery {
  /// Starts the usable members before `later`, which might form a quorum with a lagging member.
  func planToKeep(_ usable: [Int], before later: [MemberRecord] = []) -> RecoveryPlan {
    let lost = comparison.roster.filter { place(of: $0).map { !isUsable($0) } ?? false }
    let started = (usable + learners).sorted()
    let (first, steps) = repair(repairs.keys.sorted().filter(isUsable), thenStart: started)
    // A member with only a torn tail is not replaced; its own report has the repair step.
    guard !lost.compactMap(place).allSatisfy(isOnlyTorn) else {
      let end = lesserEnd.map { "they have \($0)" } ?? "no committed entry is missing"
      let summary = "\(first) \(names(started)): \(end)."
      return RecoveryPlan(summary: summary + orderClause(later + lost) + absentClause, steps: steps)
    }
    let together = started.allSatisfy(isComplete) ? "" : "together "
    let running = comparison.roster.filter { place(of: $0).map(usable.contains) ?? false }
    let control = control(of: running)
    // etcd adds no member while another one is down, so the later ones are removed first.
    let removals = lost.dropFirst().map { newMember($0, from: usable).removing(control) }
    let replacements = lost.indices.flatMap { number in
      var new = newMember(lost[number], from: usable)
      new.cluster.removeAll(where: lost[(number + 1)...].contains)
      return new.replacing(control)
    }
    return RecoveryPlan(
      summary: "\(first) \(names(started)), which \(together)have "
        + (lesserEnd ?? "every committed entry") + ", then replace \(names(lost)).",
      steps: steps + removals + replacements
    )
  }

  func planToFill(from best: RecoverySource, _ complete: [Int]) -> RecoveryPlan {
    if let product = sites[best.place].product, let alone = sites[best.place].goOnAlone {
      return RecoveryPlan(
        summary:
          "\(product.title) fills no member without a quorum. Let \(names([best.place])) go on "
          + "alone, which \(best.lossClause): \(alone.text). Then let each other server join it: "
          + "assay member replace DIR.\(best.watchClause)"
      )
    }
    let others = complete.filter { $0 != best.place }
    let kept = [best.place] + others
    // A directory without a WAL has no member ID. If exactly one voter has no directory, the repair
    // assumes that this directory is that voter's.
    let owner = members[best.place].seat == nil && absent.count == 1 ? absent : []
    let lost = voters.filter { !(place(of: $0).map(kept.contains) ?? owner.contains($0)) }
    let later = others.isEmpty ? "" : " Start \(names(others)) when that is done."
    let (first, steps) = repair(kept, thenStart: [best.place])
    var filling = lost.flatMap { newMember($0, from: kept, lacking: best.losses).filling }
    // No member may be set aside before the one that fills it runs.
    if !filling.isEmpty, let root = sites[best.place].root {
      let wait = RecoveryStep(["assay", "member", "wait", root, "--running"], .waitUntilRunning)
      filling.insert(wait.on(root), at: 0)
    } else if steps.isEmpty, !filling.isEmpty {
      filling[0].hints.append(.firstStart(members[best.place].path))
    }
    let fill = lost.isEmpty ? "" : "; then fill \(names(lost)) from it"
    return RecoveryPlan(
      summary: "\(first) \(names([best.place])) alone, which \(best.lossClause)\(fill)."
        + later + best.watchClause,
      steps: steps + filling
    )
  }

  func planToRestore(from best: RecoverySource) -> RecoveryPlan {
    let database = sites[best.place].parts.layout.database?.path ?? members[best.place].path
    // Restore the best member last: that moves its database, from which the others are restored.
    let inOrder = voters.ordered {
      assumedPlace(of: $0) != best.place && assumedPlace(of: $1) == best.place
    }
    let longest = members.indices.filter {
      members[$0].standing == .voter && sites[$0].report.isLogSound
    }
    .ordered { !sites[$0].isDatabaseAhead && sites[$1].isDatabaseAhead }
    .max { members[$0].lastIndex < members[$1].lastIndex }
    if let longest, members[longest].lastIndex > best.keptIndex, !best.hasIndexes,
      sites[longest].parts.wal?.isRestored == true
    {
      return RecoveryPlan(summary: adviceToGoOnAlone(longest, keeping: "the writes of its WAL"))
    }
    if comparison.usesV2, let goingOnAlone {
      return RecoveryPlan(
        summary: "A restore would lose the keys of the v2 API, which no database has. So "
          + "\(goingOnAlone) That writes nothing yet. Then add the other members anew, with "
          + "`assay member replace`."
      )
    }
    let isSpread = sites.contains { $0.report.origin != nil }
    let copy = isSpread ? ", after you have copied that from this host to its own" : ""
    let elsewhere = voters.filter { assumedPlace(of: $0) == nil }
    let old = elsewhere.isEmpty ? [] : damaged.filter { members[$0].seat == nil }
    return RecoveryPlan(
      summary: "Restore a new cluster from \(names([best.place])),"
        + " which \(best.lossClause).\(best.watchClause)"
        + (elsewhere.isEmpty
          ? "" : " Start \(names(elsewhere)) on the new --data-dir of its step\(copy).")
        + (old.isEmpty
          ? "" : " Never start etcd on \(names(old)) again: it could serve old data by itself."),
      steps: inOrder.map { voter in
        let v2Keys = comparison.usesV2 ? [DataLoss(.lost, .v2Keys)] : []
        var new = newMember(voter, from: [], lacking: best.losses + v2Keys)
        new.cluster = voters
        new.old = assumedPlace(of: voter).map { sites[$0].parts.layout }
        return new.restoring(
          database,
          token: "restored-at-\(best.keptIndex)",
          above: members.compactMap(\.revision).max() ?? 0
        )
      }
    )
  }

  /// Returns the directory of a voter.
  ///
  /// If one member is missing and one directory has no WAL, they are assumed to belong together.
  private func assumedPlace(of voter: MemberRecord) -> Int? {
    let bare = damaged.filter { members[$0].seat == nil && sites[$0].root != nil }
    let isCertain =
      unseatedPaths.count == 1 && comparison.roster.count { place(of: $0) == nil } == 1
    return place(of: voter) ?? (isCertain ? bare.first : nil)
  }

  /// Returns the beginning of a plan's sentence, and the repairs that some members need first.
  private func repair(_ places: [Int], thenStart started: [Int]) -> (String, [RecoveryStep]) {
    let repaired = places.filter { repairs[$0] != nil }
    var steps = repaired.compactMap { repairs[$0] }
    guard !steps.isEmpty else { return ("Start", []) }
    steps[steps.count - 1].hints.append(.thenStart(started.map { members[$0].path }))
    return ("Repair \(names(repaired)), then start", steps)
  }

  /// Describes a member that begins anew, with all that it then no longer has.
  ///
  /// - Parameters:
  ///   - member: The member.
  ///   - donors: The members from whose logs it gets its data.
  ///   - lacking: What these lack.
  /// - Returns: The new member.
  private func newMember(_ member: MemberRecord, from donors: [Int], lacking: [DataLoss] = [])
    -> NewMember
  {
    let own = place(of: member)
    var losses = lacking
    if let own, !members[own].ownKeys.isEmpty {
      losses.append(DataLoss(.changed, .rows(of: members[own].path), keys: members[own].ownKeys))
    }
    if !donors.isEmpty {
      let all = [own].compactMap { $0 } + donors
      losses += all.flatMap { sites[$0].lossOfUnloggedRows }.prefix(1)
    }
    let layout = own.map { sites[$0].parts.layout }
    var new = NewMember(member: member, cluster: comparison.roster, old: layout, losses: losses)
    new.lastEntry = own.flatMap { sites[$0].lastEntry }
    new.needsName = !member.name.isEmpty && own.flatMap { sites[$0].parts.owner } == nil
    return new
  }
}

extension RecoverySource {
  /// What to do with clients after entries were lost; empty if none were.
  fileprivate var watchClause: String {
    lostEntryCount == 0
      ? ""
      : " Restart the API servers and all other clients that watch: they may have seen revisions "
        + "that are lost."
  }
}
