/// Problems that only a comparison of several members shows (family N).
extension Problem {
  /// Two members have different entries at an index where the cluster can have only one.
  package static let logsDiffer = Problem(
    "members.logs-differ",
    "N1",
    "entry differs from the one in another member's WAL",
    .error,
    .members,
    consequence: "each member applies its own entry, and they serve different data; etcd never "
      + "repairs an entry that it has committed, or that has the leader's index and term",
    references: ["etcd#13766"],
    redacts: .details
  )
  /// A member was restored from a backup while the others continued.
  package static let restoredAlone = Problem(
    "members.restored-alone",
    "N8",
    "member was restored from a backup, and the others were not",
    .error,
    .members,
    consequence: "its rows already have changes that its WAL has not reached: the leader sends it "
      + "those entries, it applies them a second time, and from then on its data differ; while the "
      + "old leader runs, it panics with \"tocommit(…) is out of range\" instead",
    references: ["etcd#13766"],
    redacts: .details
  )
  /// The revisions of two databases differ by more or less than the entries between them explain.
  package static let revisionsDiffer = Problem(
    "members.revisions-differ",
    "N2",
    "revision does not fit the revisions of the other members",
    .error,
    .members,
    consequence: "an entry was applied twice or skipped, or the database came from elsewhere; the "
      + "member serves other revisions than the rest",
    references: ["etcd#13766"],
    redacts: .details
  )
  /// The first row in which a member's database differs from the others.
  package static let rowsDiffer = Problem(
    "members.rows-differ",
    "N2",
    "row differs from that of the other members",
    .error,
    .members,
    consequence: "reads return other data on this member; a corruption check raises the alarm "
      + "CORRUPT, and the cluster refuses writes",
    references: ["etcd#13766", "etcd#18337"],
    redacts: .details
  )
  /// A lease, user, role, member, alarm or version is not the same on all members.
  package static let bucketsDiffer = Problem(
    "members.state-differs",
    "N2",
    "lease, user, role, member, alarm or version differs from the other members'",
    .warning,
    .members,
    consequence:
      "the cluster gives other answers after the next change of leader, or after a restart",
    references: ["etcd#11651", "etcd#13205", "etcd#19557"],
    redacts: .details
  )
  /// Fewer members than a quorum have some committed entries.
  package static let commitOnMinority = Problem(
    "members.commit-on-minority",
    "N3",
    "committed entries are missing on a quorum of the members",
    .error,
    .members,
    consequence: "the members without them can elect a leader, and acknowledged writes are lost",
    references: ["etcd#15699", "etcd#13509"],
    redacts: .details
  )
  /// A backup has entries that a quorum of the members lacks.
  package static let behindBackup = Problem(
    "members.behind-backup",
    "N3",
    "backup has writes that the members lack",
    .error,
    .members,
    consequence: "etcd starts without the writes that only the backup has, as after a disk or a "
      + "virtual machine was rolled back",
    redacts: .details
  )
  /// An older state of a member, whose newer state is in another directory.
  package static let olderCopy = Problem(
    "members.older-copy",
    "N4",
    "older copy of a member",
    .warning,
    .members,
    consequence: "if it is started instead of the newer one, the member has forgotten entries and "
      + "votes that others rely on, and committed writes can be lost",
    references: ["etcd#13509"],
    redacts: .details
  )
  /// Two directories with the same state of one member.
  package static let sameCopy = Problem(
    "members.same-copy",
    "N4",
    "copy of a member",
    .notice,
    .members,
    consequence: "never start more than one of the two",
    redacts: .details
  )
  /// Two directories that continued one member in different ways.
  package static let secondHistory = Problem(
    "members.second-history",
    "N4",
    "two copies of a member ran and wrote different entries",
    .error,
    .members,
    consequence: "two servers acted as one member: it voted and acknowledged entries twice, and "
      + "what it acknowledged can differ",
    redacts: .details
  )
  /// The votes on disk are too few for the winner of an election.
  package static let voteMissing = Problem(
    "members.vote-forgotten",
    "N5",
    "a member has forgotten its vote",
    .error,
    .members,
    consequence: "it can vote twice in one term, which allows two leaders; an old directory was "
      + "copied back, or the disk lost writes that it had confirmed",
    references: ["etcd#13509"],
    redacts: .details
  )
  /// A member has another cluster id.
  package static let foreignCluster = Problem(
    "members.other-cluster",
    "N6",
    "member of another cluster",
    .error,
    .members,
    consequence: "the members ignore each other: \"cluster ID mismatch\"",
    references: ["etcd#7540"],
    redacts: .details
  )
  /// A member was removed from its cluster.
  package static let removedMember = Problem(
    "members.removed",
    "N7",
    "member was removed from the cluster",
    .warning,
    .members,
    consequence:
      "the other members reject it, and it stops; it can only be replaced by a new member",
    redacts: .details
  )
}
