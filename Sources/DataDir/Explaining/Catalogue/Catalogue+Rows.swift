internal import Findings

/// Messages about what the database holds: keys by revision, leases, users, alarms.
extension Catalogue {
  static let rowMessages: [Explanation] = [
    Explanation(
      "rows-out-of-order",
      .error,
      [
        KnownMessage("put with unexpected smaller revision", through: "3.4"),
        KnownMessage("'put' with an unexpected smaller revision", since: "3.4"),
        KnownMessage("cannot restore non-empty keyIndex", through: "3.4"),
        KnownMessage("'restore' got an unexpected non-empty generations", since: "3.4"),
        KnownMessage("unexpected tombstone on empty keyIndex", through: "3.4"),
        KnownMessage("'tombstone' got an unexpected empty keyIndex", since: "3.4"),
        KnownMessage("unexpected get on empty keyIndex", through: "3.4"),
        KnownMessage("'get' got an unexpected empty keyIndex", since: "3.4"),
        KnownMessage("unexpected compact on empty keyIndex", through: "3.4"),
        KnownMessage("'compact' got an unexpected empty keyIndex", since: "3.4"),
        KnownMessage("'since' got an unexpected empty keyIndex", since: "3.4"),
        KnownMessage("failed to tombstone an existing key", since: "3.4"),
        KnownMessage("cannot tombstone an existing key", through: "3.4"),
      ],
      "The rows of the database contradict each other: a key changes at a revision below its last "
        + "one, or is deleted although it never existed. Rows are damaged or missing, even if all "
        + "pages are intact.",
      findings: ["M8", "M3", "B6"],
      advice: [.recover],
      threads: ["etcd#13456"]
    ),
    Explanation(
      "row-damaged",
      .error,
      [
        KnownMessage("failed to unmarshal mvccpb.KeyValue", since: "3.4"),
        KnownMessage("cannot unmarshal event", through: "3.4"),
        KnownMessage("cannot unmarshal value", through: "3.0"),
        KnownMessage("proto: KeyValue: …", by: .system),
        KnownMessage("invalid revision length", since: "3.6"),
        KnownMessage("invalid separator in bucket key", since: "3.6"),
        KnownMessage("negative revision: main=… sub=…", since: "3.6"),
        KnownMessage("index out of range … bytesToRev", by: .system),
        KnownMessage("slice bounds out of range … bytesToRev", by: .system),
        KnownMessage("slice bounds out of range … restoreIntoIndex", by: .system),
      ],
      "A row of the database cannot be decoded: its key is not a revision, or its value is not a "
        + "key-value pair. The page may look intact, because bolt has no checksums for pages.",
      findings: ["M1", "M2", "M7", "B7", "B9"],
      advice: [.recover],
      threads: ["etcd#13456"]
    ),
    Explanation(
      "row-not-found",
      .error,
      [
        KnownMessage("range failed to find revision pair", since: "3.4"),
        KnownMessage("range cannot find rev", through: "3.4"),
      ],
      "The index in memory knows a revision that the database does not have. A row was lost, or a "
        + "compaction removed one that it should have kept.",
      findings: ["M3", "M5", "B8"],
      advice: [.recover],
      threads: ["etcd#10010", "etcd#14211", "etcd#22376"]
    ),
    Explanation(
      "store-not-restored",
      .error,
      [
        KnownMessage("failed to recover store from backend"),
        KnownMessage("failed to restore mvcc store", since: "3.4"),
        KnownMessage("restore KV error", through: "3.4"),
        KnownMessage("failed to restore alarm store", since: "3.4"),
        KnownMessage("restore alarms error", since: "3.0", through: "3.4"),
        KnownMessage("failed to delete during compaction", since: "3.4"),
        KnownMessage("unexpected delete failure during compaction", through: "3.4"),
        KnownMessage("unexpected multiple revisions in … notification"),
        KnownMessage("execute job failed", since: "3.6", as: .context),
        KnownMessage("runtime error: slice bounds out of range", by: .system, as: .symptom),
        KnownMessage("runtime error: index out of range", by: .system, as: .symptom),
        KnownMessage(
          "runtime error: invalid memory address or nil pointer dereference",
          by: .system,
          as: .symptom
        ),
      ],
      "etcd found something in its data that should be impossible, and stopped. The directory is "
        + "most likely damaged; the function names in the stack trace say in which part.",
      findings: ["M1", "M2", "M8", "B7", "B9", "W9"],
      advice: [.recover]
    ),
    Explanation(
      "entry-damaged",
      .error,
      [
        KnownMessage("unmarshal … should never fail"),
        KnownMessage("nil pointer dereference … applyEntryNormal", by: .system),
        KnownMessage("not implemented apply", since: "3.5"),
        KnownMessage(
          "unknown entry type; must be either EntryNormal or EntryConfChange",
          since: "3.4"
        ),
        KnownMessage("failed to unmarshal member", since: "3.4"),
        KnownMessage("failed to unmarshal confChangeContext", since: "3.4"),
        KnownMessage("got different member ID", since: "3.4"),
        KnownMessage("nodeID should always be equal to member ID", through: "3.4"),
        KnownMessage("could not find a header", since: "3.6"),
      ],
      "A record of the WAL has a valid checksum, but this release cannot decode it: another "
        + "release wrote it, or it was damaged before it was written. 3.7 says this if the "
        + "directory was last used by 3.5 and never by 3.6.",
      findings: ["W9", "W3", "W11"],
      advice: [
        Advice(
          "Start the release that wrote it. From 3.5 go to 3.6 first, and let it take a snapshot "
            + "before 3.7: `--snapshot-count 1` and two writes are enough."
        ),
        .recover,
      ]
    ),
    Explanation(
      "index-damaged",
      .error,
      [
        KnownMessage("index out of range … unsafeReadConsistentIndex", by: .system),
        KnownMessage("index out of range … ConsistentIndex", by: .system),
      ],
      "The consistent index, which says how much of the WAL the database has applied, does not "
        + "have eight bytes. The value is damaged.",
      findings: ["C1"],
      advice: [.recover]
    ),
    Explanation(
      "lease-damaged",
      .error,
      [
        KnownMessage("failed to unmarshal lease proto")
      ],
      "A lease in the database cannot be decoded. etcd refuses to start.",
      findings: ["C3"],
      advice: [.recover]
    ),
    Explanation(
      "lease-missing",
      .warning,
      [
        KnownMessage("failed to attach a lease", since: "3.4"),
        KnownMessage("unexpected Attach error", through: "3.4"),
        KnownMessage("unexpected error from lease Attach"),
        KnownMessage("failed to detach old lease from a key", since: "3.4"),
        KnownMessage("unexpected error from lease detach", through: "3.4"),
      ],
      "A key refers to a lease that does not exist any more. etcd runs, but the key never expires. "
        + "The members may differ in this key. At a put that keeps the lease (`--ignore-lease`), "
        + "etcd panics, and then again at every start.",
      findings: ["C3"],
      advice: [
        Advice(
          "Find the keys, and delete or write them again if they should be gone. If etcd panics, "
            + "this prints a repair.",
          ["assay verify DIR"]
        )
      ],
      threads: ["etcd#6093", "etcd#12651", "etcd#14758"]
    ),
    Explanation(
      "users-damaged",
      .error,
      [
        KnownMessage("failed to unmarshal 'authpb.User'", since: "3.4"),
        KnownMessage("failed to unmarshal 'authpb.Role'", since: "3.4"),
        KnownMessage("failed to unmarshal user struct", since: "3.0", through: "3.4"),
        KnownMessage("failed to unmarshal role struct", since: "3.0", through: "3.4"),
        KnownMessage("unknown auth type", since: "3.0"),
        KnownMessage("failed to get users", since: "3.4"),
      ],
      "A user, a role or a permission in the database cannot be decoded.",
      findings: ["C4"],
      advice: [.recover]
    ),
    Explanation(
      "self-check",
      .error,
      [
        KnownMessage("members in v2store doesn't match v3store", since: "3.5", through: "3.6"),
        KnownMessage(
          "consistent_index(…) isn't equal to snapshot index",
          since: "3.6",
          through: "3.6"
        ),
        KnownMessage(
          "consistent_index(…) is older than snapshot index",
          since: "3.6",
          through: "3.6"
        ),
        KnownMessage("update of consistent index not advancing", since: "3.6"),
        KnownMessage("backend.ConsistentIndex (…) expected == WAL.HardState.commit", since: "3.5"),
        KnownMessage("backend.ConsistentIndex (…) must be", since: "3.5"),
        KnownMessage("backend.Term (…) must be", since: "3.5"),
        KnownMessage("backend.Term (…) expected ==", since: "3.5"),
        KnownMessage("verification of persisted state failed", since: "3.4"),
        KnownMessage("Verification failed … data-dir", since: "3.4"),
        KnownMessage("shouldn't be less than the previous revision", since: "3.6"),
        KnownMessage("is less than the w.startRev(…) for watchID", since: "3.5", through: "3.6"),
        KnownMessage("Called outside of APPLY!", since: "3.5"),
        KnownMessage("Called inside of APPLY!", since: "3.5"),
      ],
      "A check that etcd makes only with `ETCD_VERIFY` in its environment. Some of these checks "
        + "fail on healthy members: the last commit index is not synced by itself, so the database "
        + "may be ahead of it.",
      findings: ["C1", "C5"],
      advice: [
        Advice(
          "Unset `ETCD_VERIFY` in production, and judge the directory by itself.",
          ["assay verify DIR"]
        )
      ],
      threads: ["etcd#22028", "etcd#20426"]
    ),
  ]
}
