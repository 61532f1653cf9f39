internal import Findings

/// Messages about releases that do not fit together.
extension Catalogue {
  static let versionMessages: [Explanation] = [
    Explanation(
      "server-too-old",
      .error,
      [
        KnownMessage(
          "invalid downgrade; server version is lower than determined cluster version",
          since: "3.4"
        ),
        KnownMessage("cluster cannot be downgraded (current version: …", through: "3.4"),
        KnownMessage("invalid downgrade; (current version: …", since: "3.4", through: "3.4"),
        KnownMessage("version … is not supported", since: "3.6"),
        KnownMessage("Failed to validate schema", since: "3.6", as: .context),
        KnownMessage("unsupported storage version", since: "3.4", through: "3.4"),
        KnownMessage("detected unsupported data schema", since: "3.4", through: "3.4"),
      ],
      "This etcd is older than the version its cluster has agreed on. A release refuses data of a "
        + "newer minor release. RELEASE is the one that does not start, such as 3.5.",
      check: "assay preflight DIR --to RELEASE",
      advice: [
        Advice("Start the newer release again: nothing has been changed."),
        Advice(
          "To go back from 3.6 to 3.5, first start 3.6 again. Then enable the downgrade, and "
            + "replace the servers one by one.",
          ["etcdctl --endpoints ENDPOINT downgrade enable 3.5"]
        ),
        Advice(
          "From 3.5, start 3.4.32 or later with `--next-cluster-version-compatible`."
        ),
        Advice(
          "For an older 3.4, restore a backup from before the upgrade with its own `etcdctl`.",
          loses: "everything written after the backup"
        ),
        .checkFiles,
      ]
    ),
    Explanation(
      "downgrade-under-way",
      .error,
      [
        KnownMessage(
          "invalid downgrade; server version is not allowed to join when downgrade is enabled",
          since: "3.5",
          through: "3.5"
        ),
        KnownMessage("etcdserver: cluster has a downgrade job in progress", since: "3.5"),
        KnownMessage("etcdserver: invalid downgrade target version", since: "3.5"),
        KnownMessage("etcdserver: no inflight downgrade job", since: "3.5"),
        KnownMessage("etcdserver: wrong downgrade target version format", since: "3.5"),
        KnownMessage("Cannot downgrade from", since: "3.6"),
        KnownMessage("cannot create migration plan", since: "3.6"),
        KnownMessage("cannot downgrade storage, WAL contains newer entries", since: "3.6"),
      ],
      "A downgrade of the cluster was requested or is in progress, and the versions do not allow "
        + "this step: only one minor release back is possible, and meanwhile no newer server may "
        + "join.",
      findings: ["C6"],
      check: "etcdctl --endpoints ENDPOINT endpoint status --cluster -w table",
      advice: [
        Advice(
          "Finish the downgrade with servers of the older release, or cancel it.",
          ["etcdctl --endpoints ENDPOINT downgrade cancel"]
        )
      ]
    ),
    Explanation(
      "schema-unknown",
      .notice,
      [
        KnownMessage("Failed to detect schema version", since: "3.6"),
        KnownMessage("cannot detect storage schema version", since: "3.6"),
        KnownMessage("Failed to detect storage schema version", since: "3.6"),
        KnownMessage("missing confstate information", since: "3.6", through: "3.6.4"),
        KnownMessage("missing term information", since: "3.6"),
        KnownMessage("failed to detect storage version", since: "3.6"),
      ],
      "etcd 3.6 or later cannot tell yet which release the database belongs to: it is new, or 3.4 or "
        + "an early 3.5 wrote it. It runs anyway, and stores the version once it has applied entries of its "
        + "own.",
      findings: ["C7"],
      advice: [
        Advice(
          "Wait until the line is gone before the next upgrade or downgrade. If it stays, make a "
            + "few writes and let etcd take a snapshot."
        )
      ]
    ),
    Explanation(
      "versions-incompatible",
      .error,
      [
        KnownMessage("incompatible with current running cluster", since: "3.0"),
        KnownMessage("cluster version of remote member is not compatible", since: "3.4"),
        KnownMessage("the running cluster version(…) is", through: "3.4"),
        KnownMessage(
          "request sent was ignored by peer … (server version incompatible)",
          through: "3.4"
        ),
        KnownMessage(
          "request sent was ignored … due to server version incompatibility",
          since: "3.4"
        ),
        KnownMessage("request version incompatibility", through: "3.4"),
        KnownMessage("remote version is too low"),
        KnownMessage("local version is too low"),
      ],
      "Two members are more than one minor release apart, so they do not talk to each other.",
      check: "etcdctl --endpoints ENDPOINT endpoint status --cluster -w table",
      advice: [
        Advice("Upgrade one minor release at a time, all members before the next step.")
      ]
    ),
    Explanation(
      "not-capable",
      .error,
      [
        KnownMessage("etcdserver: not capable", since: "3.0"),
        KnownMessage("Not capable of accessing", through: "3.5"),
      ],
      "The cluster's version does not allow this request yet. After an upgrade from 2.x, or on "
        + "such a directory, the members have not agreed on version 3.",
      check: "etcdctl --endpoints ENDPOINT endpoint status --cluster -w table",
      advice: [
        Advice(
          "Wait until every member runs 3.x. A 2.x directory goes through 3.0 to 3.4 first.",
          ["assay verify DIR"]
        )
      ]
    ),
    Explanation(
      "version-differs",
      .notice,
      [
        KnownMessage("leader found higher-versioned member", since: "3.4"),
        KnownMessage("the local etcd version … is not up-to-date", through: "3.4"),
        KnownMessage("remotes server has mismatching etcd version", since: "3.5"),
        KnownMessage("failed to get version", since: "3.4"),
        KnownMessage("cannot get the version of member", through: "3.4"),
      ],
      "The members run different releases, or one of them did not answer when it was asked for its "
        + "own. That is normal during an upgrade.",
      check: "etcdctl --endpoints ENDPOINT endpoint status --cluster -w table",
      advice: [Advice("Finish the upgrade, and start members that are down.")]
    ),
  ]
}
