/// Problems of the membership in one directory (C5, C8, W12).
extension Problem {
  /// C5: a row of the membership buckets does not decode.
  package static let memberMalformed = Problem(
    "member.malformed",
    "C5",
    "member is malformed",
    .error,
    .cross,
    consequence: "etcd panics when it recovers the cluster from the database",
    evidence: .stage(60, loses: .members),
    traits: [.decidesStart, .memberRows, .spoilsDatabase],
    redacts: .key
  )
  /// C5: the members in the database are not those in the log and the snapshot.
  package static let membersDiffer = Problem(
    "member.differs-from-log",
    "C5",
    "members in the database differ from those in the WAL",
    .warning,
    .cross,
    consequence: "etcd up to 3.5 uses its v2 store; after an upgrade, 3.6 uses these members",
    references: ["etcd#19557", "etcd#20793", "etcd#20340", "etcd#13629"],
    evidence: .stage(70, reliesOn: [.database, .pages, .log, .members]),
    traits: [.memberRows, .spoilsDatabase, .mendedAsWarning],
    redacts: .key
  )
  /// C5: the database still has a removed member.
  package static let memberZombie = Problem(
    "member.zombie",
    "C5",
    "removed member is still in the database",
    .warning,
    .cross,
    consequence: "etcd up to 3.5 uses its v2 store; an upgrade to 3.6 brings the member back",
    references: ["etcd#20793", "etcd#21694", "etcd#13629"],
    evidence: .stage(60, loses: .members),
    traits: [.memberRows, .spoilsDatabase, .mendedAsWarning],
    redacts: .key
  )
  /// C5: the ConfState in the database differs from the one in the log.
  package static let confStateDiffers = Problem(
    "member.conf-state-differs",
    "C5",
    "ConfState in the database differs from the one in the WAL",
    .warning,
    .cross,
    consequence: "etcd up to 3.6 counts votes by the snapshot's ConfState, 3.7 and later by the "
      + "members in the database",
    references: ["etcd#19557"],
    evidence: .stage(70, reliesOn: [.database, .pages, .log, .members]),
    traits: [.decidesStart, .memberRows, .spoilsDatabase, .mendedAsWarning],
    redacts: .key
  )
  /// C8: the cluster does not have the member to which the log belongs.
  package static let memberForeign = Problem(
    "member.owner-unknown",
    "C8",
    "the owner of the WAL is not a member of the cluster",
    .warning,
    .cross,
    consequence: "the files may be of two members; etcd stops if this member was removed",
    references: ["etcd#7540", "gardener/etcd-druid#1022"],
    evidence: .stage(70, reliesOn: [.database, .pages, .log]),
    redacts: .key
  )
  /// C8: the directory is a copy made by etcd's backup tools.
  package static let copiedMember = Problem(
    "member.backup-copy",
    "C8",
    "copy made by `etcdutl backup` or `etcdctl backup`",
    .warning,
    .cross,
    consequence: "etcd answers no request until it has been started once with --force-new-cluster",
    evidence: .stage(0, loses: .members),
    redacts: .key
  )
  /// C8: the database has none of the members in the log.
  package static let databaseForeign = Problem(
    "cross.foreign-database",
    "C8",
    "the database and the WAL belong to different clusters",
    .error,
    .cross,
    consequence: "etcd refuses to start, or serves the other cluster's data as its own",
    references: ["etcd#7540", "gardener/etcd-druid#1022"],
    evidence: .stage(60, loses: .members, reliesOn: .index),
    traits: .spoilsDatabase,
    redacts: .key
  )
  /// C8: a restore has made the database, but not the log.
  package static let databaseRestored = Problem(
    "cross.restored-database",
    "C8",
    "the database is from a restore, but the WAL is not",
    .error,
    .cross,
    consequence: "etcd refuses to start, or applies the old WAL to the restored keys, which undoes "
      + "the restore; a restore replaces the whole directory",
    evidence: .stage(58, loses: [.members, .index, .history], reliesOn: [.database, .log]),
    traits: .rowsBeyondLog,
    redacts: .key
  )
  /// C8: a restore has made the log, but not the database.
  package static let databaseUnrestored = Problem(
    "cross.unrestored-database",
    "C8",
    "the WAL is from a restore, and the database from before it",
    .error,
    .cross,
    consequence: "etcd skips the entries up to the consistent index, which is one of the old "
      + "cluster: it serves without the writes since the restore",
    evidence: .stage(
      58,
      loses: [.members, .index, .history, .log],
      reliesOn: [.database, .pages]
    ),
    traits: .spoilsDatabase,
    redacts: .key
  )
  /// C8: etcd has made a new database from the log of a restore, which lacks the backup's data.
  package static let restoredDataMissing = Problem(
    "cross.restored-data-missing",
    "C8",
    "the WAL is from a restore, and the database has nothing of the backup",
    .error,
    .cross,
    consequence: "etcd has applied the WAL to an empty database, as after member/snap was deleted: "
      + "it serves without the restored keys; name the backup that was restored, too",
    evidence: .stage(58, loses: [.members, .index, .history], reliesOn: [.database, .log]),
    traits: .rowsBeyondLog,
    redacts: .key
  )
  /// C8: the log does not name its member or its cluster.
  package static let memberUnnamed = Problem(
    "member.zero-id",
    "C8",
    "member id or cluster id in the WAL is zero",
    .error,
    .cross,
    consequence: "etcd starts with an id that no other member knows",
    evidence: .stage(70, reliesOn: [.database, .pages, .log]),
    traits: .spoilsLog,
    redacts: .key
  )
  /// W12: neither the log nor a snapshot names a voter.
  package static let noVoter = Problem(
    "wal.no-voter",
    "W12",
    "the WAL does not name any voter",
    .error,
    .wal,
    consequence: "etcd runs, but elects no leader and answers no request",
    evidence: .stage(0, loses: .log, reliesOn: .log),
    traits: [.spoilsLog, .harmlessAsWarning],
    redacts: .detailsOfKey
  )
  /// C10: the voters that have ever run are no quorum.
  package static let votersNeverStarted = Problem(
    "member.voters-never-started",
    "C10",
    "there is no quorum without voters that never started",
    .warning,
    .cross,
    consequence: "etcd elects no leader and answers no request until they are started",
    traits: .leavesDataIntact,
    redacts: .key
  )
}
