/// Problems of snapshot files and backups (family S), and W7 for a snapshot record without its
/// file.
extension Problem {
  /// S1: a `.snap` file does not load.
  package static let snapshotUnreadable = Problem(
    "snap.unreadable",
    "S1",
    "snapshot file does not load",
    .warning,
    .snap,
    consequence: "etcd renames the file .broken and falls back to an older snapshot",
    references: ["etcd#20732", "etcd#7149", "etcd#2661"],
    evidence: .stage(10, loses: [.snapshots, .members]),
    traits: [.decidesStart, .harmlessAsWarning, .spoilsLog],
    redacts: .detailsOfKey
  )
  /// S2: the v2 store of a `.snap` file does not decode.
  package static let storeUnreadable = Problem(
    "snap.store-malformed",
    "S2",
    "v2 store in a snapshot file does not decode",
    .warning,
    .snap,
    consequence: "etcd up to 3.6 panics when it loads this file",
    evidence: .stage(10, loses: [.snapshots, .members]),
    traits: [.decidesStart, .spoilsLog],
    redacts: .details
  )
  /// S2: a member in the v2 store does not decode.
  package static let storeMember = Problem(
    "snap.members-malformed",
    "S2",
    "membership in a snapshot file does not decode",
    .warning,
    .snap,
    consequence: "etcd up to 3.6 panics when it loads this file",
    evidence: .stage(10, loses: [.snapshots, .members]),
    traits: [.decidesStart, .spoilsLog],
    redacts: .details
  )
  /// S3: the members in a snapshot file differ from its ConfState, or from the log's.
  package static let snapshotMembers = Problem(
    "snap.members-differ",
    "S3",
    "snapshot's ConfState and members differ",
    .warning,
    .snap,
    consequence: "raft counts the votes of other members than those in the cluster's member list",
    references: ["etcd#19557", "etcd#20793"],
    evidence: .stage(10, loses: .members, reliesOn: [.snapshots, .log]),
    redacts: .detailsOfKey
  )
  /// S4: a snapshot file's name and content differ.
  package static let snapshotName = Problem(
    "snap.wrong-name",
    "S4",
    "name of a snapshot file does not match its term and index",
    .warning,
    .snap,
    consequence:
      "etcd loads and purges snapshots in the order of their names, so it may start from an old "
      + "one",
    evidence: .stage(10, reliesOn: [.snapshots, .log]),
    redacts: .detailsOfKey
  )
  /// S4: the log has no record of a snapshot file.
  package static let snapshotUnlogged = Problem(
    "snap.not-in-log",
    "S4",
    "snapshot file has no record in the WAL",
    .warning,
    .snap,
    consequence: "etcd since 3.4.8 ignores the file and starts from an older snapshot",
    evidence: .stage(10, reliesOn: [.snapshots, .log]),
    traits: .harmlessAsWarning,
    redacts: .detailsOfKey
  )
  /// S4: the member has taken a snapshot after the last entry of its log.
  package static let snapshotAhead = Problem(
    "snap.ahead-of-log",
    "S4",
    "snapshot file is ahead of the WAL",
    .error,
    .snap,
    consequence:
      "the member had applied later entries, which the WAL has lost; unless the database has their "
      + "writes, etcd serves an older state",
    evidence: .stage(10, reliesOn: [.snapshots, .log]),
    traits: [.logEndsEarly, .spoilsLog],
    redacts: .detailsOfKey
  )
  /// S4: the log does not reach back to the snapshot that etcd would start from.
  package static let logUncovered = Problem(
    "snap.gap-before-log",
    "S4",
    "WAL begins after the snapshot that etcd would start from",
    .error,
    .snap,
    consequence: "etcd refuses to start: \"wal: file not found\" or "
      + "\"wal: slice bounds out of range\"",
    references: ["etcd#14252", "etcd#10219"],
    evidence: .stage(10, reliesOn: [.snapshots, .log]),
    traits: [.decidesStart, .spoilsLog],
    redacts: .detailsOfKey
  )

