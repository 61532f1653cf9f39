internal import Findings

/// Messages about the write-ahead log.
extension Catalogue {
  static let logMessages: [Explanation] = [
    Explanation(
      "log-checksum",
      .error,
      [
        KnownMessage("walpb: crc mismatch"),
        KnownMessage("wal: crc mismatch", through: "3.5"),
        KnownMessage("read wal error (…) and cannot be repaired", through: "3.4", as: .context),
        KnownMessage("failed to read WAL, cannot be repaired", since: "3.4", as: .context),
        KnownMessage("WAL error (…) cannot be repaired", through: "3.4", as: .context),
      ],
      "A record of the write-ahead log does not match its checksum: bytes changed on disk, or "
        + "records are missing. etcd refuses to start. Its own repair fixes only the end of the "
        + "WAL, and cutting the WAL here would lose entries that may be committed.",
      findings: ["W2", "W1"],
      advice: [.recover],
      threads: ["etcd#11220", "etcd#11488", "etcd#6191", "etcd#12487"]
    ),
    Explanation(
      "log-torn",
      .error,
      [
        KnownMessage("max entry size limit exceeded", since: "3.2"),
        KnownMessage("unexpected EOF", by: .system, as: .context),
        KnownMessage("failed to repair WAL", since: "3.4"),
        KnownMessage("cannot be repaired … unexpected EOF", since: "3.4"),
        KnownMessage("read wal error (unexpected EOF", by: .system),
        KnownMessage("could not repair …, failed to", through: "3.4"),
      ],
      "A record of the WAL has an impossible length. After a power cut this is most often the last "
        + "write, which never finished: etcd repairs that by itself if it can, but older releases "
        + "cannot repair every length. Further inside the WAL it is corruption.",
      findings: ["W8"],
      advice: [.recover],
      threads: ["etcd#14025", "etcd#16526", "etcd#15090"]
    ),
    Explanation(
      "log-repaired",
      .warning,
      [
        KnownMessage("repaired WAL"),
        KnownMessage("repaired WAL … max entry size limit exceeded", since: "3.5"),
      ],
      "The WAL ended in the middle of a write. etcd cut it off and kept the whole old file beside "
        + "it as `*.broken`. After a crash or a power cut that loses nothing acknowledged. But if "
        + "the disk lost synced writes, or a copy was cut short, the WAL now ends before the "
        + "database: etcd looks healthy, and drops the next writes.",
      findings: ["W1", "C1"],
      advice: [.recover],
      threads: ["etcd#5230"]
    ),
    Explanation(
      "log-file-missing",
      .error,
      [
        KnownMessage("wal: file not found"),
        KnownMessage("wal: file not found which matches the snapshot index", since: "3.6"),
        KnownMessage(
          "wal: file sequence numbers … do not increase continuously",
          since: "3.6"
        ),
      ],
      "A file of the WAL that etcd needs is not there: the snapshot it starts from is older than "
        + "the first file, or a file between two others is missing. Something deleted, renamed or "
        + "did not copy it; etcd itself deletes only the oldest files. Or the .snap files are gone, "
        + "so that etcd looks for the first file of the WAL, which it has purged.",
      findings: ["W1", "W7", "S4", "S1"],
      advice: [
        Advice(
          "Look for the missing file where the directory was copied from, and put it back under "
            + "its name. The number before the dash counts up by one from file to file.",
          ["assay wal list DIR"]
        ), .recover,
      ],
      threads: ["etcd#14252", "etcd#12841", "etcd#4220"]
    ),
    Explanation(
      "log-entries-missing",
      .error,
      [KnownMessage("wal: slice bounds out of range", since: "3.2")],
      "Entries are missing between the snapshot that etcd starts from and the WAL, or within the "
        + "WAL. etcd refuses to start, as it cannot apply entries with a gap.",
      findings: ["W4", "S4", "W1", "W6"],
      advice: [.recover],
      threads: ["etcd#10219", "etcd#8935"]
    ),
    Explanation(
      "log-mixed",
      .error,
      [KnownMessage("wal: conflicting metadata found")],
      "Files of the WAL have different member or cluster ids: the directory has files of two "
        + "members, or of one member from before and after it was replaced.",
      findings: ["W3"],
      advice: [
        Advice(
          "See which files belong together, and move those of the other member away.",
          ["assay wal dump DIR --kind metadata"]
        ), .recover,
      ],
      threads: ["etcd#7540"]
    ),
    Explanation(
      "log-snapshot-record",
      .error,
      [
        KnownMessage("wal: snapshot not found"),
        KnownMessage("wal: snapshot mismatch"),
        KnownMessage("Saved (not-initial) snapshot is missing ConfState", since: "3.5"),
        KnownMessage("snapshot is missing index", since: "3.7"),
        KnownMessage("snapshot is missing term", since: "3.7"),
      ],
      "The WAL's record of a snapshot is missing, or it disagrees with the snapshot: the `.snap` "
        + "files and the WAL come from different members or times.",
      findings: ["W7", "S4"],
      advice: [.recover]
    ),
    Explanation(
      "log-record-unknown",
      .error,
      [
        KnownMessage("unexpected block type"),
        KnownMessage("failed to parse WAL file name", since: "3.4"),
        KnownMessage("bad wal name"),
        KnownMessage("failed to parse WAL name", since: "3.4"),
        KnownMessage("parse correct name should never fail", through: "3.4"),
      ],
      "This etcd does not write such a file or record in the WAL directory: it is damaged, or it "
        + "comes from another program or a newer release.",
      findings: ["W2", "W8", "W9", "W1"],
      advice: [.recover]
    ),
    Explanation(
      "log-was-cut",
      .warning,
      [
        KnownMessage("ignored file in WAL directory ….broken", since: "3.4"),
        KnownMessage("ignored file ….broken in wal", through: "3.4"),
      ],
      "etcd has once cut a torn end off its WAL, and kept the old segment as `*.broken`. After a power "
        + "cut that is normal. If the power had not failed, writes may be lost.",
      findings: ["W1", "S4", "C1"],
      advice: [Advice(.compare)]
    ),
    Explanation(
      "log-foreign-file",
      .notice,
      [
        KnownMessage("ignored file in WAL directory", since: "3.4"),
        KnownMessage("ignored file … in wal", through: "3.4"),
      ],
      "A file in the WAL directory is not named like a segment. etcd leaves it alone. `*.tmp` is a "
        + "prepared segment.",
      findings: ["W1"],
      advice: [.nothing]
    ),
    Explanation(
      "log-not-created",
      .error,
      [
        KnownMessage("failed to create WAL", since: "3.4"),
        KnownMessage("create wal error", through: "3.4"),
        KnownMessage("failed to create a temporary WAL directory", since: "3.4"),
        KnownMessage("failed to rename the temporary WAL directory", since: "3.4"),
        KnownMessage("failed to preallocate an initial WAL file", since: "3.4"),
        KnownMessage("failed to preallocate space when creating a new WAL", since: "3.4"),
        KnownMessage("failed to allocate space when creating new wal file", through: "3.4"),
        KnownMessage("failed to rename WAL during cleanup", since: "3.4"),
        KnownMessage("failed to close WAL during", since: "3.4"),
      ],
      "etcd could not create a new log file, for which it reserves 64 MB at once. The reason is at "
        + "the end of the message: no space, no permission, or a file system that lacks what etcd "
        + "needs.",
      check: "df -h DIR",
      advice: [.freeDisk, .takeOwnership, .checkFiles],
      threads: ["etcd#3591", "etcd#5518"]
    ),
    Explanation(
      "log-write-failed",
      .error,
      [
        KnownMessage("failed to save Raft hard state and entries", since: "3.4"),
        KnownMessage("failed to save hard state and entries", since: "3.4"),
        KnownMessage("raft save state and entries error", through: "3.4.0"),
        KnownMessage("failed to raft save state and entries", since: "3.3", through: "3.3"),
        KnownMessage("failed to save state and entries error", since: "3.4", through: "3.4"),
        KnownMessage("failed to sync Raft snapshot", since: "3.3"),
        KnownMessage("failed to release Raft wal", since: "3.3"),
        KnownMessage("failed to close Raft storage", since: "3.4"),
        KnownMessage("raft close storage error", through: "3.4"),
        KnownMessage("failed to release wal", since: "3.3"),
      ],
      "A write to the WAL failed, so etcd stopped: it must not acknowledge what it cannot store. "
        + "The reason is at the end of the message, such as `no space left on device` or an I/O "
        + "error.",
      check: "dmesg | tail -50",
      advice: [
        .freeDisk,
        Advice(
          "After an I/O error replace the disk first. Then look at the directory before etcd "
            + "starts on it again.",
          ["assay verify DIR"]
        ), .replaceMember,
      ]
    ),
    Explanation(
      "disk-slow",
      .warning,
      [
        KnownMessage("slow fdatasync", since: "3.4"),
        KnownMessage("sync duration of …, expected less than", since: "3.0", through: "3.4"),
      ],
      "The disk took more than a second to make a write durable. Every write waits until a "
        + "majority of members has done that, and a leader that waits too long is replaced.",
      check: "curl -s ENDPOINT/metrics | grep etcd_disk_wal_fsync_duration_seconds",
      advice: [.fasterDisk]
    ),
  ]
}
