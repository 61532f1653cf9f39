internal import Findings

/// Answers that clients get, and that other programs quote.
extension Catalogue {
  static let requestMessages: [Explanation] = [
    Explanation(
      "request-timeout",
      .error,
      [
        KnownMessage("etcdserver: request timed out"),
        KnownMessage("etcdserver: request timed out, possibly due to previous leader failure"),
        KnownMessage("etcdserver: request timed out, possibly due to connection lost"),
        KnownMessage("etcdserver: request timed out, leader transfer took too long", since: "3.1"),
        KnownMessage(
          "etcdserver: request timed out, waiting for the applied index took too long",
          since: "3.4"
        ),
        KnownMessage("failed to publish local member to cluster through raft", since: "3.4"),
        KnownMessage("publish error", through: "3.4"),
        KnownMessage(
          "failed to publish local member to cluster through raft … context deadline exceeded",
          since: "3.4"
        ),
        KnownMessage("serving /health false; Range fails", since: "3.5", as: .context),
        KnownMessage(
          "serving /health false; QGET fails",
          since: "3.5",
          through: "3.5",
          as: .context
        ),
        KnownMessage(
          "is unhealthy: failed to commit proposal",
          since: "3.0",
          by: .tool,
          as: .context
        ),
      ],
      "The cluster did not agree on the request within seven seconds. Either there is no quorum, "
        + "or the disks are too slow. It also happens after a start when the WAL is shorter than "
        + "what the database has applied: then every write is dropped until the WAL has grown past "
        + "that point.",
      findings: ["C1"],
      check: "etcdctl --endpoints ENDPOINTS endpoint status -w table",
      advice: [
        .findQuorum, .fasterDisk,
        Advice(
          "If a single member has a leader and still drops all writes, stop it and look at its "
            + "directory.",
          ["assay verify DIR"]
        ),
      ]
    ),
    Explanation(
      "leader-changed",
      .warning,
      [
        KnownMessage("etcdserver: leader changed", since: "3.3"),
        KnownMessage("etcdserver: not leader", since: "3.3"),
        KnownMessage("leadership transfer failed", since: "3.4"),
        KnownMessage("failed to transfer leadership", since: "3.1", through: "3.4"),
      ],
      "Another member became leader while the request waited. Clients try again. The write may "
        + "have been made or not: read the key to find out. Many such lines mean that the leader "
        + "changes again and again.",
      check: "curl -s ENDPOINT/metrics | grep etcd_server_leader_changes_seen_total",
      advice: [.fasterDisk, .findQuorum]
    ),
    Explanation(
      "compacted",
      .notice,
      [
        KnownMessage("mvcc: required revision has been compacted", since: "3.0"),
        KnownMessage("storage: required revision has been compacted", through: "2.3"),
        KnownMessage("too old resource version", by: .kubernetes),
        KnownMessage("The resourceVersion for the provided watch is too old", by: .kubernetes),
        KnownMessage("The provided continue parameter is too old", by: .kubernetes),
      ],
      "A client asked for a revision that has been compacted. That is normal: the client lists the "
        + "keys again and continues from there. Kubernetes compacts every five minutes.",
      advice: [
        Advice(
          "Nothing needs to be done, unless a client repeats this without end: then restart that "
            + "client. After a restore, restart all clients that watch keys."
        )
      ],
      threads: ["kubernetes#116289"]
    ),
    Explanation(
      "future-revision",
      .warning,
      [
        KnownMessage("mvcc: required revision is a future revision", since: "3.0"),
        KnownMessage("storage: required revision is a future revision", through: "2.3"),
        KnownMessage("Too large resource version", by: .kubernetes),
        KnownMessage(
          "etcdclient: no cluster members have a revision higher than the previously received revision",
          since: "3.3",
          by: .tool
        ),
      ],
      "A client has seen a higher revision than this cluster has. The cluster was restored from a "
        + "backup, or lost writes, and the client remembers what came before. Its cache may be "
        + "wrong now.",
      findings: ["M10", "C1"],
      advice: [
        Advice(
          "Restart all clients that watch; for Kubernetes that is the API server, the controllers, "
            + "the scheduler and the kubelets. Next time restore with `--bump-revision 1000000000 "
            + "--mark-compacted`, which 3.4.27, 3.5.10 and later releases have.",
          ["assay verify DIR"]
        )
      ],
      threads: ["etcd#16028", "kubernetes#107457"]
    ),
    Explanation(
      "request-too-large",
      .warning,
      [
        KnownMessage("etcdserver: request is too large"),
        KnownMessage("trying to send message larger than max", by: .tool),
        KnownMessage("received message larger than max", by: .tool),
        KnownMessage("etcdserver: too many operations in txn request"),
        KnownMessage("exceeded recommended request limit", since: "3.4"),
        KnownMessage(
          "MaxRequestBytes … exceeds maximum recommended size",
          since: "3.2",
          through: "3.4"
        ),
      ],
      "A request is larger than etcd takes, 1.5 MB unless `--max-request-bytes` says otherwise, or "
        + "an answer is larger than the client takes. Nothing was written.",
      check: "assay space DIR",
      advice: [
        Advice(
          "Split the object; in Kubernetes it is mostly a ConfigMap, a Secret or an object with a "
            + "long `managedFields`. Raise the limit only on every member and client alike."
        )
      ]
    ),
    Explanation(
      "too-many-requests",
      .warning,
      [KnownMessage("etcdserver: too many requests", since: "3.1")],
      "The member still has to apply 5,000 committed entries, and accepts no more requests until "
        + "it has caught up. Its disk is too slow for the writes, or a very large request delays "
        + "it.",
      advice: [.fasterDisk]
    ),
    Explanation(
      "authentication",
      .warning,
      [
        KnownMessage("etcdserver: user name is empty", since: "3.1"),
        KnownMessage(
          "etcdserver: authentication failed, invalid user ID or password",
          since: "3.0"
        ),
        KnownMessage(
          "authentication failed, password was given for no password user",
          since: "3.4"
        ),
        KnownMessage("etcdserver: permission denied", since: "3.0"),
        KnownMessage("etcdserver: invalid auth token", since: "3.0"),
        KnownMessage("auth: invalid auth token", since: "3.1"),
        KnownMessage("etcdserver: revision of auth store is old", since: "3.4"),
        KnownMessage("auth: revision in header is old", since: "3.1"),
        KnownMessage("etcdserver: authentication is not enabled", since: "3.1"),
        KnownMessage("etcdserver: root user does not", since: "3.0"),
        KnownMessage("failed to parse a JWT token", since: "3.4"),
      ],
      "The cluster has users, and the client did not log in, used a wrong password, or may not "
        + "touch that key. Tokens end after five minutes without use and when users change; "
        + "clients renew them.",
      findings: ["C4"],
      check: "assay bolt keys DIR/member/snap/db authUsers",
      advice: [
        Advice(
          "Give `--user NAME:PASSWORD`, or a client certificate whose common name is a user with "
            + "the right role."
        ),
        Advice(
          "If nobody knows the password of root, restore the member's own database without its "
            + "users; etcd has no command for that."
        ),
      ]
    ),
    Explanation(
      "lease-gone",
      .notice,
      [
        KnownMessage("etcdserver: requested lease not found"),
        KnownMessage("etcdserver: lease already exists"),
        KnownMessage("etcdserver: too large lease TTL", since: "3.2"),
      ],
      "The lease has expired, was revoked, or never existed. Its keys are deleted with it.",
      advice: [
        Advice("Let the client create a new lease, and renew it within a third of its TTL.")
      ]
    ),
    Explanation(
      "request-wrong",
      .notice,
      [
        KnownMessage("etcdserver: key is not provided"),
        KnownMessage("etcdserver: duplicate key given in txn request"),
        KnownMessage("etcdserver: value is provided", since: "3.2"),
        KnownMessage("etcdserver: lease is provided", since: "3.2"),
        KnownMessage("etcdserver: member not found"),
        KnownMessage("etcdserver: invalid sort option", since: "3.6"),
      ],
      "The request is invalid. Nothing was written. This is no sign of a problem in the cluster.",
      advice: [Advice("Correct the client.")]
    ),
  ]
}
