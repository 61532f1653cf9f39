/// Problems of a write-ahead log: segment names, checksums and metadata (W1 to W3).
extension Problem {
  private static let refuses = "etcd refuses to start: "

  // W1: names.

  /// The log directory has no segment.
  package static let noSegments = Problem(
    "wal.no-segments",
    "W1",
    "no segments in the WAL directory",
    .error,
    .wal,
    consequence: "etcd treats the directory as that of a new member and starts without the WAL",
    references: ["etcd#14252", "etcd#4220"],
    evidence: .stage(0, loses: .log),
    traits: [.decidesStart, .spoilsLog],
    redacts: .detailsOfKey
  )
  /// A sequence number is missing in the segment names.
  package static let sequenceGap = Problem(
    "wal.segment-missing",
    "W1",
    "gap in the sequence of segments",
    .error,
    .wal,
    consequence: refuses + "\"wal: crc mismatch\", even if it starts from a snapshot after the "
      + "gap, or \"wal: file not found\" up to 3.4.7",
    references: ["etcd#14252", "etcd#12841"],
    evidence: .stage(0, loses: .log),
    traits: [.decidesStart, .spoilsLog],
    redacts: .detailsOfKey
  )
  /// Two segment names have the same sequence number.
  package static let sequenceTwice = Problem(
    "wal.segment-twice",
    "W1",
    "two segments have the same sequence number",
    .error,
    .wal,
    consequence: refuses + "\"wal: file not found\"",
    references: ["etcd#14252"],
    evidence: .stage(0, loses: .log),
    traits: [.decidesStart, .spoilsLog],
    redacts: .detailsOfKey
  )
  /// The index in a name is not the one after the last entry before the segment.
  package static let nameIndex = Problem(
    "wal.segment-name",
    "W1",
    "index in a segment's name disagrees with the WAL",
    .notice,
    .wal,
    consequence: "only the name is wrong, but etcd uses the names to choose the segment where it "
      + "starts to read",
    evidence: .stage(0),
    traits: .decidesStart,
    redacts: .detailsOfKey
  )
  /// Every segment name has an index above that of the snapshot that a server starts from.
  package static let noSegmentForSnapshot = Problem(
    "wal.no-segment-for-snapshot",
    "W1",
    "no segment name has an index low enough for the snapshot that etcd starts from",
    .error,
    .wal,
    consequence: refuses + "\"wal: file not found\"",
    references: ["etcd#14252"],
    evidence: .stage(0, loses: .log),
    traits: [.decidesStart, .spoilsLog],
    redacts: .detailsOfKey
  )
  /// By the segment names, a server starts to read after the entries that follow its snapshot.
  package static let entriesOutsideSegment = Problem(
    "wal.entries-outside-segment",
    "W1",
    "entries are not in the segment that etcd starts from",
    .error,
    .wal,
    consequence: refuses + "\"wal: slice bounds out of range\"",
    references: ["etcd#10219"],
    evidence: .stage(0, loses: .log),
    traits: [.decidesStart, .spoilsLog],
    redacts: .detailsOfKey
  )
  /// A file that servers ignore with a warning.
  package static let foreignFile = Problem(
    "wal.foreign-file",
    "W1",
    "file is not a segment",
    .notice,
    .wal,
    consequence: "etcd ignores it: \"ignored file in WAL directory\"",
    evidence: .stage(0),
    redacts: .detailsOfKey
  )
  /// A copy that etcd's own repair made of a segment before it cut it.
  package static let brokenFile = Problem(
    "wal.broken-copy",
    "W1",
    "copy of a segment, made before a repair cut it",
    .notice,
    .wal,
    consequence:
      "etcd ignores it; keep it as long as its segment, since it shows why that has no reserve",
    evidence: .stage(0),
    redacts: .detailsOfKey
  )
  /// Such a copy has committed entries that the WAL lacks.
  package static let entriesCutOff = Problem(
    "wal.entries-cut-off",
    "W1",
    "a repair has cut committed entries off the WAL",
    .warning,
    .wal,
    consequence:
      "etcd took damage for a torn write, and their writes may be lost; `assay wal dump` "
      + "of this file shows them, and `assay diff` with a later backup the keys",
    evidence: .stage(0),
    traits: .leavesDataIntact,
    redacts: .key
  )
  /// A temporary directory from the creation of the log.
  package static let leftoverDirectory = Problem(
    "wal.leftover-directory",
    "W1",
    "directory left over from the creation of a WAL",
    .notice,
    .wal,
    consequence: "etcd ignores a wal.broken directory and removes a wal.tmp one",
    evidence: .stage(0),
    redacts: .detailsOfKey
  )

