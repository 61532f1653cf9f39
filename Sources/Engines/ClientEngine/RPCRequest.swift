package import EtcdMessages
package import ProtoWire

/// A request that has one response.
///
/// > Source: wire.md §1.
package protocol RPCRequest: ProtoMessage {
  /// Type of the response.
  associatedtype Response: ProtoMessage
  /// The method that takes the request.
  var method: RPCMethod { get }
}

/// A method as a client sees it.
package struct RPCMethod: Sendable {
  /// Its path, such as `/etcdserverpb.KV/Put`.
  package var path: String
  /// Whether it does no harm if a server carries out the request twice.
  package var isRepeatable: Bool
  /// Whether the method takes a stream, which must stay open until the response has come.
  var isStream = false

  /// Path of the stream of watches.
  package static let watchPath = "/etcdserverpb.Watch/Watch"
  /// Path of the stream of renewals.
  package static let keepAlivePath = "/etcdserverpb.Lease/LeaseKeepAlive"
  /// Path of the stream with a backup.
  package static let snapshotPath = "/etcdserverpb.Maintenance/Snapshot"
  /// Path of the stream with the leaders of an election.
  package static let observePath = "/v3electionpb.Election/Observe"

  fileprivate static func read(_ path: String) -> Self { Self(path: path, isRepeatable: true) }
  fileprivate static func write(_ path: String) -> Self { Self(path: path, isRepeatable: false) }
}

extension TxnRequest: RPCRequest {
  package typealias Response = TxnResponse
  package var method: RPCMethod {
    RPCMethod(path: "/etcdserverpb.KV/Txn", isRepeatable: writtenKeys.isEmpty)
  }

  /// The keys that any branch puts or deletes.
  package var writtenKeys: [KeyInterval] {
    (success + failure).flatMap { operation -> [KeyInterval] in
      switch operation.request {
      case .range, nil: []
      case .put(let put): [.key(put.key)]
      case .deleteRange(let delete): [KeyInterval(key: delete.key, rangeEnd: delete.rangeEnd)]
      case .txn(let nested): nested.writtenKeys
      }
    }
  }
}

extension LeaseKeepAliveRequest: RPCRequest {
  package typealias Response = LeaseKeepAliveResponse
  package var method: RPCMethod {
    RPCMethod(path: RPCMethod.keepAlivePath, isRepeatable: true, isStream: true)
  }
}

extension RangeRequest: RPCRequest {
  package typealias Response = RangeResponse
  package var method: RPCMethod { .read("/etcdserverpb.KV/Range") }
}

extension PutRequest: RPCRequest {
  package typealias Response = PutResponse
  package var method: RPCMethod { .write("/etcdserverpb.KV/Put") }
}

extension DeleteRangeRequest: RPCRequest {
  package typealias Response = DeleteRangeResponse
  package var method: RPCMethod { .write("/etcdserverpb.KV/DeleteRange") }
}

extension CompactionRequest: RPCRequest {
  package typealias Response = CompactionResponse
  package var method: RPCMethod { .write("/etcdserverpb.KV/Compact") }
}

extension LeaseGrantRequest: RPCRequest {
  package typealias Response = LeaseGrantResponse
  package var method: RPCMethod { .write("/etcdserverpb.Lease/LeaseGrant") }
}

extension LeaseRevokeRequest: RPCRequest {
  package typealias Response = LeaseRevokeResponse
  package var method: RPCMethod { .write("/etcdserverpb.Lease/LeaseRevoke") }
}

extension LeaseTimeToLiveRequest: RPCRequest {
  package typealias Response = LeaseTimeToLiveResponse
  package var method: RPCMethod { .read("/etcdserverpb.Lease/LeaseTimeToLive") }
}

extension LeaseLeasesRequest: RPCRequest {
  package typealias Response = LeaseLeasesResponse
  package var method: RPCMethod { .read("/etcdserverpb.Lease/LeaseLeases") }
}

extension MemberAddRequest: RPCRequest {
  package typealias Response = MemberAddResponse
  package var method: RPCMethod { .write("/etcdserverpb.Cluster/MemberAdd") }
}

extension MemberRemoveRequest: RPCRequest {
  package typealias Response = MemberRemoveResponse
  package var method: RPCMethod { .write("/etcdserverpb.Cluster/MemberRemove") }
}

extension MemberUpdateRequest: RPCRequest {
  package typealias Response = MemberUpdateResponse
  package var method: RPCMethod { .write("/etcdserverpb.Cluster/MemberUpdate") }
}

extension MemberPromoteRequest: RPCRequest {
  package typealias Response = MemberPromoteResponse
  package var method: RPCMethod { .write("/etcdserverpb.Cluster/MemberPromote") }
}

extension MemberListRequest: RPCRequest {
  package typealias Response = MemberListResponse
  package var method: RPCMethod { .read("/etcdserverpb.Cluster/MemberList") }
}

extension StatusRequest: RPCRequest {
  package typealias Response = StatusResponse
  package var method: RPCMethod { .read("/etcdserverpb.Maintenance/Status") }
}

extension DowngradeRequest: RPCRequest {
  package typealias Response = DowngradeResponse
  package var method: RPCMethod { .write("/etcdserverpb.Maintenance/Downgrade") }
}

