internal import DataDirRepair
internal import Findings
package import PropertyTesting
internal import RepairProof
internal import Replay
internal import SchemaFormat

/// Laws of `assay repair`, on the files of real members and a ledger of acknowledged writes.
///
/// In all of them, a second repair has nothing to do, and a member that is alone gets a result after
/// one damage, as long as any row or entry can be read.
package enum RepairLaws {
  /// Returns the law for a member that is alone, with any sources.
  ///
  /// A server in the place of our own member gets no log that names other hosts.
  package static func alone(
    _ traffic: Traffic = .plain,
    cases: Int = 30,
    server: LedgerServer? = nil
  ) -> Law {
    traffic.law("a repair names every acknowledged write that it loses", cases: cases) { choices in
      var trial = try lone(
        choices,
        traffic,
        mayBeForced: server == nil,
        hasTwin: choices.chance(1, in: 5)
      )
      trial.server = server ?? .lone
      try trial.check(mustHaveAll: trial.oracle.firstLoggedCount != nil)
    }
  }

  /// Returns the law for lost pages without a backup, where rows must often be joined one by one.
  package static func pages(_ traffic: Traffic = .plain, cases: Int = 15) -> Law {
    traffic.law("a repair of lost pages names every write that it loses", cases: cases) { choices in
      let cluster = try LivedCluster(choices, traffic, memberCount: 1, isOld: true)
      var files = DamagedFiles(cluster, choices)
      choices.steps(2...4) { _ in
        files.apply(choices.weighted([(4, .zeroPage), (1, .losePages), (1, .misdirectPage)]))
      }
      let trial = try RepairTrial(cluster, files, sources: [], choices)
      try trial.check(mustHaveAll: trial.oracle.firstLoggedCount != nil)
    }
  }

  /// Returns the law for damage to leases, users or roles, which no row shows.
  package static func buckets(_ traffic: Traffic = .plain, cases: Int = 6) -> Law {
    traffic.law("a repair names the leases, users and roles that it loses", cases: cases) {
      choices in
      let cluster = try LivedCluster(choices, traffic, memberCount: 1, isOld: true)
      var files = DamagedFiles(cluster, choices)
      files.spoil(choices.element(of: [.lease, .authUsers, .authRoles]))
      let trial = try RepairTrial(cluster, files, sources: [], choices)
      try trial.check(mustHaveAll: trial.oracle.firstLoggedCount != nil)
    }
  }

  /// Returns the law for one flipped bit in a header, a revision, a key, a user or a mark.
  package static func bits(_ traffic: Traffic = .plain, cases: Int = 12) -> Law {
    traffic.law("a repair of a flipped bit names all that it has harmed", cases: cases) { choices in
      let hasPeers = choices.chance(1, in: 5)
      let cluster = try LivedCluster(
        choices,
        traffic,
        memberCount: hasPeers ? 3 : 1,
        isOld: choices.bool()
      )
      var files = DamagedFiles(cluster, choices)
      let kind = files.flipBit(in: ["key", "key", "meta", "root", "", ""])
      let sources = hasPeers ? cluster.peers : cluster.sources.filter { _ in choices.bool() }
      var trial = try RepairTrial(cluster, files, sources: sources, choices)
      if hasPeers { trial.server = .rejoined(cluster.files) }
      // A flipped bit that raises the consistent index or a revision looks like a truncated WAL.
      let isMark =
        kind == "meta consistent_index" || trial.traces.lastRevision > cluster.ledger.revision
      // In these, the damage can be well-formed and older than the log. Other members mend only rows.
      let mayBeUnseen =
        ["lease value", "authUsers value", "authRoles value", "alarm key", "auth switch"].contains(
          kind
        )
        || kind == "key value" && !hasPeers
      guard let outcome = try trial.repair() else {
        // In that case, a member of a larger cluster must be replaced instead.
        // No copy of a row outvotes another, so it takes the entry to tell which is right.
        let isDisputed =
          ["key value", "key key"].contains(kind) && !sources.isEmpty
          && !trial.oracle.beginsWithFirstWrite
        return try choices.hold(hasPeers && isMark || isDisputed, "refused")
      }
      if trial.oracle.beginsWithFirstWrite && !isMark || hasPeers && !mayBeUnseen {
        // A learner cannot stay beside a result that is not proven.
        let wrong = trial.oracle.wrongItems(in: outcome).filter { item in
          item.bucket != .members || !outcome.losses.contains { $0.names(item) }
        }
        try choices.hold(wrong.isEmpty, "\(wrong.map(\.text)) differ, although the files have all")
      } else if !mayBeUnseen {
        try trial.oracle.check(outcome)
      }
    }
  }

  /// Returns the law for a flipped bit in a user, where the rows are right and the WAL is whole.
  package static func users(_ traffic: Traffic = .plain, cases: Int = 10) -> Law {
    traffic.law("a repair takes a damaged user from a whole WAL", cases: cases) { choices in
      let cluster = try LivedCluster(choices, traffic, memberCount: 1)
      let ranges = DatabaseBytes(cluster.files["m1/member/snap/db"] ?? []).ranges
      guard ranges["authUsers value"] != nil else { try choices.discard() }
      var files = DamagedFiles(cluster, choices)
      _ = files.flipBit(in: ["authUsers value"])
      let trial = try RepairTrial(cluster, files, sources: [], choices)
      guard trial.oracle.beginsWithFirstWrite else { try choices.discard() }
      guard let outcome = try trial.requireRepair() else { return }
      let wrong = trial.oracle.wrongItems(in: outcome).map(\.text)
      try choices.hold(wrong.isEmpty, "\(wrong) differ, although the files have all")
    }
  }

  /// Returns the law for a log that loses its end without a torn record.
  package static func ends(_ traffic: Traffic = .plain, cases: Int = 10) -> Law {
    traffic.law("a repair of a log that ends early names every write that it loses", cases: cases) {
      choices in
      let cluster = try LivedCluster(choices, traffic, memberCount: 1, isOld: choices.bool())
      var files = DamagedFiles(cluster, choices)
      if choices.chance(1, in: 3) { files.apply(.losePages) }
      choices.steps(1...3) { _ in files.apply(choices.element(of: [.rollBackLog, .dropRecords])) }
      try RepairTrial(cluster, files, sources: [], choices).check(mustHaveAll: false)
    }
  }

  /// Returns the law for files that are each sound, and do not belong together.
  package static func mixedFiles(_ traffic: Traffic = .plain, cases: Int = 8) -> Law {
    traffic.law(
      "a repair of files from different times names every write that it loses",
      cases: cases
    ) {
      choices in
      let isRolledBack = choices.chance(1, in: 4)
      let cluster = try LivedCluster(
        choices,
        traffic,
        memberCount: 1,
        past: choices.element(of: [.restored, .forked, .nothing]),
        isKubernetes: choices.chance(3, in: 4),
        endsWithBackup: isRolledBack
      )
      var files = DamagedFiles(cluster, choices)
      let backups = cluster.sources.filter { $0.path.hasSuffix(".db") && $0.relation != .fork }
      if isRolledBack {
        files.rollBack()
      } else if backups.isEmpty || choices.chance(1, in: 3) {
        files.apply(.removeDatabase)
      } else {
        files.replaceDatabase(by: choices.element(of: backups).path)
      }
      let sources = cluster.sources.filter { $0.path == "last.db" || choices.bool() }
      let trial = try RepairTrial(cluster, files, sources: sources, choices)
      try trial.check(mustHaveAll: trial.oracle.firstLoggedCount != nil)
    }
  }

  /// Returns the law for a member whose WAL does not show all that its database began with.
  package static func hiddenPast(_ traffic: Traffic = .plain, cases: Int = 10) -> Law {
    traffic.law(
      "a repair after a restore or a forced start names every write that it loses",
      cases: cases
    ) { choices in
      let cluster = try LivedCluster(
        choices,
        traffic,
        memberCount: 1,
        past: choices.element(of: [.restoredAmongRivals, .forcedAfterKill]),
        isKubernetes: choices.bool()
      )
      var files = DamagedFiles(cluster, choices)
      let isCopied = cluster.isRestored && choices.chance(1, in: 4)
      if isCopied {
        files.replaceDatabase(by: choices.element(of: ["early.db", "origin.db", "abandoned.db"]))
      }
      choices.steps(isCopied ? 0...0 : 0...2) { _ in
        files.apply(
          choices.element(of: choices.bool() ? FileDamage.ofDatabase : FileDamage.allCases)
        )
      }
      let sources = cluster.sources.filter { _ in choices.bool() }
      let trial = try RepairTrial(cluster, files, sources: sources, choices)
      let outcome = try trial.check(mustHaveAll: files.damages.isEmpty)
      if outcome?.losses.isEmpty == false { try checkConsistent(trial, atLeast: 0) }
    }
  }

  /// Returns the law for a repair that goes back to a revision.
  package static func moments(_ traffic: Traffic = .plain, cases: Int = 12) -> Law {
    traffic.law("a repair to a revision has its keys, and names all later changes", cases: cases) {
      choices in
      var trial = try lone(choices, traffic, damageCount: 0...1, of: FileDamage.ofDatabase)
      trial.server.buckets = [.key]
      let count = choices.int(in: 0...trial.ledger.count)
      let revision = trial.ledger.writes[count].revision
      choices.note("back to revision \(revision)")
      guard let outcome = try trial.repair({ $0.moment = .revision(revision) }) else {
        choices.tally("out of reach")
        return try choices.hold(
          count < trial.oracle.firstLoggedCount ?? .max,
          "the log leads there"
        )
      }
      choices.tally("a state that is proven", if: outcome.grade == .earlier)
      // The operator is told if nothing ties the source of the keys to this history.
      let isForeign = trial.sources.contains { $0.relation != .own }
      guard outcome.grade != .unproven || !isForeign else {
        return choices.tally("an unproven source")
      }
      let disputed = outcome.losses.filter { $0.subject == .keptRows(.disputed) }
      let wrong = trial.oracle.wrongItems(in: outcome, after: count).filter { item in
        !disputed.contains { $0.names(item) }
      }.map(\.text)
      try choices.hold(wrong.isEmpty, "\(wrong) are not as at revision \(revision)")
      try trial.oracle.check(outcome)
    }
  }

  /// Returns the law that compares a repair with one that has one more source.
  package static func furtherSource(_ traffic: Traffic = .plain, cases: Int = 10) -> Law {
    traffic.law("a further source makes no result worse without a warning", cases: cases) {
      choices in
      var trial = try lone(choices, traffic, hasTwin: choices.bool(), damageCount: 0...2)
      guard !trial.cluster.sources.isEmpty else { try choices.discard() }
      let further = choices.element(of: trial.cluster.sources)
      choices.tally("the further source is \(further.relation)")
      trial.sources.removeAll { $0.path == further.path }
      let before = try trial.check(mustHaveAll: trial.oracle.firstLoggedCount != nil)
      trial.sources.insert(further, at: choices.int(in: 0...trial.sources.count))
      let after = try trial.check(mustHaveAll: trial.oracle.firstLoggedCount != nil)
      guard let before else { return }
      // `check` has made sure that a refusal leaves the operator a choice.
      guard let after else {
        return try choices.hold(
          trial.oracle.mayLeaveChoice || trial.files.damages.count > 1,
          "refused only with \(further.path)"
        )
      }
      let wrong = Set(trial.oracle.wrongItems(in: before))
      let worse = trial.oracle.wrongItems(in: after).filter { !wrong.contains($0) }
      choices.tally("the result is worse", if: !worse.isEmpty)
      try choices.hold(
        worse.isEmpty || after.grade != .whole,
        "\(worse.map(\.text)) were right without \(further.path)"
      )
    }
  }

  /// Returns the law for `--consistent`.
  package static func consistent(_ traffic: Traffic = .plain, cases: Int = 15) -> Law {
    traffic.law("a consistent repair gives a state that existed", cases: cases) { choices in
      let trial = try lone(choices, traffic, hasTwin: choices.chance(1, in: 5))
      // Nothing may show that the last whole entry was committed.
      let whole = trial.ledger.count(upTo: max(trial.traces.wholeIndex, 1) - 1)
      let isPlain = trial.oracle.beginsWithFirstWrite && trial.files.hasPlainDamage
      try checkConsistent(trial, atLeast: isPlain ? whole : 0)
    }
  }

  /// Requires `--consistent` to give a state of the ledger, with at least a number of writes.
  private static func checkConsistent(_ trial: RepairTrial, atLeast proven: Int) throws {
    let choices = trial.choices
    guard let outcome = try trial.repair({ $0.isConsistent = true }) else {
      return try choices.hold(
        proven == 0,
        "refused, although the log has the first \(proven) writes"
      )
    }
    guard outcome.grade != .unproven else {
      choices.tally("a likely state")
      choices.tally(
        "a likely state that never existed",
        if: trial.oracle.count(ofStateOf: outcome) == nil
      )
      return try trial.oracle.check(outcome)
    }
    guard let count = trial.oracle.count(ofStateOf: outcome) else {
      throw Falsified("the state never existed")
    }
    let (found, wanted) = (trial.ledger.writes[count], trial.ledger.writes[proven])
    try choices.hold(
      found.revision >= wanted.revision,
      "the state is that of revision \(found.revision), and the log leads to \(wanted.revision)"
    )
    try trial.oracle.check(outcome)
  }

  /// Draws a member that is alone, its damage, and the sources that are named.
  static func lone(
    _ choices: Choices,
    _ traffic: Traffic,
    mayBeForced: Bool = true,
    hasTwin: Bool = false,
    damageCount: ClosedRange<Int> = 1...3,
    of damages: [FileDamage] = FileDamage.allCases
  ) throws -> RepairTrial {
    let past: LivedCluster.Past = choices.weighted([
      (5, .nothing), (1, .restored), (2, .forked), (mayBeForced ? 1 : 0, .forced),
    ])
    let isOld = choices.chance(1, in: 3)
    let cluster = try LivedCluster(
      choices,
      traffic,
      memberCount: 1,
      past: past,
      isOld: isOld,
      hasTwin: hasTwin
    )
    var files = DamagedFiles(cluster, choices)
    choices.steps(damageCount) { _ in files.apply(choices.element(of: damages)) }
    return try RepairTrial(
      cluster,
      files,
      sources: cluster.sources.filter { _ in choices.bool() },
      choices
    )
  }
}

extension LivedCluster {
  /// The second and the third member.
  var peers: [Source] {
    ["m2", "m3"].map { Source(path: $0, relation: .own, count: ledger.count) }
  }
}
