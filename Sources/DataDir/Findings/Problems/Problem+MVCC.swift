/// Problems of the rows in bucket `key` (family M).
extension Problem {
  /// M1: a key of bucket `key` is not a revision.
  package static let revisionKeyFormat = Problem(
    "mvcc.revision-malformed",
    "M1",
    "key of bucket \"key\" is not a revision",
    .error,
    .mvcc,
    consequence: "etcd panics or misreads the row when it restores its index",
    references: ["etcd#13456"],
    evidence: .stage(35, loses: .rows),
    traits: .spoilsDatabase,
    redacts: .details
  )
  /// M2: a value of bucket `key` is not a KeyValue.
  package static let rowDecode = Problem(
    "mvcc.row-malformed",
    "M2",
    "row does not decode as mvccpb.KeyValue",
    .error,
    .mvcc,
    consequence: "etcd panics at start: the index cannot be restored",
    references: ["etcd#13456"],
    evidence: .stage(35, loses: .rows),
    traits: .spoilsDatabase,
    redacts: .details
  )
  /// M3: create revision, mod revision and version do not follow from the rows before.
  package static let rowChain = Problem(
    "mvcc.broken-chain",
    "M3",
    "row does not follow from the previous rows of its key",
    .error,
    .mvcc,
    consequence: "a row is missing or damaged: etcd serves a wrong history for this key",
    references: ["etcd#13766", "etcd#22376"],
    evidence: .stage(60, loses: .history, reliesOn: .content),
    traits: .spoilsDatabase,
    redacts: .details
  )
  /// M4: `mod_revision` is not the row's revision.
  package static let modRevision = Problem(
    "mvcc.mod-revision",
    "M4",
    "mod_revision is not the revision of the row",
    .error,
    .mvcc,
    consequence: "etcd serves the key with a wrong mod_revision; compares and watches are wrong",
    evidence: .stage(35, loses: .rows),
    traits: .spoilsDatabase,
    redacts: .details
  )
  /// M5: the change numbers of a transaction have a gap or a duplicate.
  package static let changeNumbers = Problem(
    "mvcc.sub-revisions",
    "M5",
    "changes of a transaction are not numbered 0, 1, 2, …",
    .error,
    .mvcc,
    consequence: "a change is missing or duplicated: watches and reads at this revision are wrong",
    references: ["etcd#13766"],
    evidence: .stage(60, loses: .history, reliesOn: .content),
    traits: .spoilsDatabase,
    redacts: .key
  )
  /// M5: transactions after the compaction have no row.
  package static let missingRevisions = Problem(
    "mvcc.revisions-missing",
    "M5",
    "revisions have no row",
    .error,
    .mvcc,
    consequence: "changes are lost: etcd serves a history with holes, and members may differ",
    references: ["etcd#13766", "bbolt#1033"],
    evidence: .stage(50, loses: .history, reliesOn: [.database, .pages, .rows]),
    traits: .spoilsDatabase,
    redacts: .key
  )
  /// M6: a row that compaction should have removed is still there.
  package static let compactionRest = Problem(
    "mvcc.compaction-leftover",
    "M6",
    "row at or below the compact revision that compaction should have removed",
    .warning,
    .mvcc,
    consequence: "etcd keeps the row in its index; hashes may differ between members",
    references: ["etcd#8311", "etcd#14325"],
    evidence: .stage(60, loses: .history, reliesOn: .content),
    redacts: .details
  )
  /// M2: a value contains zeros that suggest a lost disk block.
  package static let valueZeroed = Problem(
    "mvcc.zeros-in-value",
    "M2",
    "a value has zeros, as if a page was lost",
    .warning,
    .mvcc,
    consequence: "unless a client has written them, the disk has lost a block, and etcd serves the "
      + "zeros; compare the key with a backup or another member",
    references: [],
    evidence: .stage(60, reliesOn: .content),
    redacts: .key
  )
  /// M7: a compaction mark does not decode.
  package static let compactionMark = Problem(
    "mvcc.compaction-mark-malformed",
    "M7",
    "compaction mark of bucket meta is malformed",
    .error,
    .mvcc,
    consequence: "etcd panics or forgets its compact revision at start",
    evidence: .stage(60),
    traits: .spoilsDatabase,
    redacts: .details
  )
  /// M7: one compaction mark is above all rows, and no compaction can have put it there.
  package static let compactionBeyondRows = Problem(
    "mvcc.compaction-beyond-rows",
    "M7",
    "compact revision is one that the database never had",
    .error,
    .mvcc,
    consequence: "the revision can jump there at a start, and then differs from the other members",
    evidence: .stage(55, loses: .history, reliesOn: [.database, .pages]),
    traits: .spoilsDatabase,
    redacts: .key
  )
  /// M7: the last finished compaction is above the last scheduled one.
  package static let compactionOrder = Problem(
    "mvcc.compaction-order",
    "M7",
    "finished compaction is above the scheduled one",
    .warning,
    .mvcc,
    consequence: "the two marks contradict each other: one of them was lost or damaged",
    evidence: .stage(60),
    traits: .harmlessAsWarning,
    redacts: .details
  )
  /// M7: a compaction was scheduled but not finished.
  package static let compactionPending = Problem(
    "mvcc.compaction-pending",
    "M7",
    "a scheduled compaction is not finished",
    .notice,
    .mvcc,
    consequence: "etcd continues it at the next start",
    evidence: .stage(60),
    redacts: .details
  )
  /// M8: the index cannot be rebuilt from the rows.
  package static let indexRebuild = Problem(
    "mvcc.index-rebuild",
    "M8",
    "index cannot be rebuilt from the rows",
    .error,
    .mvcc,
    consequence: "etcd panics at start: \"'put' with an unexpected smaller revision\"",
    references: ["etcd#13456", "etcd#14211"],
    evidence: .stage(70, reliesOn: .content),
    traits: .spoilsDatabase,
    redacts: .details
  )
  /// M9: the hash depends on the release that computes it.
  package static let hashRules = Problem(
    "mvcc.hash-by-release",
    "M9",
    "HashKV depends on the release that computes it",
    .notice,
    .mvcc,
    consequence: "members of different patch releases report different hashes for equal data",
    references: ["etcd#18274", "etcd#22376"],
    evidence: .stage(60),
    redacts: .details
  )
  /// M10: the database's revision contradicts the log.
  package static let revisionBelowLog = Problem(
    "mvcc.revision-too-low",
    "M10",
    "revision is lower than the WAL proves",
    .error,
    .mvcc,
    consequence: "applied changes are gone: the revision goes backwards for clients",
    references: ["etcd#17780"],
    evidence: .stage(70, loses: .history, reliesOn: [.content, .log]),
    traits: .spoilsDatabase,
    redacts: .details
  )
  /// M10: the last puts of the log have no row.
  package static let lastWritesMissing = Problem(
    "mvcc.last-writes-missing",
    "M10",
    "the WAL's last writes are not in the database",
    .error,
    .mvcc,
    consequence: "changes that count as applied are missing, or entries will be applied again: "
      + "revisions and data differ from the other members'",
    references: ["etcd#17780", "etcd#14370", "etcd#13766"],
    evidence: .stage(80, loses: .history, reliesOn: [.content, .log]),
    traits: .spoilsDatabase,
    redacts: .details
  )
  /// M10: Kubernetes has seen revisions that the database has not reached.
  package static let revisionBelowCompactions = Problem(
    "mvcc.revision-behind-cluster",
    "M10",
    "Kubernetes compacts at revisions that this member has not reached",
    .warning,
    .mvcc,
    consequence: "the member has probably missed writes, and serves other data than the others",
    evidence: .stage(70, reliesOn: [.content, .log]),
    redacts: .details
  )
  /// M10: the database has more revisions than the log has changes.
  package static let revisionAboveLog = Problem(
    "mvcc.revision-too-high",
    "M10",
    "revision is higher than the entries of the WAL can explain",
    .error,
    .mvcc,
    consequence:
      "entries were applied twice, the WAL lost some, or the database belongs to another WAL",
    references: ["etcd#13766"],
    evidence: .stage(70, loses: .history, reliesOn: [.content, .log]),
    traits: .rowsBeyondLog,
    redacts: .details
  )
}
