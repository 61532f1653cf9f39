/// Problems of a write-ahead log: entries, terms, hard states and snapshot records (W4 to W7).
extension Problem {
  private static let refuses = "etcd refuses to start: "

  // W4: entries.

  /// Indexes are missing between two entries.
  package static let entryGap = Problem(
    "wal.entry-gap",
    "W4",
    "gap in the entries",
    .error,
    .wal,
    consequence: refuses + "\"wal: slice bounds out of range\"",
    references: ["etcd#10219", "etcd#8935"],
    evidence: .stage(0, loses: .log, reliesOn: .log),
    traits: [.decidesStart, .spoilsLog],
    redacts: .detailsOfKey
  )
  /// An index of 0, which no entry has.
  package static let entryIndexZero = Problem(
    "wal.entry-index-zero",
    "W4",
    "entry with index 0",
    .error,
    .wal,
    consequence: "etcd ignores the entry; no server writes one",
    evidence: .stage(0, loses: .log, reliesOn: .log),
    traits: .spoilsLog,
    redacts: .detailsOfKey
  )
  /// A term below that of the entry before.
  package static let termBackwards = Problem(
    "wal.entry-term-falls",
    "W4",
    "term goes backwards from one entry to the next",
    .error,
    .wal,
    consequence: "raft's log matching no longer holds: members may diverge without an error",
    evidence: .stage(0, loses: .log, reliesOn: .log),
    traits: .spoilsLog,
    redacts: .detailsOfKey
  )

  // W5: overwrites.

  /// A committed entry was overwritten.
  package static let committedOverwritten = Problem(
    "wal.committed-overwritten",
    "W5",
    "committed entry overwritten",
    .error,
    .wal,
    consequence: "etcd uses the later entry: acknowledged writes may be lost, and members diverge",
    references: ["etcd#15699"],
    evidence: .stage(0, reliesOn: .log),
    traits: .spoilsLog,
    redacts: .detailsOfKey
  )
  /// An entry was overwritten in the same term, so without a change of leader.
  package static let overwrittenInTerm = Problem(
    "wal.overwritten-in-term",
    "W5",
    "entries overwritten without a new term",
    .error,
    .wal,
    consequence: "the WAL has two versions of one term, which raft rules out: members may diverge",
    evidence: .stage(0, reliesOn: .log),
    traits: .spoilsLog,
    redacts: .detailsOfKey
  )
  /// The same, by the membership changes that `--force-new-cluster` appends.
  package static let overwrittenByForce = Problem(
    "wal.overwritten-by-force",
    "W5",
    "entries overwritten by a membership change in the same term",
    .notice,
    .wal,
    consequence: "--force-new-cluster does this; the old entries may be acknowledged writes, and "
      + "`assay wal dump` still shows them; never connect this member to the old cluster",
    evidence: .stage(0, reliesOn: .log),
    redacts: .detailsOfKey
  )

  // W6: hard state.

  /// The term decreased.
  package static let stateTermFell = Problem(
    "wal.state-term-falls",
    "W6",
    "hard state's term goes backwards",
    .error,
    .wal,
    consequence: "the member forgets an election it took part in and may vote twice",
    references: ["etcd#13509"],
    evidence: .stage(0, reliesOn: .log),
    traits: .spoilsLog,
    redacts: .detailsOfKey
  )
  /// The vote changed within a term.
  package static let voteChanged = Problem(
    "wal.vote-changed",
    "W6",
    "vote changes within a term",
    .error,
    .wal,
    consequence: "two leaders in one term are possible",
    evidence: .stage(0, reliesOn: .log),
    traits: .spoilsLog,
    redacts: .detailsOfKey
  )
  /// The commit index decreased.
  package static let commitFell = Problem(
    "wal.commit-falls",
    "W6",
    "commit index goes backwards",
    .error,
    .wal,
    consequence: "acknowledged writes may be overwritten",
    references: ["etcd#13509"],
    evidence: .stage(0, reliesOn: .log),
    traits: .spoilsLog,
    redacts: .detailsOfKey
  )
  /// The commit index is after the last entry.
  package static let commitBeyondEnd = Problem(
    "wal.commit-beyond-end",
    "W6",
    "committed entries are missing at the end of the WAL",
    .error,
    .wal,
    consequence: "etcd panics: \"tocommit(…) is out of range [lastIndex(…)]\" or "
      + "\"state.commit … is out of range\"",
    references: ["etcd#15699", "etcd#13509", "etcd#10817"],
    evidence: .stage(0, reliesOn: .log),
    traits: .spoilsLog,
    redacts: .detailsOfKey
  )

  // W7: snapshot records, checked without the `.snap` files.

  /// A snapshot record's index is below that of one before it.
  package static let snapshotOrder = Problem(
    "wal.snapshot-order",
    "W7",
    "snapshot records go backwards",
    .notice,
    .wal,
    consequence:
      "two snapshots were saved at the same time; up to 3.6 etcd starts from the newer one, since "
      + "3.7 from the one recorded last",
    evidence: .stage(0, reliesOn: .log),
    redacts: .detailsOfKey
  )
  /// A snapshot record without ConfState, although 3.5 or later wrote the log.
  package static let snapshotWithoutConfState = Problem(
    "wal.snapshot-without-members",
    "W7",
    "snapshot record without membership",
    .warning,
    .wal,
    consequence: "etcd starts, but no release since 3.5 writes such a record",
    evidence: .stage(0, reliesOn: .log),
    traits: .harmlessAsWarning,
    redacts: .detailsOfKey
  )
}