  // W2: checksums.

  /// A record's checksum is wrong.
  package static let crcMismatch = Problem(
    "wal.crc-mismatch",
    "W2",
    "checksum mismatch in a record",
    .error,
    .wal,
    consequence: refuses + "\"walpb: crc mismatch\", and no version repairs it",
    references: ["etcd#11220", "etcd#11488", "etcd#6191"],
    evidence: .stage(0, loses: .log, reliesOn: .log),
    traits: [.stopsReading, .spoilsLog],
    redacts: .detailsOfKey
  )
  /// The last record's checksum is wrong, and no sector of it reads as zero.
  package static let crcMismatchAtEnd = Problem(
    "wal.crc-mismatch-at-end",
    "W2",
    "checksum mismatch in the last record",
    .error,
    .wal,
    consequence: refuses
      + "\"walpb: crc mismatch\"; it is the last record, but none of its sectors is all zeros, so "
      + "etcd does not treat it as a torn write",
    references: ["etcd#11220"],
    evidence: .stage(0, loses: .log, reliesOn: .log),
    traits: [.stopsReading, .spoilsLog],
    redacts: .detailsOfKey
  )
  /// A crc record disagrees with the chain before it.
  package static let chainBreak = Problem(
    "wal.crc-chain-broken",
    "W2",
    "checksum chain broken between records",
    .error,
    .wal,
    consequence: refuses
      + "\"wal: crc mismatch\"; records are missing, or a segment belongs to another WAL",
    references: ["etcd#12487"],
    evidence: .stage(0, loses: .log, reliesOn: .log),
    traits: [.stopsReading, .spoilsLog],
    redacts: .detailsOfKey
  )
  /// A segment does not start with a crc record.
  package static let noHeadCRC = Problem(
    "wal.crc-record-missing",
    "W2",
    "segment does not start with a crc record",
    .warning,
    .wal,
    consequence: "after its next snapshot etcd starts to read at this segment, and then refuses "
      + "to start: \"walpb: crc mismatch\"",
    evidence: .stage(0, reliesOn: .log),
    traits: [.harmlessAsWarning, .spoilsLog],
    redacts: .detailsOfKey
  )

  // W3: metadata.

  /// Metadata records differ.
  package static let metadataConflict = Problem(
    "wal.metadata-conflict",
    "W3",
    "metadata differs within the WAL",
    .error,
    .wal,
    consequence: refuses + "\"wal: conflicting metadata found\"",
    references: ["etcd#7540"],
    evidence: .stage(0, reliesOn: .log),
    traits: .spoilsLog,
    redacts: .detailsOfKey
  )
  /// No metadata record at all.
  package static let metadataMissing = Problem(
    "wal.metadata-missing",
    "W3",
    "no metadata record",
    .error,
    .wal,
    consequence: "etcd panics: \"cannot use none as id\"",
    evidence: .stage(0, reliesOn: .log),
    traits: .spoilsLog,
    redacts: .detailsOfKey
  )
  /// A segment without a metadata record.
  package static let metadataMissingInSegment = Problem(
    "wal.segment-without-metadata",
    "W3",
    "segment without a metadata record",
    .warning,
    .wal,
    consequence:
      "every etcd writes one at the head; without it, the segment alone does not show its member",
    evidence: .stage(0, reliesOn: .log),
    traits: .harmlessAsWarning,
    redacts: .detailsOfKey
  )
  /// The metadata is not a valid protobuf message.
  package static let metadataUndecodable = Problem(
    "wal.metadata-malformed",
    "W3",
    "metadata does not decode",
    .error,
    .wal,
    consequence: "etcd panics when it reads its own id",
    evidence: .stage(0, reliesOn: .log),
    traits: .spoilsLog,
    redacts: .detailsOfKey
  )
}
