internal import Findings

/// Messages about the database file: bolt's pages and the transactions on them.
extension Catalogue {
  static let databaseMessages: [Explanation] = [
    Explanation(
      "database-invalid",
      .error,
      [
        KnownMessage("invalid database", since: "3.1"),
        KnownMessage("failed to open database … checksum error", since: "3.4"),
        KnownMessage("failed to open database … version mismatch", since: "3.4"),
        KnownMessage("both meta pages are invalid", since: "3.5"),
        KnownMessage("bolt.DB.meta(): invalid meta pages", since: "3.1"),
        KnownMessage("file size too small", since: "3.1"),
        KnownMessage("freepages: failed to open read only tx", since: "3.1"),
      ],
      "Neither of the two meta pages at the start of the database is valid: the file is empty, "
        + "full of zeros, cut short, or not a bolt database. A compressed backup gives the same "
        + "error.",
      findings: ["B1", "B2"],
      advice: [.recover],
      threads: ["etcd#9214", "bbolt#778"]
    ),
    Explanation(
      "database-not-opened",
      .error,
      [
        KnownMessage("failed to open database", since: "3.4", as: .context),
        KnownMessage("cannot open database at", through: "3.4", as: .context),
      ],
      "etcd could not open, lock or map its database. The field `error` of the same line says "
        + "why. An error of the system, such as a file system without locks or memory maps, does "
        + "not mean that the file is damaged.",
      check: "assay verify DIR",
      advice: [
        Advice(
          "If the directory is sound, start etcd with a copy of it on a local disk.",
          ["cp -a DIR NEW", "etcd --name NAME --data-dir NEW"]
        )
      ]
    ),
    Explanation(
      "database-unreachable-pages",
      .error,
      [
        KnownMessage("freepages: failed to get all reachable pages", since: "3.1"),
        KnownMessage("page …: multiple references", since: "3.1"),
        KnownMessage("page …: out of bounds", since: "3.1"),
        KnownMessage("page …: unreachable unfreed", since: "3.1"),
        KnownMessage("page …: reachable freed", since: "3.1"),
      ],
      "The database's tree is damaged: a page is used twice, or a reference points past the end of "
        + "the file. Usually the last commit before a power cut did not reach the disk completely, "
        + "or the end of the volume was lost.",
      findings: ["B7", "B3", "B4", "B10", "B5", "B2"],
      advice: [.recover],
      threads: ["etcd#18642", "etcd#10722", "etcd#13406", "bbolt#778"]
    ),
    Explanation(
      "database-freelist",
      .error,
      [
        KnownMessage("page … already freed", since: "3.1"),
        KnownMessage("cannot free page 0 or 1", since: "3.1"),
        KnownMessage("invalid freelist page", since: "3.1"),
        KnownMessage("detected duplicated free", since: "3.5"),
        KnownMessage("detected overlapped free page ID", since: "3.5"),
        KnownMessage("freed page … was allocated by the same transaction", since: "3.5"),
        KnownMessage("invalid page allocation", since: "3.1"),
        KnownMessage("leading element count … overflows int", since: "3.4"),
        KnownMessage("pgids not sorted", since: "3.3"),
        KnownMessage("mergepgids bad len", since: "3.1"),
        KnownMessage("Detected mismatch, f.freemaps", since: "3.6"),
      ],
      "The list of free pages disagrees with the pages in use, so the next write could overwrite "
        + "live data. bolt stops instead.",
      findings: ["B5"],
      advice: [.recover],
      threads: ["etcd#17084", "bbolt#402"]
    ),
    Explanation(
      "database-page-damaged",
      .error,
      [
        KnownMessage("Page expected to be: …, but self identifies as", since: "3.5"),
        KnownMessage("invalid page type", since: "3.1"),
        KnownMessage("pgid … above high water mark", since: "3.1"),
        KnownMessage("misplaced bucket header", since: "3.1"),
        KnownMessage("unexpected bucket header flag", since: "3.1"),
        KnownMessage("inline bucket non-zero page access", since: "3.1"),
        KnownMessage("zero-length inode key", since: "3.1"),
        KnownMessage("zero-length node key", since: "3.1"),
        KnownMessage("put: zero-length", since: "3.1"),
        KnownMessage("inode overflow", since: "3.1"),
        KnownMessage("invalid childAt(…) on a leaf node", since: "3.1"),
        KnownMessage("assertion failed: …", since: "3.1", as: .context),
      ],
      "A page of the database has the wrong content: zeros, another page, or garbage. Everything "
        + "below this page in the tree is lost in this file.",
      findings: ["B7", "B3", "B5", "B2", "B9"],
      advice: [.recover],
      threads: ["etcd#18096", "etcd#20271"]
    ),
    Explanation(
      "database-past-end",
      .error,
      [
        KnownMessage("unexpected fault address", by: .system),
        KnownMessage("SIGBUS: bus error", by: .system),
        KnownMessage("fatal error: fault", by: .system),
        KnownMessage("SIGSEGV: segmentation violation … bbolt", by: .system),
      ],
      "etcd tried to read a part of the database that it could not get. The file is shorter than "
        + "its pages say, a damaged page points past its end, or the disk could not read a page.",
      findings: ["B2", "B3", "B7"],
      advice: [
        Advice("Look for I/O errors of the disk first.", ["dmesg | tail -50"]), .recover,
      ],
      threads: ["etcd#18642", "rancher/rancher#35248"]
    ),
    Explanation(
      "database-missing",
      .error,
      [KnownMessage("database file (…) of the backend is missing", since: "3.0")],
      "The WAL and the snapshots exist, but the file `db` is missing. etcd does not start, because "
        + "it would have no data.",
      findings: ["B1"],
      advice: [.recover],
      threads: ["etcd#9214"]
    ),
    Explanation(
      "database-locked",
      .error,
      [
        KnownMessage("db file is flocked by another process, or taking too long", since: "3.4"),
        KnownMessage("another etcd process is using", since: "3.1", through: "3.4"),
        KnownMessage(
          "another etcd process is running with the same data dir",
          since: "3.1",
          through: "3.1"
        ),
        KnownMessage("waiting for it to exit before starting", since: "3.1", through: "3.4"),
        KnownMessage("fileutil: file already locked", since: "3.0"),
        KnownMessage("bolt.Open FAILED", since: "3.5", through: "3.5"),
        KnownMessage("timed out waiting to acquire lock on", since: "3.5", through: "3.5"),
      ],
      "Another process has the data directory open, usually an etcd that still runs or hangs. "
        + "Opening a very large database on a slow disk can take that long, too.",
      check: "fuser -v DIR/member/snap/db",
      advice: [.findHolder, .checkFiles]
    ),
    Explanation(
      "database-commit-failed",
      .error,
      [
        KnownMessage("failed to commit tx", since: "3.4"),
        KnownMessage("cannot commit tx", through: "3.4"),
        KnownMessage("file resize error", since: "3.1"),
        KnownMessage("file sync error", since: "3.1"),
        KnownMessage("failed to write to a bucket", since: "3.4"),
        KnownMessage("cannot put key into bucket", through: "3.4"),
        KnownMessage("failed to delete a key", since: "3.4"),
        KnownMessage("cannot delete key from bucket", through: "3.4"),
        KnownMessage("failed to begin tx", since: "3.4"),
        KnownMessage("cannot begin tx", through: "3.4"),
        KnownMessage("failed to rollback tx", since: "3.1"),
        KnownMessage("cannot rollback tx", since: "3.2", through: "3.4"),
        KnownMessage("failed to delete a bucket", since: "3.5"),
      ],
      "The database could not be written, so etcd stopped. The reason is at the end of the "
        + "message: no space, an I/O error, or a damaged page. The WAL has everything that was "
        + "acknowledged.",
      findings: ["B3", "B5", "B7"],
      advice: [.freeDisk, .recover]
    ),
    Explanation(
      "database-bucket",
      .error,
      [
        KnownMessage("failed to create a bucket", since: "3.4"),
        KnownMessage("cannot create bucket", through: "3.4"),
        KnownMessage("failed to find a bucket", since: "3.4"),
        KnownMessage("bucket … does not exist"),
        KnownMessage("incompatible value", since: "3.1"),
        KnownMessage("backend: cannot defrag bucket"),
        KnownMessage("cannot get hash of bucket"),
      ],
      "A bucket that every etcd database has is missing, or it is not a bucket. The database is "
        + "damaged, or it belongs to another program.",
      findings: ["B9"],
      advice: [.recover],
      threads: ["etcd#13109"]
    ),
    Explanation(
      "database-memory",
      .error,
      [
        KnownMessage("mmap allocate error", since: "3.1"),

        KnownMessage("mmap failed", since: "3.5"),
        KnownMessage("mlock error", since: "3.4"),
        KnownMessage("mlock error … operation not permitted", since: "3.4"),
        KnownMessage("cannot allocate memory", by: .system),
      ],
      "The database could not be mapped into memory. There is a limit on the process, such as "
        + "`ulimit -v`, or `--experimental-memory-mlock` asks for more than `ulimit -l` allows.",
      advice: [
        Advice(
          "Raise the limit of etcd's process, for systemd with `LimitAS` or `LimitMEMLOCK` in the "
            + "unit, or start etcd without the memory lock."
        ),
        .checkFiles,
      ]
    ),
    Explanation(
      "database-too-large",
      .error,
      [KnownMessage("mmap too large", since: "3.1")],
      "The file is larger than bolt can map: 2 GB in a 32-bit etcd, and 256 TB otherwise. No limit of "
        + "the process is the cause. A damaged file system can give a file such a size.",
      findings: ["B2"],
      check: "ls -l DIR/member/snap/db",
      advice: [.recover, .shrinkStopped]
    ),
    Explanation(
      "defragment-failed",
      .error,
      [
        KnownMessage("failed to rename tmp database", since: "3.4"),
        KnownMessage("cannot rename database", through: "3.4"),
        KnownMessage("failed to close tmp database", since: "3.4"),
        KnownMessage("failed to close database", since: "3.2"),
        KnownMessage("cannot close database", through: "3.4"),
        KnownMessage("unexpected panic during defrag", since: "3.6"),
        KnownMessage("failed to remove db.tmp after defragmentation completed", since: "3.2"),
        KnownMessage("failed to defragment the storage backend", since: "3.0", through: "3.4"),
        KnownMessage("Failed to defragment etcd data", since: "3.3"),
        KnownMessage("Failed to defragment etcd member"),
      ],
      "A defragmentation did not finish. It writes a second database beside the first, so it needs "
        + "as much free space again. The old file stays in use unless the new one was renamed over "
        + "it.",
      findings: ["S7"],
      advice: [.freeDisk, .recover],
      threads: ["etcd#14685", "etcd#14730"]
    ),
  ]
}
