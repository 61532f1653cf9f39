internal import Findings

/// Messages about snapshots, by which members and a start catch up.
extension Catalogue {
  static let snapshotMessages: [Explanation] = [
    Explanation(
      "snapshot-database-missing",
      .error,
      [
        KnownMessage("snap: snapshot file doesn't exist"),
        KnownMessage("failed to find [SNAPSHOT-INDEX].snap.db", since: "3.4"),
        KnownMessage("failed to find database snapshot file", since: "3.1"),
        KnownMessage("database snapshot file path error", through: "3.3"),
        KnownMessage("failed to recover v3 backend from snapshot", since: "3.4", as: .context),
        KnownMessage(
          "recovering backend from snapshot error",
          since: "3.1",
          through: "3.4",
          as: .context
        ),
        KnownMessage("failed to open snapshot backend", since: "3.4", as: .context),
      ],
      "The database is older than the newest `.snap` file, or it is gone, and there is no "
        + "`.snap.db` to replace it. Often the file `db` was deleted, or copied back from an older "
        + "time, and the rest of the directory was not. The name of the message misleads: a "
        + "`.snap` file is no backup of the database.",
      findings: ["S5", "B1", "C1"],
      advice: [.recover],
      threads: ["etcd#14569", "etcd#11949", "etcd#13937", "kubernetes#88574"]
    ),
    Explanation(
      "database-behind-snapshot",
      .error,
      [KnownMessage("database file (…) does not match with snapshot", since: "3.0")],
      "The database has applied less than the snapshot that etcd starts from already covers. The "
        + "file `db` is a copy from an older time than the rest of the directory.",
      findings: ["S5"],
      advice: [.recover],
      threads: ["etcd#14569"]
    ),
    Explanation(
      "transaction-closed",
      .error,
      [KnownMessage("assertion failed: tx closed", since: "3.1")],
      "etcd has used a database that it had closed. That is a bug of etcd, and no sign of damage. "
        + "3.5.0 and 3.5.1 end so once, if they install a `.snap.db` file at their start.",
      advice: [Advice("Start etcd again, and upgrade to the newest patch release."), .checkFiles],
      threads: ["etcd#13501"]
    ),
    Explanation(
      "index-never-saved",
      .warning,
      [
        KnownMessage("consistent index was never saved", since: "3.4"),
        KnownMessage("consistent index never saved", since: "3.0", through: "3.4"),
      ],
      "The database does not say how much of the WAL it has applied, so etcd applies the WAL "
        + "again. That is right for a new or a 2.x directory. A database that has rows gets them a "
        + "second time.",
      findings: ["C1"],
      advice: [.recover]
    ),
    Explanation(
      "snapshot-file-damaged",
      .warning,
      [
        KnownMessage("snap: crc mismatch"),
        KnownMessage("snap: empty snapshot"),
        KnownMessage("snap file is corrupt", since: "3.4"),
        KnownMessage("corrupted snapshot file", through: "3.4"),
        KnownMessage("unexpected empty snapshot", through: "3.4"),
        KnownMessage("renamed to a broken snap file", since: "3.4"),
        KnownMessage("cannot rename broken snapshot file", through: "3.4"),
        KnownMessage("failed to unmarshal snappb.Snapshot", since: "3.4"),
        KnownMessage("failed to unmarshal raftpb.Snapshot", since: "3.4"),
        KnownMessage("failed to read empty snapshot", since: "3.4"),
        KnownMessage("failed to read a snap file", since: "3.4"),
      ],
      "A `.snap` file is damaged. etcd renames it to `.broken` and starts from an older snapshot, "
        + "which works while the WAL reaches back that far.",
      findings: ["S1"],
      advice: [
        Advice("If etcd runs, nothing else is needed; the next snapshot replaces the file."),
        .recover,
      ],
      threads: ["etcd#20732", "etcd#7149"]
    ),
    Explanation(
      "snapshot-none",
      .notice,
      [
        KnownMessage("snap: no available snapshot"),
        KnownMessage("No snapshot found. Recovering WAL from scratch!", since: "3.5"),
      ],
      "There is no snapshot yet, so etcd reads the whole WAL. That is normal for a young member.",
      advice: [.nothing]
    ),
    Explanation(
      "snapshot-store-damaged",
      .error,
      [
        KnownMessage("failed to recover from snapshot", since: "3.4", through: "3.6"),
        KnownMessage("recovered store from snapshot error", through: "3.4"),
        KnownMessage("failed to restore v2 store", since: "3.4", through: "3.6"),
        KnownMessage("recovery store error", through: "3.4"),
      ],
      "The members and keys of the v2 store in the newest `.snap` file cannot be decoded, although "
        + "the file's checksum is right.",
      findings: ["S2"],
      advice: [.recover]
    ),
    Explanation(
      "v2-content",
      .error,
      [
        KnownMessage("illegal v2store content", since: "3.5", through: "3.6"),
        KnownMessage("detected disallowed custom content in v2store", since: "3.5", through: "3.6"),
        KnownMessage("detected disallowed v2 WAL for stage", since: "3.6", through: "3.6"),
        KnownMessage("detected custom v2store content", since: "3.5", through: "3.6"),
        KnownMessage("detected custom content in v2store", since: "3.5", through: "3.5"),
        KnownMessage("detected custom v2 content in", since: "3.5", through: "3.5"),
      ],
      "The directory still holds keys or requests of the v2 API, which 3.6 does not accept. "
        + "Requests count from the newest snapshot on, and updates of a member's own record count "
        + "too.",
      findings: ["W11"],
      check: "assay preflight DIR --to 3.6",
      advice: [
        Advice(
          "Start etcd 3.5 on the directory again. Delete the v2 keys, and let it take a snapshot "
            + "before the upgrade: `--snapshot-count 1` and two writes are enough."
        )
      ],
      threads: ["etcd#20870", "etcd#20809", "etcd#21849"]
    ),
    Explanation(
      "snapshot-not-saved",
      .error,
      [
        KnownMessage("failed to save Raft snapshot", since: "3.3"),
        KnownMessage("raft save snapshot error", through: "3.4.0"),
        KnownMessage("failed to create snapshot directory", since: "3.4"),
        KnownMessage("create snapshot directory error", through: "3.4"),
        KnownMessage("failed to create snapshot", since: "3.4"),
        KnownMessage("unexpected create snapshot error", through: "3.4"),
        KnownMessage("failed to save snapshot", since: "3.4"),
        KnownMessage("save snapshot error", through: "3.4"),
        KnownMessage("failed to write a snap file", since: "3.4"),
        KnownMessage("failed to rename database snapshot file", since: "3.1"),
        KnownMessage("rename snapshot file error", through: "3.3"),
      ],
      "etcd could not write a snapshot, so it stopped. The reason is at the end of the message: no "
        + "space, no permission, or a failing disk.",
      check: "df -h DIR",
      advice: [.freeDisk, .takeOwnership, .replaceMember, .checkFiles]
    ),
    Explanation(
      "purge-failed",
      .error,
      [
        KnownMessage("failed to purge snap db file", since: "3.1"),
        KnownMessage("failed to purge snap file"),
        KnownMessage("failed to purge wal file"),
      ],
      "etcd could not delete an old file that it does not need any more, so it stopped. Something "
        + "changed the permissions of the directory, or the file system became read-only.",
      check: "ls -la DIR/member/wal DIR/member/snap",
      advice: [.takeOwnership, .freeDisk, .checkFiles]
    ),
    Explanation(
      "snapshot-transfer",
      .warning,
      [
        KnownMessage("snapshotting taking too long to transfer", since: "3.4"),
        KnownMessage(
          "snapshotting is taking more than … to finish transferring",
          since: "3.2",
          through: "3.4"
        ),
        KnownMessage("failed to send database snapshot", since: "3.4"),
        KnownMessage("database snapshot […] failed to be sent out", through: "3.4"),
        KnownMessage("failed to write database snapshot out", since: "3.2", through: "3.4"),
        KnownMessage("failed to save KV snapshot"),
        KnownMessage("failed to receive from snapshot stream", since: "3.3"),
      ],
      "A whole database is on its way to a member or a client, and the transfer is slow or broke "
        + "off. A member that falls behind again meanwhile needs another one, and may never catch "
        + "up.",
      check: "etcdctl --endpoints ENDPOINT endpoint status --cluster -w table",
      advice: [
        Advice(
          "Make the database smaller, and give slow members more time with a higher "
            + "`--snapshot-count`."
        ), .makeRoom,
        .checkFiles,
      ]
    ),
    Explanation(
      "snapshot-leftovers",
      .notice,
      [
        KnownMessage("found orphaned defragmentation file; deleting", since: "3.2"),
        KnownMessage("found orphaned .snap.db file; deleting", since: "3.3"),
        KnownMessage("found unexpected non-snap file; skipping", since: "3.4"),
        KnownMessage("skipped unexpected non snapshot file", through: "3.4"),
      ],
      "An interrupted snapshot or defragmentation left a file behind. etcd deletes or ignores it.",
      findings: ["S7"],
      advice: [.nothing]
    ),
  ]
}
