internal import Findings

/// Messages about cluster membership.
extension Catalogue {
  static let membershipMessages: [Explanation] = [
    Explanation(
      "member-already-bootstrapped",
      .error,
      [KnownMessage("member … has already been bootstrapped")],
      "The data directory is empty, but the cluster already knows this member: its data was lost, "
        + "or the wrong directory is mounted. A member that has lost its WAL must not vote, so "
        + "etcd does not start.",
      check: "etcdctl --endpoints ENDPOINT member list -w table",
      advice: [
        Advice(
          "If the old directory still exists, start etcd on that one. If the other members have no "
            + "quorum, verify their directories together first.",
          ["assay verify DIR"]
        ), .replaceMember,
      ]
    ),
    Explanation(
      "member-removed",
      .error,
      [
        KnownMessage("the member has been permanently removed from the cluster"),
        KnownMessage("data-dir used by this member must be removed"),
        KnownMessage("rejected Raft message from removed member", since: "3.4"),
        KnownMessage("reject message from removed member", through: "3.4"),
        KnownMessage("rejected stream from remote peer because it was removed", since: "3.4"),
        KnownMessage("rejected the stream from peer … since it was removed", through: "3.4"),
        KnownMessage("membership: ID removed", since: "3.0"),
      ],
      "This member was removed from the cluster, by an operator or by a tool such as kubeadm. Its "
        + "id can never come back; a new member at the same address gets another one.",
      check: "etcdctl --endpoints ENDPOINT member list -w table",
      advice: [
        Advice("If it should belong to the cluster, add it as a new member.", Advice.joinAnew),
        .checkFiles,
      ]
    ),
    Explanation(
      "cluster-id-mismatch",
      .error,
      [
        KnownMessage("cluster ID mismatch"),
        KnownMessage("request cluster ID mismatch"),
        KnownMessage("request sent was ignored (cluster ID mismatch", through: "3.4"),
        KnownMessage(
          "request sent was ignored by remote peer due to cluster ID mismatch",
          since: "3.4"
        ),
        KnownMessage("request sent was ignored due to cluster ID mismatch", since: "3.5"),
      ],
      "Two members that talk to each other belong to different clusters. Usually one of them was "
        + "started on an empty directory with `--initial-cluster-state new`, was restored with "
        + "another `--initial-cluster-token` or member list, or has an address that an old cluster "
        + "still uses. OTHER is the directory of the other member, such as ssh://HOST/DIR.",
      findings: ["N6", "C8"],
      check: "assay verify DIR OTHER",
      advice: [
        Advice(
          "Compare the cluster ids of all members. Those that differ from the cluster you want to "
            + "keep must be replaced; after a restore, restore all again with the same values of "
            + "`--initial-cluster` and `--initial-cluster-token`.",
          ["assay verify DIR -w json | grep -o '\"clusterID\":\"[^\"]*\"'"]
        ), .compareMembers,
      ],
      threads: ["etcd#7540", "gardener/etcd-druid#1022"]
    ),
    Explanation(
      "member-unknown",
      .error,
      [
        KnownMessage("failed to find local ID … in cluster", since: "3.4"),
        KnownMessage("failed to find remote peer in cluster", since: "3.4"),
        KnownMessage("failed to find member … in cluster", through: "3.4"),
        KnownMessage("peer … failed to find local node", since: "3.1"),
        KnownMessage("remote member … could not recognize local member", through: "2.3"),
        KnownMessage("error sender not found"),
        KnownMessage("ignored streaming request; ID mismatch", since: "3.4"),
        KnownMessage("streaming request ignored (ID mismatch", through: "3.4"),
        KnownMessage("rejected Raft message to mismatch member", since: "3.4"),
        KnownMessage("rejected message to mismatch member", since: "3.4", through: "3.4"),
      ],
      "A member talks to one that does not know it under its id. It was removed and added again, "
        + "or its address now belongs to another member. Right after `member add` this passes by "
        + "itself.",
      findings: ["C8", "C5"],
      check: "etcdctl --endpoints ENDPOINT member list -w table",
      advice: [
        Advice(
          "If it lasts, compare the ids in the list with the member id of each directory.",
          ["assay verify DIR"]
        ), .replaceMember,
      ]
    ),
    Explanation(
      "join-members-differ",
      .error,
      [
        KnownMessage("member count is unequal"),
        KnownMessage("error validating peerURLs"),
        KnownMessage("unmatched member while checking PeerURLs", through: "3.4.0"),
        KnownMessage("PeerURLs: no match found for existing member", since: "3.4"),
      ],
      "The member joins a running cluster, and its `--initial-cluster` is not what that cluster "
        + "has: a member is missing or too many, or a peer URL is written in another way. The new "
        + "member must have been added before it starts.",
      check: "etcdctl --endpoints ENDPOINT member list -w table",
      advice: [
        Advice(
          "Add the member if it is not in the list, and start it with exactly the "
            + "`--initial-cluster` that `member add` prints.",
          ["etcdctl --endpoints ENDPOINT member add NAME --peer-urls=URL"]
        )
      ]
    ),
    Explanation(
      "join-no-answer",
      .error,
      [
        KnownMessage("cannot fetch cluster info from peer urls"),
        KnownMessage("could not retrieve cluster information from the given URLs"),
        KnownMessage("failed to get cluster response", since: "3.4"),
        KnownMessage("could not get cluster response from", through: "3.4"),
        KnownMessage("failed to get raft cluster member(s) from the given URLs", since: "3.1"),
      ],
      "This member has no data yet and should join a running cluster, but none of the other "
        + "members answered at its peer URL.",
      check: "curl -ksS PEER/members",
      advice: [
        Advice(
          "Start the other members first, and open their peer port to this machine. For a whole "
            + "new cluster use `--initial-cluster-state new`."
        ), .findQuorum,
      ]
    ),
    Explanation(
      "reconfigure-refused",
      .warning,
      [
        KnownMessage("etcdserver: re-configuration failed due to not enough started members"),
        KnownMessage("etcdserver: unhealthy cluster", since: "3.0"),
        KnownMessage("not enough started members, rejecting", since: "3.1", through: "3.4"),
        KnownMessage(
          "not healthy for reconfigure, rejecting member add",
          since: "3.1",
          through: "3.4"
        ),
        KnownMessage("reconfigure breaks active quorum", since: "3.1"),
        KnownMessage("not enough healthy members", since: "3.4"),
        KnownMessage("started member will be less than quorum", since: "3.4"),
        KnownMessage(
          "the number of started member … will be less than the quorum number",
          through: "3.4"
        ),
      ],
      "The change of the membership was refused, as it could take away the quorum: a member is "
        + "down, was added and never started, or has just started.",
      check: "etcdctl --endpoints ENDPOINTS endpoint status -w table",
      advice: [
        Advice(
          "Start the members that are down, or remove one that will not come back before you add "
            + "its successor.",
          ["etcdctl --endpoints ENDPOINT member list -w table"]
        ), .goOnAlone,
      ]
    ),
    Explanation(
      "learner",
      .warning,
      [
        KnownMessage(
          "etcdserver: can only promote a learner member which is in sync with leader",
          since: "3.4"
        ),
        KnownMessage("can only promote a learner member", since: "3.4"),

        KnownMessage("etcdserver: rpc not supported for learner", since: "3.4"),
        KnownMessage("rejecting promote learner: learner is not ready", since: "3.6"),
      ],
      "A learner receives the WAL but does not vote, and it refuses most requests. It can be "
        + "promoted once it has caught up.",
      check: "etcdctl --endpoints ENDPOINT member list -w table",
      advice: [
        Advice(
          "Wait, then promote it. Send requests to another member meanwhile. If a promoted member "
            + "is a learner again after an upgrade to 3.6, the database had missed the promotion.",
          ["etcdctl --endpoints ENDPOINT member promote ID", "assay verify DIR"]
        )
      ],
      threads: ["etcd#19557"]
    ),
    Explanation(
      "learners-too-many",
      .error,
      [KnownMessage("too many learner members in cluster", since: "3.4")],
      "A cluster takes one learner, unless a flag allows more. Since 3.6, etcd also exits at its "
        + "start if its files list more learners than that.",
      advice: [
        Advice(
          "If etcd exits with this, start it with --max-learners and the number of its learners.",
          ["assay cluster members DIR", "assay verify DIR"]
        ),
        Advice(
          "If `member add` fails with this, first promote or remove the learner that is there.",
          ["etcdctl --endpoints ENDPOINT member list -w table"]
        ),
      ]
    ),
    Explanation(
      "member-exists",
      .warning,
      [
        KnownMessage("etcdserver: Peer URLs already exists"),
        KnownMessage("etcdserver: member ID already exist"),
        KnownMessage("membership: peerURL exists", since: "3.0"),
        KnownMessage("membership: ID exists", since: "3.0"),
        KnownMessage("two member with same name found", since: "3.4"),
        KnownMessage("two members with the given name", through: "3.4"),
      ],
      "The cluster already has a member with that peer URL or id, often an old one at the same "
        + "address.",
      check: "etcdctl --endpoints ENDPOINT member list -w table",
      advice: [
        Advice(
          "Remove the old member first, if it is gone.",
          ["etcdctl --endpoints ENDPOINT member remove ID"]
        )
      ]
    ),
    Explanation(
      "members-damaged",
      .error,
      [
        KnownMessage("couldn't read members from backend", since: "3.5"),
        KnownMessage("failed to parse member id from key", since: "3.5"),
        KnownMessage("unexpected parse member id error", through: "3.4"),
        KnownMessage(
          "unexpected number of keys when getting cluster version from backend",
          since: "3.5"
        ),
        KnownMessage("failed to unmarshal downgrade information", since: "3.5"),
        KnownMessage(
          "unexpected version format of the downgrade target version from backend",
          since: "3.5"
        ),
        KnownMessage("failed to get members from store", since: "3.4"),
        KnownMessage("failed to nodeToMember", since: "3.4"),
        KnownMessage("failed NewURLs", since: "3.4"),
        KnownMessage("failed to update; member unknown", since: "3.4"),
        KnownMessage("error updating attributes of unknown member", through: "3.4"),
        KnownMessage("member should always have some peer url", through: "3.5"),
        KnownMessage("raftAttributes key doesn't exist"),
        KnownMessage("failed to get removed members from store", since: "3.4"),
        KnownMessage("failed to get cluster version from store", since: "3.4", through: "3.6"),
        KnownMessage("when getting cluster version from store", through: "3.4"),
        KnownMessage("failed to save member to", since: "3.5"),
        KnownMessage("failed to delete member from", since: "3.5", through: "3.6"),
        KnownMessage("failed to create removedMember", since: "3.6"),
      ],
      "The database or the newest `.snap` file has a member, a cluster version or a downgrade that "
        + "cannot be decoded.",
      findings: ["C5", "C6", "S2"],
      advice: [.recover]
    ),
  ]
}
