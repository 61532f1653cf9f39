internal import DataDirCheck
internal import EtcdMessages
internal import Findings
internal import ProtoWire
internal import SchemaFormat

/// Log, snapshots and database that contradict each other (family C).
extension DamageRecipe {
  private static let learner = MemberRecord(
    id: 0x3c,
    peerURLs: ["http://10.0.0.60:2380"],
    isLearner: true
  )
  private static let stranger = MemberRecord(id: 0x4d, peerURLs: ["http://10.0.0.77:2380"])

  /// Damage to the consistent index and its term.
  private static let index: [DamageRecipe] = [
    DamageRecipe(.indexBeyondLog, .error, "the database is ahead of the log") { image in
      image.set("meta", MetaKey.consistentIndex.rawValue, bigEndian(13))
    },
    DamageRecipe(.indexTerm, .error, "the term of the consistent index is not that of the entry") {
      image in
      image.set("meta", MetaKey.term.rawValue, bigEndian(3))
    },
    DamageRecipe(.indexMalformed, .error, "the consistent index has seven bytes") { image in
      image.set("meta", MetaKey.consistentIndex.rawValue, Array(bigEndian(12).dropFirst()))
    },
    DamageRecipe(.indexMissing, .error, "there are rows but no consistent index") { image in
      image.remove("meta", MetaKey.consistentIndex.rawValue)
    },
  ]

  /// Damage to leases.
  private static let leases: [DamageRecipe] = [
    DamageRecipe(.leaseMissing, .warning, "a key names a lease that does not exist") { image in
      let row = KeyValue.with {
        $0.key = Array("key-8".utf8)
        $0.value = Array("value of 8".utf8)
        $0.createRevision = 8
        $0.modRevision = 8
        $0.version = 1
        $0.lease = 0x77
      }
      image.buckets["key"]?[RevisionKey(revision: Revision(main: 8)).encoded] =
        row.encoded(as: .gogo)
    },
    DamageRecipe(.leaseRow, .warning, "a lease has the key of another id") { image in
      let lease = Lease.with {
        $0.id = 5
        $0.ttl = 60
      }
      image.buckets["lease"]?[bigEndian(6)] = lease.encoded(as: .gogo)
    },
    DamageRecipe(.leaseMalformed, .error, "a lease does not decode") { image in
      image.buckets["lease"]?[bigEndian(6)] = [0x08]
    },
  ]

  /// Damage to users and roles.
  private static let auth: [DamageRecipe] = [
    DamageRecipe(.authMalformed, .error, "a user does not decode") { image in
      image.set("authUsers", "alice", [0x0a, 0x7f])
    },
    DamageRecipe(.authReference, .warning, "a user has a role that does not exist") { image in
      let user = AuthUser.with {
        $0.name = Array("alice".utf8)
        $0.roles = ["dev"]
        $0.options = AuthUserAddOptions()
      }
      image.set("authUsers", "alice", user.encoded(as: .gogo))
    },
    DamageRecipe(.authReference, .error, "authentication is on, but there is no user root") {
      image in
      image.set("auth", AuthKey.authEnabled.rawValue, [1])
    },
    DamageRecipe(.authMalformed, .error, "authEnabled is neither 0 nor 1") { image in
      image.set("auth", AuthKey.authEnabled.rawValue, [2])
    },
    DamageRecipe(.authReference, .warning, "a permission's range is empty") { image in
      let permission = AuthPermission.with {
        $0.key = Array("b".utf8)
        $0.rangeEnd = Array("a".utf8)
      }
      let role = AuthRole.with {
        $0.name = Array("dev".utf8)
        $0.keyPermission = [permission]
      }
      image.set("authRoles", "dev", role.encoded(as: .gogo))
    },
  ]

