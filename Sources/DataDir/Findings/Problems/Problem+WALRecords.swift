internal import ByteCoding

/// Problems at the end of a write-ahead log and inside its records (W8 to W11).
extension Problem {
  private static let refuses = "etcd refuses to start: "

  // W8: torn tails and corruption.

  /// The last segment has no zeros after its last write.
  package static let truncated = Problem(
    "wal.truncated",
    "W8",
    "the WAL is truncated",
    .error,
    .wal,
    consequence: "any number of acknowledged writes may be missing; a power cut does not shorten "
      + "the file, but a copy that broke off does",
    references: ["etcd#15699"],
    evidence: .stage(0, loses: .log),
    traits: [.logEndsEarly, .spoilsLog],
    redacts: .detailsOfKey
  )
  /// A segment was truncated, etcd has gone on, and the database fits the WAL.
  package static let truncatedEarlier = Problem(
    "wal.truncated-earlier",
    "W8",
    "the WAL was truncated, and etcd has gone on",
    .warning,
    .wal,
    consequence: "nothing is wrong now, but the last writes before the cut may be lost, and their "
      + "revisions given out again; restart the clients that keep a cache",
    evidence: .stage(0),
    redacts: .detailsOfKey
  )
  /// The same, but the database was ahead of the cut.
  package static let ranOnTruncatedLog = Problem(
    "wal.ran-on-truncated",
    "W8",
    "the WAL was truncated, and etcd has run on it since",
    .error,
    .wal,
    consequence: "etcd has skipped the new entries whose indexes the database had applied, and has "
      + "not answered them; a member that joins may get these entries, and then has other keys",
    references: ["etcd#15699"],
    evidence: .stage(0, loses: .log),
    traits: [.logEndsEarly, .spoilsLog],
    redacts: .detailsOfKey
  )
  /// A request that may be valid, and is nested more deeply than the decoder follows.
  package static let entryUnread = Problem(
    "wal.request-unread",
    "W9",
    "a request is nested too deeply to be checked",
    .warning,
    .wal,
    consequence: "etcd applies it; Assay does not compare the rows with this WAL, and a repair "
      + "takes the entry for a hole",
    evidence: .stage(0),
    traits: .leavesDataIntact,
    redacts: .detailsOfKey
  )

  /// A write at the very end that never finished.
  package static let tornTail = Problem(
    "wal.torn-tail",
    "W8",
    "torn tail",
    .warning,
    .wal,
    consequence: "etcd cuts it off at its next start; no client was told that it had succeeded",
    references: ["etcd#5230", "etcd#14114", "etcd#14025"],
    evidence: .stage(0, loses: .log),
    traits: [.spoilsLog, .mendedAsWarning],
    redacts: .detailsOfKey
  )
  /// A torn tail after which the log ends before the database's consistent index.
  package static let tailBehindDatabase = Problem(
    "wal.torn-behind-database",
    "W8",
    "torn tail, and the database is ahead of the rest of the WAL",
    .error,
    .wal,
    consequence: "etcd cuts the tail off and drops every write until its WAL has passed the "
      + "database's consistent index",
    references: ["etcd#14370", "etcd#15699"],
    evidence: .stage(0, loses: .log),
    traits: [.decidesStart, .logEndsEarly, .spoilsLog, .mendedAsWarning],
    redacts: .detailsOfKey
  )
  /// The last segment does not begin with the records that every server writes first.
  package static let headDamaged = Problem(
    "wal.head-damaged",
    "W8",
    "head of the last segment is damaged or missing",
    .error,
    .wal,
    consequence: refuses + "\"failed to read WAL, cannot be repaired\"",
    references: ["etcd#4220"],
    evidence: .stage(0, loses: .log),
    traits: [.stopsReading, .spoilsLog],
    redacts: .detailsOfKey
  )
  /// Damage at the end that held committed entries, as the commit index proves.
  package static let committedTail = Problem(
    "wal.committed-tail-damaged",
    "W8",
    "damaged tail held committed entries",
    .error,
    .wal,
    consequence: "etcd cuts the tail off and then panics: \"tocommit(…) is out of range\"; this "
      + "member has lost acknowledged entries",
    references: ["etcd#15699"],
    evidence: .stage(0, loses: .log),
    traits: [.stopsReading, .spoilsLog],
    redacts: .detailsOfKey
  )
  /// Damage with valid records after it.
  package static let corruption = Problem(
    "wal.corruption",
    "W8",
    "corruption, not a torn tail",
    .error,
    .wal,
    consequence: refuses + "\"failed to read WAL, cannot be repaired\"",
    references: ["etcd#11220", "etcd#6191"],
    evidence: .stage(0, loses: .log),
    traits: [.stopsReading, .spoilsLog],
    redacts: .detailsOfKey
  )
  /// Damage at the end of the log that servers do not repair.
  package static let unrepairableTail = Problem(
    "wal.tail-damaged",
    "W8",
    "damaged tail that is not a torn write",
    .error,
    .wal,
    consequence: refuses + "\"failed to read WAL, cannot be repaired\"",
    references: ["etcd#11488"],
    evidence: .stage(0, loses: .log),
    traits: [.stopsReading, .spoilsLog],
    redacts: .detailsOfKey
  )
  /// Valid records after the zeros that end the log.
  package static let recordsAfterEnd = Problem(
    "wal.records-after-end",
    "W8",
    "valid records after the end of the WAL",
    .error,
    .wal,
    consequence: "etcd treats the zeros as the end and erases the records after them at its next "
      + "start; acknowledged entries may be among them",
    references: ["etcd#6515"],
    evidence: .stage(0, loses: .log),
    traits: [.stopsReading, .spoilsLog],
    redacts: .detailsOfKey
  )

