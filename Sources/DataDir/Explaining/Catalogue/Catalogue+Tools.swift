internal import Findings

/// Messages of etcdctl and etcdutl.
extension Catalogue {
  static let toolMessages: [Explanation] = [
    Explanation(
      "backup-without-digest",
      .warning,
      [
        KnownMessage("snapshot missing hash but --skip-hash-check=false", since: "3.0", by: .tool),
        KnownMessage("sha256 checksum not found", since: "3.3", by: .tool),
      ],
      "The file has no SHA-256 at its end, which `snapshot save` writes there. It is a plain copy "
        + "of `member/snap/db`, or a download that ended early.",
      findings: ["S6"],
      advice: [
        Advice(
          "If `assay verify` finds the database whole, restore it without the check.",
          [
            "assay verify BACKUP",
            "assay restore BACKUP --skip-hash-check --data-dir NEW" + Advice.bump,
          ]
        )
      ],
      threads: ["etcd#18340", "etcd#10119"]
    ),
    Explanation(
      "backup-changed",
      .error,
      [
        KnownMessage("expected sha256 …, got", since: "3.0", by: .tool),
        KnownMessage("snapshot file integrity check failed", since: "3.1", by: .tool),
      ],
      "The backup is not what `snapshot save` wrote: bytes were lost or changed since then. A "
        + "transfer in text mode, or a compressed file that was only renamed, gives the same "
        + "error.",
      findings: ["S6", "B1", "B2"],
      advice: [
        Advice("Copy the backup again from where it was made.", ["assay verify BACKUP"]),
        Advice("Use an older backup.", loses: "everything written since that backup"),
      ],
      threads: ["etcd#18340", "k3s-io/k3s#8824"]
    ),
    Explanation(
      "backup-needs-flag",
      .error,
      [KnownMessage("lookup use-flag--force-new-cluster", by: .system)],
      "The directory is a copy that `etcdctl backup` or `etcdutl backup` made. The member in such "
        + "a copy gets this special address, so that it never joins the old cluster by accident.",
      advice: [
        Advice(
          "Start it once with the flag that the address names.",
          ["etcd --name NAME --data-dir DIR --force-new-cluster"]
        )
      ]
    ),
    Explanation(
      "restore-target-exists",
      .warning,
      [
        KnownMessage("data-dir … exists", since: "3.0", through: "3.4", by: .tool),
        KnownMessage("data-dir … not empty or could not be read", since: "3.5", by: .tool),
        KnownMessage("wal-dir … exists", since: "3.2", by: .tool),
      ],
      "A restore writes a new directory, but this directory already exists. Nothing was changed.",
      advice: [
        Advice(
          "Stop etcd, and restore in place; the old files stay beside the new ones. CLUSTER is "
            + "NAME=URL of all members. Add --wal-dir if etcd runs with it.",
          [
            "assay restore BACKUP --data-dir DIR --in-place --name NAME"
              + " --initial-cluster CLUSTER" + Advice.bump
          ],
          loses: "everything written after the backup"
        )
      ]
    ),
    Explanation(
      "restore-flags",
      .warning,
      [
        KnownMessage("--mark-compacted required if --revision-bump > 0", since: "3.4", by: .tool),
        KnownMessage(
          "snapshot must be requested to one selected node, not multiple",
          since: "3.2",
          by: .tool
        ),
        KnownMessage("snapshot restore requires exactly one argument", since: "3.0", by: .tool),
        KnownMessage("snapshot save expects one argument", since: "3.0", by: .tool),
      ],
      "The command line is incomplete. Nothing was changed.",
      advice: [
        Advice(
          "Name one endpoint for `save`, one file for `restore`, and `--mark-compacted` together "
            + "with `--bump-revision`."
        )
      ]
    ),
    Explanation(
      "api-version",
      .warning,
      [
        KnownMessage("No help topic for", through: "3.5", by: .tool),
        KnownMessage(
          "client: etcd cluster is unavailable or misconfigured",
          through: "3.6",
          by: .tool
        ),
      ],
      "`etcdctl` spoke the old v2 API, which is the default up to 3.3, and the command or the "
        + "cluster knows only v3.",
      advice: [
        Advice("Set the version.", ["ETCDCTL_API=3 etcdctl --endpoints ENDPOINT endpoint status"])
      ]
    ),
  ]
}