  /// Damage to members and ConfState.
  private static let members: [DamageRecipe] = [
    DamageRecipe(.membersDiffer, .warning, "a learner's promotion never reached the database") {
      image in
      image.set(learner)
    },
    DamageRecipe(.membersDiffer, .warning, "a member is missing in the database") { image in
      image.remove("members", "3c")
    },
    DamageRecipe(.memberZombie, .warning, "a removed member is still in the database") { image in
      image.set(stranger)
      image.set("members_removed", stranger.idText, Array("removed".utf8))
    },
    DamageRecipe(.memberZombie, .warning, "a removed member is still in a 3.6 database") { image in
      image.set("meta", MetaKey.storageVersion.rawValue, Array("3.6.0".utf8))
      image.set(stranger)
      image.set("members_removed", stranger.idText, Array("removed".utf8))
    },
    DamageRecipe(.memberMalformed, .error, "a member does not decode") { image in
      image.set("members", "2b", Array("{\"id\":".utf8))
    },
    DamageRecipe(.confStateDiffers, .warning, "the ConfState of the database lacks a voter") {
      image in
      let state = ConfState(voters: [0x1a, 0x2b])
      image.set("meta", MetaKey.confState.rawValue, ConfStateRecord.encode(state))
    },
    DamageRecipe(
      .memberForeign,
      .warning,
      "the log belongs to a member that the cluster does not have"
    ) {
      image in
      image.metadata = MemberMetadata(nodeID: 0x4d, clusterID: 0xc1)
      image.setVotes(0x4d)
    },
    DamageRecipe(.copiedMember, .warning, "a copy that `etcdctl backup` of 3.4 made") { image in
      image.metadata = MemberMetadata(nodeID: 0xa28a_162d_ce01, clusterID: 0xa28a_162d_ce02)
      image.setVotes(0)
    },
    DamageRecipe(.copiedMember, .warning, "a copy that `etcdutl backup` made") { image in
      let owner = MemberImage.members[0].id
      let placeholder = MemberRecord(
        id: 0xa28a_162e_1801,
        peerURLs: ["http://use-flag--force-new-cluster:2080"],
        name: "etcdctl-v2-backup"
      )
      image.purge(before: 11)
      image.snapFiles = []
      image.firstIndexInName = 0
      let state = ConfState(voters: [placeholder.id])
      let bytes = MemberImage.snapshot(index: 10, confState: state, members: [placeholder])
      image.setSnapshot(index: 10, bytes: bytes)
      image.records.insert(.snapshot(WALSnapshot(index: 10, term: 2, confState: state)), at: 0)
      image.buckets["members"] = [Array(placeholder.idText.utf8): placeholder.encoded]
      image.metadata = MemberMetadata(nodeID: owner, clusterID: 0xc1)
    },
    DamageRecipe(.databaseForeign, .warning, "the database has only members of another cluster") {
      image in
      for member in MemberImage.members { image.remove("members", member.idText) }
      image.set(stranger)
    },
    DamageRecipe(.memberUnnamed, .error, "the log's cluster id is zero") { image in
      image.metadata = MemberMetadata(nodeID: 0x1a, clusterID: 0)
    },
  ]

  /// Damage to versions and alarms, and states that need attention.
  private static let cluster: [DamageRecipe] = [
    DamageRecipe(.clusterMalformed, .warning, "the cluster version does not parse") { image in
      image.set("cluster", ClusterKey.clusterVersion.rawValue, Array("3.x".utf8))
    },
    DamageRecipe(.clusterVersion, .warning, "the cluster version is not that of the log") { image in
      image.set("cluster", ClusterKey.clusterVersion.rawValue, Array("3.4.0".utf8))
    },
    DamageRecipe(.noSpaceAlarm, .warning, "the database is full") { image in
      let alarm = AlarmMember.with {
        $0.memberID = 0x1a
        $0.alarm = .noSpace
      }
      image.buckets["alarm"]?[alarm.encoded(as: .gogo)] = []
    },
    DamageRecipe(.corruptAlarm, .warning, "a CORRUPT alarm is active") { image in
      let alarm = AlarmMember.with {
        $0.memberID = 0x1a
        $0.alarm = .corrupt
      }
      image.buckets["alarm"]?[alarm.encoded(as: .gogo)] = []
    },
    DamageRecipe(.unknownAlarm, .warning, "an alarm has no type") { image in
      image.buckets["alarm"]?[AlarmMember.with { $0.memberID = 0x1a }.encoded(as: .gogo)] = []
    },
    DamageRecipe(.downgradeActive, .error, "a downgrade to 3.4 has started") { image in
      let downgrade = DowngradeRecord(targetVersion: "3.4.0", enabled: true)
      image.set("cluster", ClusterKey.downgrade.rawValue, downgrade.encoded)
    },
    DamageRecipe(.downgradeActive, .notice, "a downgrade to the server's own version") { image in
      let downgrade = DowngradeRecord(targetVersion: "3.5.0", enabled: true)
      image.set("cluster", ClusterKey.downgrade.rawValue, downgrade.encoded)
    },
    DamageRecipe(.termLeftover, .warning, "3.4 runs on a database of 3.5") { image in
      image.agree(on: "3.4.0")
      image.set("meta", MetaKey.term.rawValue, bigEndian(9))
    },
    DamageRecipe(.startFails, .error, "the member was removed from the cluster") { image in
      image.append(.removeNode, 0x1a)
    },
    DamageRecipe(.votersNeverStarted, .warning, "three added voters never started") { image in
      let ids: [UInt64] = [0x4d, 0x5e, 0x6f]
      for id in ids {
        let member = MemberRecord(id: id, peerURLs: ["http://127.0.0.1:\(id)"])
        image.append(.addNode, id, member)
        image.set(member)
      }
      image.setVoters(MemberImage.members.map(\.id) + ids)
    },
    DamageRecipe(.noVoter, .error, "the first start ended before its first entry") { image in
      image.records = []
      image.snapFiles = []
      image.buckets = image.buckets.mapValues { _ in [:] }
    },
    DamageRecipe(.storageVersion, .warning, "the storage version does not parse") { image in
      image.set("meta", MetaKey.storageVersion.rawValue, Array("3.6".utf8))
    },
    DamageRecipe(.schemaFields, .warning, "the term is missing") { image in
      image.remove("meta", MetaKey.term.rawValue)
    },
    DamageRecipe(.schemaFields, .warning, "the name of a key in bucket meta is damaged") { image in
      image.set("meta", "tern", bigEndian(2))
    },
  ]

  /// Every recipe of family C.
  package static let cross: [DamageRecipe] = index + leases + auth + members + cluster
}
