/// Problems that a replay of the log finds (C2).
extension Problem {
  /// C2: a row differs from the one that the entry in the log makes.
  package static let rowChanged = Problem(
    "replay.row-differs",
    "C2",
    "row differs from the WAL",
    .error,
    .cross,
    consequence: "etcd serves this row; members with an undamaged database serve the WAL's row",
    evidence: .stage(90, reliesOn: .content),
    traits: [.foundByReplay, .spoilsDatabase],
    redacts: .details
  )
  /// C2: an entry of the log makes a row that the database does not have.
  package static let rowLost = Problem(
    "replay.row-missing",
    "C2",
    "row from the WAL is missing",
    .error,
    .cross,
    consequence: "etcd answers as if the write had never happened",
    evidence: .stage(90, reliesOn: [.content, .log]),
    traits: [.foundByReplay, .spoilsDatabase],
    redacts: .details
  )
  /// C2: the database has a row that no entry of the log makes.
  package static let rowUnmade = Problem(
    "replay.row-extra",
    "C2",
    "row is not from the WAL",
    .error,
    .cross,
    consequence: "etcd serves a write that other members do not have",
    evidence: .stage(90, reliesOn: [.content, .log]),
    traits: .foundByReplay,
    redacts: .details
  )
  /// C2: a lease, user, member or similar row differs from the one that the log makes.
  package static let stateChanged = Problem(
    "replay.state-differs",
    "C2",
    "leases, users or members differ from the WAL",
    .error,
    .cross,
    consequence: "this member decides differently from the rest of the cluster",
    evidence: .stage(90, reliesOn: [.content, .log, .members]),
    traits: [.foundByReplay, .spoilsDatabase],
    redacts: .details
  )
  /// C2: an applied entry must have changed a key, user, role or lease, and has not.
  package static let writeLost = Problem(
    "replay.write-lost",
    "C2",
    "an entry counts as applied, but has left no trace in the database",
    .error,
    .cross,
    consequence: "etcd serves the state before the entry: what it deleted is back, and what it "
      + "wrote is missing",
    evidence: .stage(90, reliesOn: [.content, .log, .index]),
    traits: [.foundByReplay, .spoilsDatabase],
    redacts: .details
  )
  /// C2: the database has another history than the log.
  package static let rowsUnlogged = Problem(
    "replay.rows-unlogged",
    "C2",
    "the database has rows that no entry of its WAL has made",
    .error,
    .cross,
    consequence: "the database was copied under another WAL, or etcd has run on a WAL without its "
      + "end; a member that joins may get only the WAL, and then lacks these rows",
    evidence: .stage(62, loses: .history, reliesOn: .members),
    traits: [.rowsBeyondLog, .foundByReplay],
    redacts: .key
  )
  /// C2: the rows of entries after the consistent index are already in the database.
  package static let indexBehindRows = Problem(
    "replay.index-too-low",
    "C2",
    "consistent index is lower than the rows require",
    .error,
    .cross,
    consequence:
      "etcd applies entries again, and its data then differ from those of other members; "
      + "a crash of some releases leaves this (etcd#13766, etcd#14685)",
    references: ["etcd#13766", "etcd#14685"],
    // Valid entries have made the rows, so damage elsewhere in the WAL does not explain them.
    evidence: .stage(65, loses: [.history, .index], reliesOn: [.database, .pages]),
    traits: [.foundByReplay, .spoilsDatabase],
    redacts: .details
  )
  /// C2: the revision is higher than the applied entries can explain.
  package static let surplusRevisions = Problem(
    "replay.surplus-revisions",
    "C2",
    "more revisions than the WAL makes",
    .error,
    .cross,
    consequence: "entries were applied more than once, or the database belongs to another WAL; "
      + "revisions permanently differ from those of other members",
    references: ["etcd#13766", "etcd#14685"],
    evidence: .stage(90, reliesOn: [.content, .log]),
    traits: [.rowsBeyondLog, .foundByReplay],
    redacts: .details
  )
  /// C2: the revision is lower than the applied entries require.
  package static let writesSkipped = Problem(
    "replay.writes-skipped",
    "C2",
    "entries count as applied, but their rows are missing",
    .error,
    .cross,
    consequence: "this member has lost acknowledged writes, and its revisions are behind",
    references: ["etcd#13766", "etcd#14370"],
    evidence: .stage(90, reliesOn: [.content, .log]),
    traits: [.foundByReplay, .spoilsDatabase],
    redacts: .details
  )
  /// C2: the database has the writes of a transaction that is refused for one of its ranges.
  package static let refusedWriteApplied = Problem(
    "replay.refused-write-applied",
    "C2",
    "a known bug of etcd has applied a refused transaction",
    .error,
    .cross,
    consequence: "up to 3.6 only the member that answers the client checks the ranges of a "
      + "transaction (etcd#18667), so its keys and revisions can differ from this member's; "
      + "verify all members together",
    references: ["etcd#18667"],
    evidence: .stage(90, reliesOn: [.content, .log]),
    traits: .foundByReplay,
    redacts: .key
  )
  /// C2: a member of 3.4 has applied a password that a later release had hashed.
  package static let passwordEmpty = Problem(
    "replay.password-empty",
    "C2",
    "a user has an empty password on this member",
    .warning,
    .cross,
    consequence: "an empty password logs in, and the real one does not: 3.4 ignores a password "
      + "that is set through a member of 3.5, as during an upgrade; once no member runs 3.4, set "
      + "it again with `etcdctl user passwd`",
    references: ["etcd#11943"],
    evidence: .stage(90, reliesOn: [.content, .log]),
    traits: [.foundByReplay, .leavesDataIntact],
    redacts: .key
  )
  /// C2: revisions differ from the log, but releases disagree on too many entries to be sure.
  package static let outcomesUnknown = Problem(
    "replay.outcomes-unknown",
    "C2",
    "the revisions could not be traced to the WAL",
    .warning,
    .cross,
    consequence: "either entries were skipped or applied twice, or releases, flags and restarts "
      + "explain it; verify all members together",
    evidence: .stage(90, reliesOn: [.content, .log]),
    traits: .leavesDataIntact,
    redacts: .key
  )
}
