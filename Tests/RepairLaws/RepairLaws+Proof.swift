internal import ByteCoding
internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirReading
internal import DataDirRepair
internal import Environment
internal import Findings
internal import Histories
internal import ProofReading
package import PropertyTesting
internal import RepairProof
internal import SchemaFormat

/// The proof alone, on claims that no planner would make.
extension RepairLaws {
  /// Returns the law that takes a key, lease, user or role out of a whole result.
  package static func tamperedResult(_ traffic: Traffic = .plain, cases: Int = 10) -> Law {
    traffic.law("the proof names whatever is taken out of a result", cases: cases) { choices in
      let cluster = try LivedCluster(choices, traffic, memberCount: 1)
      let disk = InMemoryFileSystem(cluster.files)
      let (whole, sources) = try claim(on: "m1", beside: [], disk)
      try choices.hold(
        try Proof(of: whole, in: sources).grade == .whole,
        "a sound member is not whole"
      )
      for bucket in [EtcdBucket.key, .lease, .authUsers, .authRoles] {
        var (claim, key) = (whole, UInt64?.none)
        let names = (whole.result.buckets[bucket] ?? [:]).keys.sorted {
          $0.lexicographicallyPrecedes($1)
        }
        if bucket == .key, let row = whole.start.rows.last, !row.isTombstone {
          key = row.content.key
          claim.result.rows.removeLast()
        } else if !names.isEmpty {
          claim.result.buckets[bucket]?[choices.element(of: names)] = nil
        } else {
          continue
        }
        let found = try Proof(of: claim, in: sources).objections(to: .result)
        try choices.hold(
          found.contains { objection in
            key.map(objection.doubtedKeys.contains) ?? (objection.subject == .bucket(bucket))
          },
          "what is missing in \(bucket.rawValue) is not named"
        )
      }
    }
  }

  /// Returns the law that a former leader's overwritten entries are not taken for the committed ones.
  package static func overwrittenRun(_ traffic: Traffic = .plain, cases: Int = 4) -> Law {
    traffic.law("the proof tells entries by their terms, too", cases: cases) { choices in
      let cluster = try LivedCluster(choices, traffic, memberCount: 3, past: .firstIsDeposed)
      let (claim, sources) = try claim(
        on: "m1",
        beside: ["m2", "m3"],
        InMemoryFileSystem(cluster.files)
      )
      guard let own = sources[0].log?.entries.last,
        sources[1].log?.entries.contains(where: { $0.index == own.index && $0.term > own.term })
          == true
      else { try choices.discard() }
      let proof = try Proof(of: claim, in: sources)
      try choices.hold(proof.outcome(of: .run) == .fails, "entry \(own.index) counts as committed")
    }
  }

  /// Returns the law for a member that was rolled back, beside one that lags and one that has all.
  package static func forgottenCommit(_ traffic: Traffic = .plain, cases: Int = 4) -> Law {
    traffic.law(
      "the proof lets no member back without a commit that only one other has",
      cases: cases
    ) { choices in
      let cluster = try LivedCluster(choices, traffic, memberCount: 3, past: .thirdLags)
      var files = DamagedFiles(cluster, choices)
      files.rollBack()
      let all = try ["m1", "m2", "m3"].map { try Traces(cluster, files, of: $0) }
      let commit = all[1].committedIndex
      guard all[0].lastIndex < commit, all[2].lastIndex < commit else { try choices.discard() }
      var (claim, sources) = try claim(
        on: "m1",
        beside: ["m2", "m3"],
        InMemoryFileSystem(files.files)
      )
      claim.result.isAlone = false
      try choices.hold(
        try Proof(of: claim, in: sources).grade != .whole,
        "m1 and m3 can elect a leader without entry \(commit)"
      )
    }
  }

  /// Returns the law that a database of another history does not pass under a WAL.
  package static func foreignBase(_ traffic: Traffic = .plain, cases: Int = 6) -> Law {
    traffic.law("the proof links no WAL to the database of a twin", cases: cases) { choices in
      let cluster = try LivedCluster(choices, traffic, memberCount: 1, hasTwin: true)
      var files = DamagedFiles(cluster, choices)
      files.apply(.removeDatabase)
      var (claim, sources) = try claim(
        on: "twin.db",
        beside: ["m1"],
        InMemoryFileSystem(files.files)
      )
      (sources[0].isOwn, sources[1].isOwn) = (false, true)
      guard let log = sources[1].log, log.runs.holds(claim.start.index), !claim.start.rows.isEmpty
      else { try choices.discard() }
      (claim.base, claim.log, claim.result.lastIndex) = (.database(sources[0]), log, log.lastIndex)
      let proof = try Proof(of: claim, in: sources.reversed())
      try choices.hold(proof.outcome(of: .link) != .holds, "the twin is linked")
    }
  }

  /// Returns the law for `member replace` of a member that has gone on beside a forced start.
  package static func replacedMember(_ traffic: Traffic = .plain, cases: Int = 6) -> Law {
    traffic.law("no member is discarded in silence that alone has a key", cases: cases) { choices in
      let cluster = try LivedCluster(
        choices,
        traffic,
        memberCount: 1,
        past: .forced,
        endsWithBackup: true
      )
      let disk = InMemoryFileSystem(cluster.files)
      let readers = try ["stale", "last.db"].compactMap { path in
        let report = try Verifier(disk, runner: SerialRunner()).verify(path)
        return try SourceReader(report, on: disk, progress: SilentProgress())
      }
      let others = ReplacementProof.Others(
        readers[1],
        appliedIndex: readers[1].consistentIndex ?? 0,
        term: .max,
        mayBeForced: true
      )
      let losses = try ReplacementProof(of: readers[0], by: others).losses
      let ownKeys = (cluster.ledgers["stale"]?.state ?? [:]).filter { item, value in
        item.bucket == .key
          && !cluster.ledger.writes.contains { $0.state[item]?.bytes == value.bytes }
      }
      choices.tally("a key that only it has", if: !ownKeys.isEmpty)
      choices.tally("nothing is said to be lost", if: losses.isEmpty)
      try choices.hold(
        ownKeys.isEmpty || !losses.isEmpty,
        "\(ownKeys.count) keys are lost in silence"
      )
    }
  }

  /// Claims that a path, as it is, is a whole member that goes on alone.
  private static func claim(on path: String, beside others: [String], _ disk: InMemoryFileSystem)
    throws -> (Claim, [SourceFacts])
  {
    let all = try ([path] + others).compactMap { path in
      let report = try Verifier(disk, runner: SerialRunner()).verify(path)
      return try SourceReader(report, on: disk, progress: SilentProgress())
    }
    var sources = try all.map(SourceFacts.init)
    sources[0].isOwn = true
    guard let index = sources[0].database?.index else {
      throw Falsified("\(path) has no database")
    }
    var claim = Claim(
      RepairResult(consistentIndex: index, lastIndex: sources[0].log?.lastIndex ?? index)
    )
    claim.begin(with: all[0], sources[0])
    claim.takeStartAsResult()
    claim.log = sources[0].log
    return (claim, sources)
  }
}
