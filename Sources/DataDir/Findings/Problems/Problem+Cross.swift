internal import ByteCoding

/// Problems in the agreement between log, snapshots and database (family C).
extension Problem {
  /// C1: the consistent index is above the last entry of the log.
  package static let indexBeyondLog = Problem(
    "cross.database-ahead-of-log",
    "C1",
    "database is ahead of the WAL",
    .error,
    .cross,
    consequence: "etcd starts and drops every write until its WAL has passed the consistent index",
    references: ["etcd#15699", "etcd#13509", "etcd#14370"],
    evidence: .stage(70, reliesOn: [.database, .pages, .log]),
    traits: [.decidesStart, .logEndsEarly, .harmlessAsWarning, .spoilsLog],
    redacts: .key
  )
  /// C10: a row has other bytes than when a digest was written.
  package static let rowChangedSinceDigest = Problem(
    "digest.row-differs",
    "C10",
    "a value has changed since the digest was written",
    .error,
    .cross,
    consequence: "etcd serves it as it is now; another member or a backup has the right value",
    traits: [.spoilsDatabase, .harmlessAsWarning],
    redacts: .details
  )
  /// C10: a digest of this member has applied entries that its files no longer reach.
  package static let behindDigest = Problem(
    "digest.writes-missing",
    "C10",
    "the member has lost writes that it had when the digest was written",
    .error,
    .cross,
    consequence: "its files have gone back in time, and etcd serves the old state",
    traits: [.logEndsEarly, .spoilsLog],
    redacts: .key
  )
  /// C1: a root page that no meta page leads to has a consistent index beyond the log.
  package static let commitBeyondLog = Problem(
    "cross.free-page-ahead-of-log",
    "C1",
    "a free page is from a commit after the end of the WAL",
    .warning,
    .cross,
    consequence: "entries were applied that neither WAL nor database has; other members send them "
      + "again, but a member that is alone has lost these writes",
    evidence: .stage(70, reliesOn: [.database, .pages, .log]),
    redacts: .key
  )
  /// C1: the term in the database is not that of the entry at the consistent index.
  package static let indexTerm = Problem(
    "cross.index-term",
    "C1",
    "term of the consistent index differs from the WAL's",
    .error,
    .cross,
    consequence: "the database has entries of another history than the WAL",
    references: ["etcd#13766"],
    evidence: .stage(70, reliesOn: [.database, .pages, .log]),
    traits: .spoilsDatabase,
    redacts: .key
  )
  /// C1: the consistent index or its term does not have 8 bytes.
  package static let indexMalformed = Problem(
    "cross.index-malformed",
    "C1",
    "consistent index or term is malformed",
    .error,
    .cross,
    consequence: "etcd panics when it reads the index, or applies the whole WAL again",
    evidence: .stage(70, reliesOn: [.database, .pages, .log]),
    traits: [.decidesStart, .spoilsDatabase],
    redacts: .key
  )
  /// C1: there are rows, but no consistent index.
  package static let indexMissing = Problem(
    "cross.index-missing",
    "C1",
    "consistent index is missing",
    .warning,
    .cross,
    consequence: "etcd applies the whole WAL again, although its rows exist",
    references: ["etcd#13766"],
    evidence: .stage(70, reliesOn: [.database, .pages, .log]),
    traits: .spoilsDatabase,
    redacts: .key
  )
  /// C3: a lease does not decode.
  package static let leaseMalformed = Problem(
    "lease.malformed",
    "C3",
    "lease is malformed",
    .error,
    .cross,
    consequence: "etcd panics at start: \"failed to unmarshal lease proto item\"",
    evidence: .stage(60, loses: .pages),
    traits: [.decidesStart, .spoilsDatabase],
    redacts: .details
  )
  /// C3: the key of a lease does not match its id, or its time to live is not positive.
  package static let leaseRow = Problem(
    "lease.inconsistent",
    "C3",
    "lease differs from its key, or has no time to live",
    .warning,
    .cross,
    consequence: "etcd runs; revoking the lease leaves this row behind",
    evidence: .stage(60, loses: .pages),
    traits: .spoilsDatabase,
    redacts: .details
  )
  /// C3: keys are attached to a lease that does not exist.
  package static let leaseMissing = Problem(
    "lease.missing",
    "C3",
    "keys are attached to a lease that does not exist",
    .warning,
    .cross,
    consequence: "etcd logs an error at start, the keys never expire, and a put with "
      + "--ignore-lease makes it panic",
    references: ["etcd#6093", "etcd#12651", "etcd#14758"],
    evidence: .stage(70, reliesOn: [.database, .pages, .rows]),
    traits: .spoilsDatabase,
    redacts: .details
  )
  /// C4: a row of the auth buckets does not decode.
  package static let authMalformed = Problem(
    "auth.malformed",
    "C4",
    "user, role or auth state is malformed",
    .error,
    .cross,
    consequence: "etcd panics when it loads users and roles, or runs without authentication",
    evidence: .stage(60, loses: .pages),
    traits: [.decidesStart, .spoilsDatabase],
    redacts: .details
  )
  /// C4: users, roles and permissions do not fit together.
  package static let authReference = Problem(
    "auth.inconsistent",
    "C4",
    "users, roles and permissions do not fit together",
    .warning,
    .cross,
    consequence: "etcd runs, but it may refuse or allow the wrong requests",
    references: ["etcd#11651", "etcd#14571"],
    evidence: .stage(70, reliesOn: [.database, .pages]),
    traits: .spoilsDatabase,
    redacts: .details
  )
  /// C6: cluster version, downgrade or alarm does not decode.
  package static let clusterMalformed = Problem(
    "cluster.malformed",
    "C6",
    "cluster version, downgrade or alarm is malformed",
    .error,
    .cross,
    consequence: "etcd panics at start when it recovers the cluster",
    evidence: .stage(60, loses: .pages),
    traits: [.decidesStart, .spoilsDatabase],
    redacts: .details
  )
  /// C6: the cluster version differs from the one in the log.
  package static let clusterVersion = Problem(
    "cluster.version-differs",
    "C6",
    "cluster version differs from the one in the WAL",
    .warning,
    .cross,
    consequence: "etcd may refuse to start, or allow features that the cluster has not agreed on",
    evidence: .stage(70, reliesOn: [.database, .pages, .log]),
    redacts: .details
  )
  /// C6: the database has passed its quota.
  package static let noSpaceAlarm = Problem(
    "alarm.nospace",
    "C6",
    "an alarm is on",
    .warning,
    .cross,
    consequence: "every put and lease grant is refused until the cluster is compacted, "
      + "defragmented and the alarm disarmed, in that order",
    evidence: .stage(70, reliesOn: [.database, .pages, .log]),
    traits: [.isAlarm, .leavesDataIntact],
    redacts: .details
  )
  /// C6: members have found that their hashes differ.
  package static let corruptAlarm = Problem(
    "alarm.corrupt",
    "C6",
    "an alarm is on",
    .warning,
    .cross,
    consequence: "members have different data; every write is refused until the alarm is "
      + "disarmed; first compare all members with `assay verify`, and replace the wrong one",
    evidence: .stage(70, reliesOn: [.database, .pages, .log]),
    traits: .isAlarm,
    redacts: .details
  )
  /// C6: an alarm of a type that no release raises.
  package static let unknownAlarm = Problem(
    "alarm.unknown",
    "C6",
    "an alarm is on",
    .warning,
    .cross,
    consequence: "etcd keeps the alarm, although it does not know its type",
    evidence: .stage(70, reliesOn: [.database, .pages, .log]),
    traits: [.isAlarm, .leavesDataIntact],
    redacts: .details
  )
  /// C6: a downgrade is under way.
  package static let downgradeActive = Problem(
    "cluster.downgrade-enabled",
    "C6",
    "a downgrade is under way",
    .notice,
    .cross,
    consequence: "servers above the target version refuse to join until it is done or cancelled",
    evidence: .stage(70, reliesOn: [.database, .pages, .log]),
    traits: [.decidesStart, .spoilsDatabase],
    redacts: .details
  )
  /// C7: a key of bucket `meta` does not fit the schema.
  package static let schemaFields = Problem(
    "schema.fields",
    "C7",
    "bucket meta does not fit the storage version",
    .warning,
    .cross,
    consequence: "etcd since 3.6 cannot detect the schema, and refuses to migrate it",
    evidence: .stage(70, reliesOn: [.database, .pages]),
    redacts: .details
  )
  /// C7: the database still has the term that a newer release wrote.
  package static let termLeftover = Problem(
    "schema.leftover-term",
    "C7",
    "term in the database is a leftover of a newer release",
    .warning,
    .cross,
    consequence: "etcd 3.4 and 3.5.3 or later run well; 3.5.0 to 3.5.2 never advance the "
      + "consistent index, and apply the WAL again at every start",
    evidence: .stage(70, reliesOn: [.database, .pages]),
    traits: .spoilsDatabase,
    redacts: .details
  )
  /// C7: the storage version does not parse, or is below 3.6.
  package static let storageVersion = Problem(
    "schema.version-malformed",
    "C7",
    "storage version is malformed",
    .error,
    .cross,
    consequence: "etcd since 3.6 refuses to start: it cannot detect the storage schema",
    evidence: .stage(70, reliesOn: [.database, .pages]),
    traits: [.decidesStart, .spoilsDatabase],
    redacts: .details
  )
  /// C9: a server does not start correctly here, but no other finding says so.
  package static let startFails = Problem(
    "cross.start-fails",
    "C9",
    "etcd does not start correctly on this directory",
    .error,
    .cross,
    consequence: "the member stays down",
    evidence: .stage(70, reliesOn: [.database, .pages]),
    traits: .spoilsDatabase,
    redacts: .key
  )
}
