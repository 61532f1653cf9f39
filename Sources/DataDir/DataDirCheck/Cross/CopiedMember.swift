internal import EtcdMessages
internal import SchemaFormat

/// A copy that `etcdctl backup` or `etcdutl backup` made, and that no server has used yet.
///
/// These tools remove the members from the log, so the owner of the copy is not a member. 3.5 adds
/// a placeholder, whose URL says what to do. 3.4 makes new ids for owner and cluster, which are
/// consecutive numbers. A server that is started with `--force-new-cluster` makes the owner a
/// member.
///
/// > Source: `etcdutl/etcdutl/backup_command.go`, etcd v3.5.16; `etcdctl/ctlv2/command/backup_command.go`,
/// > v3.4.23; `pkg/idutil/id.go`.
struct CopiedMember: Equatable, Sendable {
  /// Recognizes a copy; nil if the directory is not one, or if a server has already used it.
  init?(wal: WALReport?, snap: SnapReport?, backend: BackendFacts?) {
    guard let wal, let metadata = wal.metadata else { return nil }
    var members = MembershipState(snap: snap, wal: wal, backend: backend)
    let voters = snap?.loaded?.confState.map { MembershipIDs($0).all } ?? []
    for entry in wal.keptEntries { _ = members.apply(entry.payload) }
    let owner = metadata.nodeID
    guard members.members[owner] == nil, !voters.contains(owner) else { return nil }
    let rows = Array(members.members.values) + (backend?.memberRows ?? [])
    let hasNewIDs =
      owner >> 48 == 0 && owner >> 16 != 0 && metadata.clusterID == owner + 1
    guard hasNewIDs || rows.contains(where: \.standsForCopy) else { return nil }
  }
}

extension DirectoryParts {
  /// Whether the directory is a copy that needs `--force-new-cluster` once.
  package var isCopy: Bool { CopiedMember(wal: wal, snap: snap, backend: backend) != nil }
}

extension MemberRecord {
  /// Whether the record is the placeholder that `etcdutl backup` adds.
  var standsForCopy: Bool {
    name == "etcdctl-v2-backup" || peerURLs == ["http://use-flag--force-new-cluster:2080"]
  }
}
