internal import Findings

/// Complaints of a server that runs.
extension Catalogue {
  static let runningMessages: [Explanation] = [
    Explanation(
      "apply-slow",
      .warning,
      [
        KnownMessage("apply request took too long", since: "3.4"),
        KnownMessage("request … took too long (…) to execute", since: "3.1", through: "3.4"),
        KnownMessage("apply entries took too long", since: "3.0", through: "3.0"),
        KnownMessage("request stats", since: "3.4"),
      ],
      "A request took longer than 100 ms. If they are reads of many keys, the client asks for too "
        + "much at once. If small writes are slow as well, the disk is.",
      check: "curl -s ENDPOINT/metrics | grep etcd_disk_backend_commit_duration_seconds",
      advice: [
        .fasterDisk,
        Advice(
          "Compact old revisions, and let clients list page by page. A defragmentation stops a "
            + "member while it runs, so do one member at a time."
        ),
      ]
    ),
    Explanation(
      "read-index-slow",
      .warning,
      [
        KnownMessage("waiting for ReadIndex response took too long", since: "3.4"),
        KnownMessage("timed out waiting for read index response", since: "3.1"),
        KnownMessage("ignored out-of-date read index response", since: "3.1"),
        KnownMessage("failed to get read index from", since: "3.1"),
        KnownMessage("timed out sending read state", since: "3.1"),
      ],
      "A read asked the leader how far the WAL is, and the answer came late or not at all. The "
        + "leader is overloaded, was just replaced, or the network to it is slow.",
      check: "etcdctl --endpoints ENDPOINTS endpoint status -w table",
      advice: [.fasterDisk, .findQuorum]
    ),
    Explanation(
      "space-exceeded",
      .error,
      [
        KnownMessage("etcdserver: mvcc: database space exceeded", since: "3.0"),
        KnownMessage("mvcc: database space exceeded", since: "3.0"),
        KnownMessage("etcdserver: no space", since: "3.0"),
        KnownMessage("message exceeded backend quota; raising alarm", since: "3.4"),
        KnownMessage("applying raft message exceeded backend quota", since: "3.0", through: "3.4"),
        KnownMessage("alarm:NOSPACE", by: .tool),
        KnownMessage("serving /health false due to an alarm", since: "3.5"),
        KnownMessage("alarm raised", since: "3.0", through: "3.5"),
      ],
      "The database has reached its quota, 2 GB unless `--quota-backend-bytes` says otherwise. The "
        + "cluster refuses every put and every new lease until the alarm is disarmed; reads and "
        + "deletes still work. Raising the quota alone does not end it.",
      findings: ["C6"],
      check: "etcdctl --endpoints ENDPOINT alarm list",
      advice: [
        Advice(
          "See what fills it. If a compaction gives back little, first delete keys, or raise the "
            + "quota on all members.",
          ["assay space DIR"]
        ), .makeRoom,
      ]
    ),
    Explanation(
      "quota",
      .notice,
      [
        KnownMessage("quota exceeds the maximum value", since: "3.4"),
        KnownMessage("backend quota … exceeds maximum", since: "3.0", through: "3.4"),
        KnownMessage("disabling backend quota", since: "3.0", through: "3.4"),
      ],
      "The quota of the database is above 8 GB, the size up to which etcd is tested, or switched "
        + "off.",
      advice: [Advice("Keep the quota at 8 GB or below, unless you have tried restarts with more.")]
    ),
    Explanation(
      "corrupt",
      .error,
      [
        KnownMessage("etcdserver: corrupt cluster", since: "3.3"),
        KnownMessage("alarm:CORRUPT", by: .tool),
        KnownMessage("found data inconsistency with peers", since: "3.3"),
        KnownMessage("checkInitialHashKV failed", since: "3.5"),
        KnownMessage("found different hash values from remote peer", since: "3.4"),
        KnownMessage("found hash mismatch", since: "3.4"),
        KnownMessage("mismatched hashes … for revision", since: "3.3", through: "3.4"),
        KnownMessage("same compact revision then hashes must match", since: "3.4"),
        KnownMessage("Detected compaction hash mismatch", since: "3.6"),
        KnownMessage("revision from follower must be less than or equal to leader's", since: "3.4"),
      ],
      "Two members hold different data at the same revision. etcd raises the alarm CORRUPT, and "
        + "refuses requests on the member it suspects. 3.5.0 to 3.5.2 could do that to themselves "
        + "after a crash.",
      findings: ["C6"],
      check: "etcdctl --endpoints ENDPOINT endpoint hashkv --cluster -w table",
      advice: [
        Advice(
          "Find the member that differs from the majority. A replay of its WAL shows whether its "
            + "database is what the WAL made.",
          ["assay verify DIR"]
        ), .recover,
        Advice(
          "Then disarm the alarm.",
          ["etcdctl --endpoints ENDPOINT alarm disarm"]
        ),
      ],
      threads: ["etcd#13766", "etcd#14325"]
    ),
    Explanation(
      "hash-check-skipped",
      .notice,
      [
        KnownMessage("cannot fetch hash from slow remote peer", since: "3.4"),
        KnownMessage("cannot fetch hash from remote peer; local member is behind", since: "3.4"),
        KnownMessage("found different compact revision values from remote peer", since: "3.4"),
        KnownMessage("skipped revision in compaction hash check", since: "3.5"),
        KnownMessage("Skipped peer's hash", since: "3.6"),
        KnownMessage("failed to check hash KV", since: "3.4"),
      ],
      "The members could not be compared this time, because one was behind or had compacted "
        + "another revision. That is no sign of damage.",
      advice: [.nothing]
    ),
    Explanation(
      "lease-not-leader",
      .notice,
      [
        KnownMessage("Ignore the lease revoking request because current member", since: "3.4"),
        KnownMessage("Ignore the checkpoint request because current member", since: "3.4"),
        KnownMessage("failed to revoke lease"),
        KnownMessage("failed to receive lease keepalive request from gRPC stream", since: "3.2"),
        KnownMessage("failed to send lease keepalive response to gRPC stream", since: "3.2"),
        KnownMessage("failed to send watch response to gRPC stream", since: "3.2"),
        KnownMessage("failed to receive watch request from gRPC stream", since: "3.2"),
      ],
      "A client disconnected, or another member became leader, during a request for a lease or a "
        + "watch. Clients try again by themselves.",
      advice: [.nothing]
    ),
    Explanation(
      "etcd-bug",
      .error,
      [
        KnownMessage("marshal … should never fail", as: .context),
        KnownMessage("save … should never fail", through: "3.4", as: .context),
        KnownMessage("unexpected error during txn"),
        KnownMessage("no lessor to … lease"),
        KnownMessage("invalid transition ["),
        KnownMessage("sending append in unhandled state"),
        KnownMessage("add watcher twice!"),
        KnownMessage("removing missing watcher!"),
        KnownMessage("could not remove watcher from interval tree"),
        KnownMessage("watcher not victim but not in watch groups", since: "3.0"),
        KnownMessage("watcher minimum revision … should not exceed current revision", since: "3.1"),
        KnownMessage("cannot add into a full inflights"),
        KnownMessage("cannot find corresponding read state from pending map", since: "3.1"),
        KnownMessage("unexpected removal of unknown … peer"),
        KnownMessage("configure trigger value should never be nil", since: "3.2", through: "3.4"),
        KnownMessage("do not use unsafeRange on non-keys bucket", since: "3.2"),
        KnownMessage("empty entry was dropped", since: "3.4"),
        KnownMessage("two accepted Ready structs without call to Advance", since: "3.6"),
        KnownMessage("failed to save v2 store", since: "3.4"),
        KnownMessage("failed to close old backend", since: "3.4"),
        KnownMessage("close backend error", through: "3.4"),
        KnownMessage("fatal error: concurrent map", by: .system),
        KnownMessage("fatal error: all goroutines are asleep", by: .system),
        KnownMessage("fatal error: found bad pointer in Go heap", by: .system),
      ],
      "A check inside etcd failed, and neither a setting nor damage on disk explains it: this is a "
        + "bug, or the machine has faulty memory.",
      advice: [
        Advice(
          "Start etcd again. If this happens again, use the newest patch release of the same minor "
            + "version, and test the machine's memory.",
          ["assay verify DIR"]
        ), .replaceMember,
      ]
    ),
    Explanation(
      "systemd",
      .notice,
      [
        KnownMessage("failed to notify systemd for readiness"),
        KnownMessage("forgot to set Type=notify in systemd service file", through: "3.3"),
      ],
      "etcd runs, but could not notify systemd. It matters only if the unit says `Type=notify`.",
      advice: [.nothing]
    ),
    Explanation(
      "server-stopped",
      .notice,
      [
        KnownMessage("server has stopped; skipping", since: "3.1"),
        KnownMessage("etcdserver: server stopped"),
        KnownMessage("stopped publish because server is", since: "3.4"),
        KnownMessage("aborting cluster version update; server is stopped", since: "3.4"),
        KnownMessage("received … signal; shutting down"),
        KnownMessage("mux: server closed", by: .system),
        KnownMessage("http: Server closed", by: .system),
        KnownMessage("embedded etcd failed. … use of closed network connection", since: "3.6"),
        KnownMessage("server is stopping", by: .system),
      ],
      "etcd was told to stop, which also ended the requests in progress. Something sent it a "
        + "signal: systemd, the kubelet after a failed liveness probe, or a person. 3.6 and later log "
        + "errors about their closed listeners at every stop.",
      advice: [
        Advice(
          "If nobody stopped it, look for a failed probe: a slow disk makes `/health` too slow.",
          ["journalctl -u kubelet | grep -i etcd"]
        ), .fasterDisk,
      ]
    ),
  ]
}
