internal import Findings

/// Advice that many explanations share.
///
/// What depends on the files is left to `assay verify`. `Tests/ParityTests` runs the commands on
/// real servers.
extension Advice {
  /// The options without which clients that keep a cache miss a restore.
  static let bump = " --bump-revision 1000000000 --mark-compacted"

  /// For damage that the files show.
  static let recover = Advice(.repair)

  /// For a message that the files of the member can cause, too.
  static let checkFiles = Advice(
    "The files of the member can be the cause; check them.",
    ["assay verify DIR"]
  )

  /// For members that may not belong together.
  static let compareMembers = Advice(.choose)

  /// For one member of a cluster that still works, if its files are gone or show no damage.
  static let replaceMember = Advice(
    "While the other members have a quorum, replace this one: it gets everything from them. "
      + "`assay member replace --deployment FILE` does all of it. Without that file, first stop "
      + "whatever restarts etcd. The `rmdir` lifts the lock that the first command sets. Keep your "
      + "usual flags, and change only --initial-cluster-state and --initial-cluster; CLUSTER is what "
      + "the first command prints as ETCD_INITIAL_CLUSTER. The last one makes the learner a voter.",
    joinAnew
  )

  /// The commands that give a member a new id and an empty directory.
  static let joinAnew = [
    "assay member replace DIR --name NAME --endpoints ENDPOINT --no-start --yes",
    "rmdir DIR/member/snap/db",
    "etcd --name NAME --data-dir DIR --initial-cluster-state existing --initial-cluster CLUSTER",
    "assay member replace DIR --name NAME --endpoints ENDPOINT --no-start --yes",
  ]

  /// For a cluster that lost its quorum for good.
  static let goOnAlone = Advice(
    "If more than half of the members are lost for good, one member goes on alone; then add new "
      + "members one at a time. Name all directories and backups that are left after DIR. The "
      + "second command shows the plan, and writes nothing yet.",
    ["assay verify DIR", "assay repair DIR --alone"],
    loses: "entries that only the lost members had"
  )

  /// For a cluster of which no directory is left.
  static let restoreBackup = Advice(
    "If no directory is left, restore a backup, for every member from the same file. CLUSTER is "
      + "NAME=URL of all members.",
    [
      "assay verify BACKUP",
      "assay restore BACKUP --data-dir NEW --name NAME --initial-cluster CLUSTER" + bump,
      "etcd --name NAME --data-dir NEW",
    ],
    loses: "everything written after the backup"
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

  /// Advice to shrink a database offline, if etcd cannot start because of its size.
  static let shrinkStopped = Advice(
    "If the database has many free pages, write a smaller copy of the stopped member, and start etcd "
      + "with that. NEW needs a disk with room.",
    ["assay space DIR", "assay db defrag DIR --output NEW"]
  )

  /// For a full disk.
  static let freeDisk = Advice(
    "Free space on the disk: move other files, old backups, `*.snap.broken` and `db.tmp.*` away, "
      + "but no segment of the WAL, nor its `.broken` copy. Then start etcd again.",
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
      + "other. If too many are lost for good, stop the rest, and verify every directory that is "
      + "left, even a single one or one that does not start: `assay verify DIR [ssh://HOST/DIR]...` "
      + "says how to go on.",
    ["etcdctl --endpoints ENDPOINTS endpoint status -w table"]
  )

  /// For messages that need no action.
  static let nothing = Advice(.nothing)
}