  // W9: payloads.

  /// An entry that is not a valid protobuf message.
  package static let entryUndecodable = Problem(
    "wal.entry-malformed",
    "W9",
    "entry does not decode",
    .error,
    .wal,
    consequence: "etcd panics while it reads the WAL",
    evidence: .stage(0, loses: .log),
    traits: [.panicsWhenRead, .spoilsLog],
    redacts: .detailsOfKey
  )
  /// The request in an entry is not a valid protobuf message.
  package static let payloadUndecodable = Problem(
    "wal.request-malformed",
    "W9",
    "entry payload does not decode",
    .error,
    .wal,
    consequence: "etcd panics when it applies the entry",
    references: ["etcd#13456"],
    evidence: .stage(0, loses: .log),
    traits: [.panicsWhenApplied, .spoilsLog],
    redacts: .detailsOfKey
  )
  /// The type of a record has no checksum, and a hard state also decodes as an entry.
  package static let stateAsEntry = Problem(
    "wal.state-as-entry",
    "W9",
    "a hard state is marked as an entry",
    .error,
    .wal,
    consequence: "etcd puts it in the place of an entry, and panics when it applies that",
    evidence: .stage(0, loses: .log),
    traits: [.panicsWhenApplied, .spoilsLog],
    redacts: .detailsOfKey
  )
  /// The member in a membership change is not valid JSON.
  package static let contextUndecodable = Problem(
    "wal.member-change-malformed",
    "W9",
    "member in a membership change does not decode",
    .error,
    .wal,
    consequence: "etcd panics when it applies the change",
    evidence: .stage(0, loses: .log),
    traits: [.panicsWhenApplied, .spoilsLog],
    redacts: .detailsOfKey
  )
  /// A state or snapshot record that is not a valid protobuf message.
  package static let recordUndecodable = Problem(
    "wal.record-malformed",
    "W9",
    "record payload does not decode",
    .error,
    .wal,
    consequence: "etcd panics while it reads the WAL",
    evidence: .stage(0, loses: .log),
    traits: [.panicsWhenRead, .spoilsLog],
    redacts: .detailsOfKey
  )

  // W10: bytes that no checksum covers.

  /// Padding that is not zero.
  package static let nonzeroPadding = Problem(
    "wal.nonzero-padding",
    "W10",
    "padding is not zero",
    .warning,
    .wal,
    consequence: "etcd does not notice it, but bits in this file were flipped or overwritten",
    evidence: .stage(0),
    traits: .harmlessAsWarning,
    redacts: .detailsOfKey
  )
  /// Frame flags that no server writes.
  package static let frameFlags = Problem(
    "wal.frame-flags",
    "W10",
    "frame flags that no etcd writes",
    .warning,
    .wal,
    consequence: "etcd may not notice it, but bits in this file were flipped",
    evidence: .stage(0),
    traits: .harmlessAsWarning,
    redacts: .detailsOfKey
  )
  /// Bytes after the end of the log that are not records.
  package static let bytesAfterEnd = Problem(
    "wal.bytes-after-end",
    "W10",
    "bytes after the end of the WAL",
    .warning,
    .wal,
    consequence:
      "etcd treats the zeros before them as the end and erases these bytes at its next start",
    evidence: .stage(0),
    traits: .harmlessAsWarning,
    redacts: .detailsOfKey
  )

  // W11: requests that make an upgrade fail.

  /// v2 requests that 3.6 no longer applies.
  package static let v2Requests = Problem(
    "wal.v2-requests",
    "W11",
    "v2 requests after the newest snapshot",
    .notice,
    .wal,
    consequence:
      "3.6 panics at start when it replays them; take a snapshot on 3.5 before the upgrade",
    references: ["etcd#20870", "etcd#20809", "etcd#21849"],
    evidence: .stage(0),
    redacts: .detailsOfKey
  )
}
