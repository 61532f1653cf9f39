internal import Applying
internal import EtcdMessages

/// The permission that a request needs while authentication is enabled.
///
/// > Source: wire.md §4.1, §6, §7, §8; `server/etcdserver/api/v3rpc`, `authMaintenanceServer`, and
/// > `server/etcdserver/v3_server.go`, `requireAuthInfo`, in the releases of etcd.
enum Access: Equatable {
  /// None; even an invalid token is accepted.
  case open
  /// Depends on the request; checked when its log entry is applied.
  case atApply
  /// Any user.
  case user
  /// Role `root`.
  case admin
}

extension ClientRequest {
  /// Returns the permission that a release requires; later patch releases check more.
  func access(in rules: ApplyRules) -> Access {
    let isHardened = rules.isSince((4, 42), (5, 28), (6, 9))
    switch self {
    case .request(.authenticate), .request(.v2): return .open
    case .request(.alarm(let alarm)):
      guard isHardened else { return .atApply }
      let isOpenToUsers = rules.isSince((4, 43), (5, 29), (6, 10))
      return alarm.action == .get && isOpenToUsers ? .user : .admin
    case .request(.compaction): return isHardened ? .admin : .atApply
    case .request(.leaseGrant), .request(.leaseRevoke): return isHardened ? .user : .atApply
    case .request, .awaitToken: return .atApply
    case .keepAlive, .leases: return isHardened ? .user : .open
    case .timeToLive(let request):
      return isHardened || request.keys && rules.checksLeaseKeys ? .user : .open
    case .members: return rules.isSince((4, 43), (5, 29), (6, 10)) ? .user : .open
    case .addMember, .removeMember, .updateMember, .promoteMember: return .admin
    case .hash, .hashKV, .snapshot, .defragment: return .admin
    case .downgrade: return rules.isSince((5, 28), (6, 0)) ? .admin : .open
    case .moveLeader: return rules.isSince((4, 42), (5, 28), (6, 0)) ? .admin : .open
    case .status:
      if rules.isSince((5, 32), (6, 12)) { return .user }
      return rules.isSince((4, 42), (5, 28), (6, 0)) ? .admin : .open
    }
  }

  /// Whether servers up to 3.5 send the internal error text if permission is denied.
  var isMaintenance: Bool {
    switch self {
    case .hash, .hashKV, .snapshot, .defragment: true
    case _: false
    }
  }
}

extension ApplyRules {
  /// Whether listing the keys of a lease needs permission to read them.
  fileprivate var checksLeaseKeys: Bool { isSince((4, 26), (5, 9)) }
}