  /// S4: a restored member has no snapshot file, so etcd treats its WAL as the full history.
  package static let restoreUncovered = Problem(
    "snap.restore-snapshot-missing",
    "S4",
    "WAL is from a restore, and etcd can load no snapshot file",
    .error,
    .snap,
    consequence: "etcd sends a member that joins only the WAL, so that member lacks all keys, "
      + "users and leases of the backup",
    evidence: .stage(10, reliesOn: [.snapshots, .log]),
    traits: [.spoilsLog],
    redacts: .detailsOfKey
  )
  /// S5: the database is older than the snapshot.
  package static let databaseBehindSnapshot = Problem(
    "snap.ahead-of-database",
    "S5",
    "database is older than the snapshot, and no .snap.db file replaces it",
    .error,
    .snap,
    consequence:
      "etcd refuses to start: failed to recover v3 backend from snapshot (snapshot file doesn't exist)",
    references: ["etcd#14569", "etcd#11949", "etcd#13937", "etcd#14730"],
    evidence: .stage(70, reliesOn: [.database, .pages, .index]),
    traits: [.decidesStart, .spoilsDatabase],
    redacts: .detailsOfKey
  )
  /// S5: the database claims the index of a snapshot from the leader, and lacks its writes.
  package static let receivedDatabaseUnused = Problem(
    "snap.received-unused",
    "S5",
    "database lacks the writes of the snapshot that it received",
    .error,
    .snap,
    consequence:
      "etcd ignores the received file, and serves without these writes; the members differ",
    evidence: .stage(70, reliesOn: [.database, .pages, .index]),
    traits: .spoilsDatabase,
    redacts: .detailsOfKey
  )
  /// S5: damage to a received database hides whether the member's database has its writes.
  package static let receivedDatabaseUnreadable = Problem(
    "snap.received-unreadable",
    "S5",
    "database cannot be compared with the snapshot that it received",
    .warning,
    .snap,
    consequence: "etcd ignores the .snap.db file, and may serve without its writes; verify "
      + "together with the other members",
    redacts: .detailsOfKey
  )
  /// S6: a backup has no sha256 trailer.
  package static let backupUnsealed = Problem(
    "backup.no-digest",
    "S6",
    "backup has no sha256 trailer",
    .notice,
    .snap,
    consequence: "etcdctl snapshot restore refuses it without --skip-hash-check",
    references: ["etcd#18340", "etcd#10119"],
    evidence: .stage(10),
    redacts: .detailsOfKey
  )
  /// S6: the sha256 trailer of a backup does not match.
  package static let backupDigest = Problem(
    "backup.digest-mismatch",
    "S6",
    "backup's sha256 trailer does not match",
    .error,
    .snap,
    consequence: "etcdctl snapshot restore refuses it: bytes changed after it was taken",
    references: ["etcd#18340", "k3s-io/k3s#8824"],
    evidence: .stage(80, reliesOn: .content),
    redacts: .detailsOfKey
  )
  /// S6: a backup has an impossible size.
  package static let backupSize = Problem(
    "backup.wrong-size",
    "S6",
    "no complete backup has this size",
    .error,
    .snap,
    consequence: "bytes were lost at its end; etcdctl snapshot restore refuses it",
    references: ["etcd#10119", "etcd#16809"],
    evidence: .stage(10, loses: .database, reliesOn: .database),
    redacts: .detailsOfKey
  )
  /// S7: a file is left from an interrupted or failed operation.
  package static let leftover = Problem(
    "snap.leftover-file",
    "S7",
    "file left over in the snapshot directory",
    .notice,
    .snap,
    consequence: "it only takes up disk space",
    references: ["etcd#18055", "etcd#20657"],
    evidence: .stage(10),
    redacts: .detailsOfKey
  )
  /// S7: a database that etcd does not use is ahead of the WAL and of the database that it uses.
  package static let laterDatabase = Problem(
    "snap.later-database",
    "S7",
    "a file that etcd does not use has later writes than the member",
    .error,
    .snap,
    consequence: "do not start etcd: it deletes the file, and goes on without writes that the "
      + "member has acknowledged",
    evidence: .stage(10),
    redacts: .detailsOfKey
  )
  /// W7: the newest snapshot record of the log has no file.
  package static let snapshotFileMissing = Problem(
    "wal.snapshot-file-missing",
    "W7",
    "newest snapshot record of the WAL has no snapshot file",
    .warning,
    .wal,
    consequence: "etcd up to 3.6 starts from an older snapshot and replays more of the WAL",
    references: ["etcd#20732"],
    evidence: .stage(0, reliesOn: .log),
    traits: [.decidesStart, .harmlessAsWarning, .spoilsLog],
    redacts: .detailsOfKey
  )
}
