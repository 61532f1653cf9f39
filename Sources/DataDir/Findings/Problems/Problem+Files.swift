/// Problems of the files themselves: type, owner, locks and copies (family D).
extension Problem {
  /// D1: the user of the server may not read or write a file.
  package static let ownership = Problem(
    "file.ownership",
    "D1",
    "files that the server's user may not read or write",
    .warning,
    .cross,
    consequence: "etcd stops at start with \"permission denied\", unless it runs as root",
    traits: .hasOwnSteps,
    redacts: .details
  )
  /// D2: a running process has locked the database.
  package static let inUse = Problem(
    "file.in-use",
    "D2",
    "a running process has the database open",
    .notice,
    .cross,
    consequence:
      "the directory may change while it is read; another server would wait for the lock",
    traits: [.hasOwnSteps, .leavesDataIntact],
    redacts: .details
  )
  /// D3: files changed during the check.
  package static let changing = Problem(
    "file.changing",
    "D3",
    "the directory changed while it was read",
    .warning,
    .cross,
    consequence: "the parts were read at different times, and this alone can cause findings",
    traits: [.hasOwnSteps, .leavesDataIntact],
    redacts: .details
  )
  /// D4: a file in which a carriage return was added before every line feed.
  package static let textMode = Problem(
    "file.text-mode",
    "D4",
    "file was transferred in text mode",
    .error,
    .cross,
    consequence: "etcd cannot read the file: every line feed now has a carriage return before it",
    evidence: .stage(0, loses: .content),
    traits: [.hasOwnSteps, .spoilsDatabase],
    redacts: .details
  )
  /// D5: the file in place of the database is that of another program.
  package static let otherProgram = Problem(
    "file.other-program",
    "D5",
    "the database belongs to another program",
    .error,
    .cross,
    consequence: "etcd treats it as an empty database, and panics at start if there is a snapshot",
    evidence: .stage(0, loses: .content),
    traits: .spoilsDatabase,
    redacts: .details
  )
  /// D6: pages of several commits are newer than both meta pages.
  package static let tornCopy = Problem(
    "file.torn-copy",
    "D6",
    "the database has pages that are newer than its meta pages",
    .error,
    .cross,
    consequence: "etcd panics or serves a mixture of old and new rows; a copy that was made while "
      + "etcd ran looks like this, and so does a disk that has lost writes in a power cut",
    evidence: .stage(0, loses: .content),
    traits: .spoilsDatabase,
    redacts: .details
  )
  /// D10: the disk answers a read with an error.
  package static let unreadableSectors = Problem(
    "file.unreadable-sectors",
    "D10",
    "sectors of a file cannot be read",
    .error,
    .cross,
    consequence: "etcd fails when it reads them, at the latest for a backup; the disk is dying",
    traits: .hasOwnSteps,
    redacts: .key
  )
  /// D11: `member` has less data than a directory that was set aside beside it.
  package static let dataSetAside = Problem(
    "file.data-set-aside",
    "D11",
    "a directory that was set aside has more data than this member",
    .warning,
    .cross,
    consequence:
      "etcd has started on an empty directory: as a new cluster, or as a member that has "
      + "not caught up yet; verify both together before clients write to it",
    traits: .leavesDataIntact,
    redacts: .key
  )
  /// D12: a run that changes `member` in place was interrupted.
  package static let exchangeUnfinished = Problem(
    "file.exchange-unfinished",
    "D12",
    "an exchange of `member` is unfinished",
    .warning,
    .cross,
    consequence: "a repair, restore or replacement was interrupted; run the same command again",
    traits: .leavesDataIntact,
    redacts: .key
  )

  /// D7: the file in place of the database is compressed, encrypted or of another kind.
  package static let otherFormat = Problem(
    "file.other-format",
    "D7",
    "the database is another kind of file",
    .error,
    .cross,
    consequence: "etcd panics when it opens the database",
    evidence: .stage(0, loses: .content),
    traits: [.hasOwnSteps, .spoilsDatabase],
    redacts: .details
  )
  /// D7: a segment is another kind of file.
  package static let segmentOfOtherFormat = Problem(
    "file.segment-other-format",
    "D7",
    "a segment of the WAL is another kind of file",
    .error,
    .wal,
    consequence: "etcd refuses to start, or cuts the file off as a torn write; get the original",
    evidence: .stage(0, loses: .log),
    traits: .hasOwnSteps,
    redacts: .details
  )
  /// D8: the disk has no room for the next segment of the log.
  package static let diskFull = Problem(
    "file.disk-full",
    "D8",
    "the disk is full",
    .warning,
    .cross,
    consequence: "etcd may stop with \"no space left on device\", also while it starts; free some "
      + "space or enlarge the volume, but delete nothing in `wal` or `snap`",
    references: ["etcd#3591", "etcd#8935"],
    traits: .leavesDataIntact,
    redacts: .key
  )
  /// D9: the directory of the log is a link whose target is missing.
  package static let brokenLogLink = Problem(
    "file.broken-log-link",
    "D9",
    "the WAL is on a disk that is not there",
    .error,
    .cross,
    consequence: "etcd replaces the link with a new, empty WAL; do not start it, but mount that "
      + "disk, or give verify the WAL's directory with --wal-dir",
    evidence: .stage(0, loses: .log),
    traits: .leavesDataIntact,
    redacts: .key
  )
}
