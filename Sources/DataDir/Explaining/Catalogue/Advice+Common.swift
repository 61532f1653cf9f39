/// Recovery procedures that many explanations share, in the order in which they are usually tried.
///
/// `assay verify` prints the same procedures, with the names and paths of the directory filled in.
/// `Tests/ParityTests` runs each of them on real servers.
extension Advice {
  /// The options without which clients that keep a cache miss a restore.
  static let bump = " --bump-revision 1000000000 --mark-compacted"

  /// For one damaged member of a cluster that still works.
  static let replaceMember = Advice(
    "While the other members have a quorum, replace this one: it gets everything from them. First "
      + "stop whatever restarts etcd, and give that the two flags of the last command. "
      + "CLUSTER is what `member add` prints as ETCD_INITIAL_CLUSTER; repeat that command for some "
      + "seconds if it is refused.",
    [
      "etcdctl --endpoints ENDPOINT member remove ID",
      "assay member set-aside DIR",
      "etcdctl --endpoints ENDPOINT member add NAME --peer-urls=URL",
      "rmdir DIR/member/snap/db",
      "etcd --name NAME --data-dir DIR --initial-cluster-state existing --initial-cluster CLUSTER",
    ]
  )

  /// For the only remaining member, if its database is intact.
  static let keepDatabase = Advice(
    "If it is the only member left and `assay verify` finds no error in its database, make a new "
      + "cluster from the database.",
    [
      "assay snap restore DIR/member/snap/db --data-dir DIR --in-place --name NAME"
        + " --initial-cluster NAME=URL" + bump,
      "etcd --name NAME --data-dir DIR",
    ],
    loses: "entries of the log that the database has not applied"
  )

  /// The last resort.
  static let restoreBackup = Advice(
    "Otherwise restore a backup, for every member from the same file. CLUSTER is NAME=URL of all "
      + "members.",
    [
      "assay verify BACKUP",
      "assay snap restore BACKUP --data-dir NEW --name NAME --initial-cluster CLUSTER" + bump,
      "etcd --name NAME --data-dir NEW",
    ],
    loses: "everything written after the backup"
  )

  /// For a damaged or lost database if the log is complete.
  static let rebuildDatabase = Advice(
    "Repair the database: if the log is complete, it is written anew from it. The old files stay "
      + "beside the new ones.",
    ["assay repair DIR --in-place", "etcd --name NAME --data-dir DIR"]
  )

  /// For a log that ends in a torn write.
  static let cutTail = Advice(
    "If `assay verify` calls the end of the log a torn tail, and the power was cut, cut it off.",
    ["assay repair DIR --in-place", "etcd --name NAME --data-dir DIR"],
    loses: "nothing after a power cut; otherwise the last writes, if no other member has them"
  )

  /// For a cluster that lost its quorum for good.
  static let forceNewCluster = Advice(
    "If more than half of the members are lost for good, continue with one member, on the best "
      + "directory that is left. Then add new members one at a time.",
    [
      "assay verify DIR", "assay repair DIR --alone --in-place --accept-loss",
      "etcd --name NAME --data-dir DIR",
    ],
    loses: "entries that only the lost members had"
  )

  /// For a database that has reached its quota.
  static let makeRoom = Advice(
    "Compact, defragment each member, then disarm the alarm, in this order. REVISION is the "
      + "revision that the first command prints.",
    [
      "etcdctl --endpoints ENDPOINT endpoint status -w json",
      "etcdctl --endpoints ENDPOINT compact REVISION",
      "etcdctl --endpoints ENDPOINT defrag",
      "etcdctl --endpoints ENDPOINT alarm disarm",
    ],
    loses: "the history before REVISION, but no current key"
  )

  /// For a full disk.
  static let freeDisk = Advice(
    "Free space on the disk: move other files, old backups, `*.broken` files and `db.tmp.*` away, "
      + "but never a `.wal` file. Then start etcd again.",
    ["df -h DIR", "du -sh DIR/member/snap DIR/member/wal"]
  )

  /// For files that etcd's user cannot read or write.
  static let takeOwnership = Advice(
    "Change the owner of the directory, and of everything in it, to the user that etcd runs as.",
    ["chown -R USER DIR", "chmod 700 DIR"]
  )

  /// For a directory that another process has open.
  static let findHolder = Advice(
    "Find the process that has the files open. If it is an etcd that works, let it run; if it "
      + "hangs, stop it. Never copy or delete files to get around a lock.",
    ["fuser -v DIR/member/snap/db"]
  )

  /// For a slow disk.
  static let fasterDisk = Advice(
    "Give etcd a disk of its own, an SSD: the 99th percentile of "
      + "`etcd_disk_wal_fsync_duration_seconds` should stay below 10 ms."
  )

  /// For a cluster without a leader.
  static let findQuorum = Advice(
    "See which members answer, and start the others: more than half of all must run and reach each "
      + "other.",
    ["etcdctl --endpoints ENDPOINT endpoint status --cluster -w table"]
  )

  /// For messages that need no action.
  static let nothing = Advice("Nothing needs to be done.")
}