extension HashRequest: RPCRequest {
  package typealias Response = HashResponse
  package var method: RPCMethod { .read("/etcdserverpb.Maintenance/Hash") }
}

extension HashKVRequest: RPCRequest {
  package typealias Response = HashKVResponse
  package var method: RPCMethod { .read("/etcdserverpb.Maintenance/HashKV") }
}

extension AlarmRequest: RPCRequest {
  package typealias Response = AlarmResponse
  package var method: RPCMethod { .write("/etcdserverpb.Maintenance/Alarm") }
}

extension DefragmentRequest: RPCRequest {
  package typealias Response = DefragmentResponse
  package var method: RPCMethod { .write("/etcdserverpb.Maintenance/Defragment") }
}

extension AuthEnableRequest: RPCRequest {
  package typealias Response = AuthEnableResponse
  package var method: RPCMethod { .write("/etcdserverpb.Auth/AuthEnable") }
}

extension AuthDisableRequest: RPCRequest {
  package typealias Response = AuthDisableResponse
  package var method: RPCMethod { .write("/etcdserverpb.Auth/AuthDisable") }
}

extension AuthenticateRequest: RPCRequest {
  package typealias Response = AuthenticateResponse
  package var method: RPCMethod { .read("/etcdserverpb.Auth/Authenticate") }
}

extension AuthUserAddRequest: RPCRequest {
  package typealias Response = AuthUserAddResponse
  package var method: RPCMethod { .write("/etcdserverpb.Auth/UserAdd") }
}

extension AuthUserGetRequest: RPCRequest {
  package typealias Response = AuthUserGetResponse
  package var method: RPCMethod { .read("/etcdserverpb.Auth/UserGet") }
}

extension AuthUserListRequest: RPCRequest {
  package typealias Response = AuthUserListResponse
  package var method: RPCMethod { .read("/etcdserverpb.Auth/UserList") }
}

extension AuthUserDeleteRequest: RPCRequest {
  package typealias Response = AuthUserDeleteResponse
  package var method: RPCMethod { .write("/etcdserverpb.Auth/UserDelete") }
}

extension AuthUserChangePasswordRequest: RPCRequest {
  package typealias Response = AuthUserChangePasswordResponse
  package var method: RPCMethod { .write("/etcdserverpb.Auth/UserChangePassword") }
}

extension AuthUserGrantRoleRequest: RPCRequest {
  package typealias Response = AuthUserGrantRoleResponse
  package var method: RPCMethod { .write("/etcdserverpb.Auth/UserGrantRole") }
}

extension AuthUserRevokeRoleRequest: RPCRequest {
  package typealias Response = AuthUserRevokeRoleResponse
  package var method: RPCMethod { .write("/etcdserverpb.Auth/UserRevokeRole") }
}

extension AuthRoleAddRequest: RPCRequest {
  package typealias Response = AuthRoleAddResponse
  package var method: RPCMethod { .write("/etcdserverpb.Auth/RoleAdd") }
}

extension AuthRoleGetRequest: RPCRequest {
  package typealias Response = AuthRoleGetResponse
  package var method: RPCMethod { .read("/etcdserverpb.Auth/RoleGet") }
}

extension AuthRoleListRequest: RPCRequest {
  package typealias Response = AuthRoleListResponse
  package var method: RPCMethod { .read("/etcdserverpb.Auth/RoleList") }
}

extension AuthRoleDeleteRequest: RPCRequest {
  package typealias Response = AuthRoleDeleteResponse
  package var method: RPCMethod { .write("/etcdserverpb.Auth/RoleDelete") }
}

extension AuthRoleGrantPermissionRequest: RPCRequest {
  package typealias Response = AuthRoleGrantPermissionResponse
  package var method: RPCMethod { .write("/etcdserverpb.Auth/RoleGrantPermission") }
}

extension AuthRoleRevokePermissionRequest: RPCRequest {
  package typealias Response = AuthRoleRevokePermissionResponse
  package var method: RPCMethod { .write("/etcdserverpb.Auth/RoleRevokePermission") }
}

extension LockRequest: RPCRequest {
  package typealias Response = LockResponse
  package var method: RPCMethod { .write("/v3lockpb.Lock/Lock") }
}

extension UnlockRequest: RPCRequest {
  package typealias Response = UnlockResponse
  package var method: RPCMethod { .write("/v3lockpb.Lock/Unlock") }
}

extension CampaignRequest: RPCRequest {
  package typealias Response = CampaignResponse
  package var method: RPCMethod { .write("/v3electionpb.Election/Campaign") }
}

extension ProclaimRequest: RPCRequest {
  package typealias Response = ProclaimResponse
  package var method: RPCMethod { .write("/v3electionpb.Election/Proclaim") }
}

extension LeaderRequest: RPCRequest {
  package typealias Response = LeaderResponse
  package var method: RPCMethod { .read("/v3electionpb.Election/Leader") }
}

extension ResignRequest: RPCRequest {
  package typealias Response = ResignResponse
  package var method: RPCMethod { .write("/v3electionpb.Election/Resign") }
}
