internal import Findings

/// Messages of the consensus protocol.
extension Catalogue {
  static let raftMessages: [Explanation] = [
    Explanation(
      "entries-lost",
      .error,
      [
        KnownMessage(
          "tocommit(…) is out of range [lastIndex(…)]. Was the raft log corrupted, truncated, or lost?"
        ),
        KnownMessage("tocommit(…) is out of range"),
        KnownMessage("state.commit … is out of range"),
      ],
      "This member has lost log entries that it had acknowledged: its WAL ends before what the "
        + "leader, or its own state, says is committed. Usual causes are a volume or directory "
        + "that was replaced by an older copy, and a disk that lost synced writes. The database "
        + "may be intact, but the member must not vote with this WAL, so do not start it on this "
        + "directory. If the directory was emptied or set back as a whole, its files show no damage.",
      findings: ["W6", "C1", "W8", "W5"],
      advice: [.recover, .replaceMember],
      threads: ["etcd#15699", "etcd#13509", "etcd#10817", "etcd#3519"]
    ),
    Explanation(
      "entries-conflict",
      .error,
      [
        KnownMessage("entry … conflict with committed entry [committed(…)]"),
        KnownMessage("after(…) is out of range [committed(…)]"),
      ],
      "The leader sent another entry where this member already has a committed one. So there are "
        + "two histories: members that were restored separately are in one cluster, or a directory "
        + "was replaced by an older copy.",
      findings: ["W5", "C8"],
      advice: [.compareMembers],
      threads: ["etcd#13509"]
    ),
    Explanation(
      "applied-beyond-log",
      .error,
      [
        KnownMessage("applied(…) is out of range [prevApplied(…), committed(…)]"),
        KnownMessage("applying(…) is out of range [prevApplying(…), committed(…)]", since: "3.6"),
        KnownMessage("first index of committed entry[…] should <= appliedi[…]", through: "3.4"),
        KnownMessage("unexpected committed entry index", since: "3.4"),
        KnownMessage("unexpected leader snapshot from outdated index", since: "3.4"),
        KnownMessage("snapshot index […] should > appliedi[…]", through: "3.4"),
      ],
      "What this member has applied does not match what its WAL says is committed: WAL, snapshots "
        + "and database come from different times or members.",
      findings: ["C1", "W6"],
      advice: [.recover]
    ),
    Explanation(
      "log-window",
      .error,
      [
        KnownMessage("slice[…) out of bound"),
        KnownMessage("invalid slice …"),
        KnownMessage("invalid unstable.slice"),
        KnownMessage("unstable.slice[…) out of bound"),
        KnownMessage("entries' hi(…) is out of bound lastindex"),
        KnownMessage("snapshot … is out of bound lastindex"),
        KnownMessage("compact … is out of bound lastindex"),
        KnownMessage("missing log entry [last: …, append at: …]"),
        KnownMessage("entries[…) is unavailable from storage"),
        KnownMessage("requested entry at index is unavailable"),
        KnownMessage("requested index is unavailable due to compaction"),
        KnownMessage("requested index is older than the existing snapshot"),
        KnownMessage("unexpected error when getting the last term"),
        KnownMessage("unexpected error when getting unapplied entries"),
        KnownMessage("unexpected error getting unapplied entries", since: "3.1", through: "3.5"),
        KnownMessage("failed to get snapshot from Raft storage", since: "3.4"),
        KnownMessage("get snapshot from raft storage error", through: "3.4"),
        KnownMessage("failed to compact", since: "3.4"),
        KnownMessage("unexpected compaction error", through: "3.4"),
        KnownMessage("error scanning unapplied entries", since: "3.6"),
      ],
      "etcd looked for an entry that is not in the log in its memory. With an intact directory "
        + "this does not happen: entries are missing between snapshot, log and database.",
      findings: ["W4", "W6", "S4"],
      advice: [.recover],
      threads: ["etcd#5664", "etcd#8935"]
    ),
    Explanation(
      "no-voters",
      .error,
      [
        KnownMessage("removed all voters", since: "3.4"),
        KnownMessage("unable to restore config", since: "3.4"),
        KnownMessage("cannot use none as id"),
        KnownMessage("can't make a zero-voter config joint", since: "3.4"),
        KnownMessage("empty confstate", since: "3.7"),
        KnownMessage("cannot specify both newRaft", through: "3.4"),
        KnownMessage("no peers given; use RestartNode instead", since: "3.4"),
      ],
      "The membership that raft starts from has no voting member, or this member has no id. The "
        + "last voter was removed, or the snapshot, the WAL's metadata or the `members` bucket is "
        + "damaged.",
      findings: ["C5", "C8", "W3", "W8", "W12", "S3"],
      advice: [.recover]
    ),
    Explanation(
      "quorum-lost",
      .error,
      [
        KnownMessage("stepped down to follower since quorum is not active"),
        KnownMessage("no leader at term …; dropping"),
        KnownMessage("etcdserver: no leader"),
        KnownMessage("serving /health false; no leader", since: "3.5"),
        KnownMessage("raft proposal dropped", since: "3.4", as: .context),
      ],
      "The cluster has no leader: too few members run, or they do not reach each other. Nothing "
        + "can be written until more than half of the members are connected. A single line after a "
        + "restart is normal.",
      check: "etcdctl --endpoints ENDPOINTS endpoint status -w table",
      advice: [.findQuorum, .goOnAlone, .restoreBackup]
    ),
    Explanation(
      "heartbeat-late",
      .warning,
      [
        KnownMessage("failed to send out heartbeat on time"),
        KnownMessage("server is likely overloaded", through: "3.4"),
        KnownMessage("A tick missed to fire. Node blocks too long!", since: "3.0"),
      ],
      "The leader could not send its heartbeats in time. The disk was busy, or the machine had no "
        + "CPU time left. If this continues, the followers elect another leader, and writes wait "
        + "until then.",
      check: "curl -s ENDPOINT/metrics | grep etcd_disk_wal_fsync_duration_seconds",
      advice: [
        .fasterDisk,
        Advice(
          "Move other load to another machine, or give etcd a higher priority for disk and CPU."
        ),
      ]
    ),
    Explanation(
      "membership-change-pending",
      .warning,
      [
        KnownMessage(
          "cannot campaign at term … since there are still … pending configuration changes",
          since: "3.1"
        ),
        KnownMessage("is unpromotable and can not campaign", since: "3.4"),
        KnownMessage("more than one voter changed without entering joint config", since: "3.4"),
      ],
      "This member cannot become leader yet: it has not applied all membership changes, it is a "
        + "learner, or it was removed.",
      check: "etcdctl --endpoints ENDPOINT member list -w table",
      advice: [.findQuorum]
    ),
    Explanation(
      "election-normal",
      .notice,
      [
        KnownMessage("is starting a new election at term"),
        KnownMessage("became leader at term"),
        KnownMessage("lost leader … at term"),
        KnownMessage("elected leader … at term"),
        KnownMessage("changed leader from … to"),
        KnownMessage("became follower at term"),
        KnownMessage("lease is not expired (remaining ticks: …)", since: "3.0"),
        KnownMessage("found conflict at index … existing term: …, conflicting term: …"),
        KnownMessage("raft: stopped"),
        KnownMessage("raft: cannot step as peer not found"),
      ],
      "This is normal for raft: elections, and uncommitted entries of an old leader that a new one "
        + "replaces. If elections continue for more than a few seconds, the cluster has no quorum, "
        + "or a disk or the network is slow.",
      advice: [.nothing]
    ),
  ]
}
