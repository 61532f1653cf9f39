internal import Applying
internal import EtcdMember
internal import EtcdMessages
internal import Monitoring
internal import ProtoWire
internal import SchemaFormat
internal import SystemIO

// Maintenance of a member.
//
// > Source: wire.md §8; `server/etcdserver/api/v3rpc/maintenance.go`, in etcd.
extension Method {
  static let maintenance: [Method] = [
    .unary("Alarm", "/v3/maintenance/alarm") {
      (api, request: AlarmRequest, reply: Reply<AlarmResponse>) in
      let hasHeader = api.release.minor > 4
      api.ask(.request(.alarm(request)), reply) { answer in
        guard case .applied(.alarm(let response)) = answer.body else { return nil }
        return hasHeader ? response.with(answer.header) : response
      }
    },
    .unary("Status", "/v3/maintenance/status", allowsLearner: true) {
      (api, _: StatusRequest, reply: Reply<StatusResponse>) in
      api.ask(.status, reply) { answer in
        if case .status(let status) = answer.body { status.response(answer.header) } else { nil }
      }
    },
    .unary("Defragment", "/v3/maintenance/defragment") {
      (api, _: DefragmentRequest, reply: Reply<DefragmentResponse>) in
      api.measure(\.defragmentation, reply.call)
      api.ask(.defragment, reply) { _ in DefragmentResponse() }
    },
    .unary("Hash", "/v3/maintenance/hash") {
      (api, _: HashRequest, reply: Reply<HashResponse>) in
      api.measure(\.hash, reply.call)
      api.ask(.hash, reply) { answer in
        guard case .hash(let hash) = answer.body else { return nil }
        return .with { ($0.header, $0.hash) = (answer.header, hash) }
      }
    },
    .unary("HashKV", "/v3/maintenance/hashkv") {
      (api, request: HashKVRequest, reply: Reply<HashKVResponse>) in
      api.measure(\.keyHash, reply.call)
      api.ask(.hashKV(revision: request.revision), reply) { answer in
        if case .hashKV(let response) = answer.body { response.with(answer.header) } else { nil }
      }
    },
    .unary("MoveLeader", "/v3/maintenance/transfer-leadership") {
      (api, request: MoveLeaderRequest, reply: Reply<MoveLeaderResponse>) in
      api.ask(.moveLeader(request.targetID), reply) { _ in MoveLeaderResponse() }
    },
    .stream(
      "Snapshot",
      "/v3/maintenance/snapshot",
      of: SnapshotResponse.self,
      allowsLearner: true,
      open: SnapshotStream.init
    ),
    .unary("Downgrade", "/v3/maintenance/downgrade", since: 5) {
      (api, request: DowngradeRequest, reply: Reply<DowngradeResponse>) in
      api.ask(.downgrade(request), reply) { answer in
        guard case .downgrade(let version) = answer.body else { return nil }
        return .with { ($0.header, $0.version) = (answer.header, version) }
      }
    },
  ]
}

extension AlarmResponse: HeadedResponse {}
extension HashKVResponse: HeadedResponse {}

extension ClientAPI {
  /// Measures the duration of a call, from now to its end.
  func measure(_ times: WritableKeyPath<MaintenanceTimes, Histogram>, _ call: Call) {
    let watch = Stopwatch()
    call.onClose = { [self] in maintenanceTimes[keyPath: times].add(watch.seconds) }
  }
}

extension MemberStatus {
  /// Describes the state of the member to a client.
  fileprivate func response(_ header: ResponseHeader) -> StatusResponse {
    .with {
      ($0.header, $0.version) = (header, version.description)
      ($0.dbSize, $0.dbSizeInUse) = (Int64(databaseByteCount), Int64(databaseByteCountInUse))
      ($0.leader, $0.isLearner, $0.errors) = (leader, isLearner, errors)
      ($0.raftTerm, $0.raftIndex, $0.raftAppliedIndex) = (term, committedIndex, appliedIndex)
      guard version >= SemanticVersion(major: 3, minor: 6) else { return }
      ($0.storageVersion, $0.dbSizeQuota) = (storageVersion?.description ?? "", quotaByteCount)
      $0.downgradeInfo = .with {
        $0.enabled = downgrade?.enabled ?? false
        $0.targetVersion = downgrade?.targetVersion ?? ""
      }
    }
  }
}

/// Durations of snapshots, defragmentations and hashes.
///
/// > Source: wire.md §19.
struct MaintenanceTimes {
  var hash = Histogram(start: 0.01, factor: 2, count: 15)
  var keyHash = Histogram(start: 0.01, factor: 2, count: 15)
  var defragmentation = Histogram(start: 0.1, factor: 2, count: 13)
  var snapshot = Histogram(start: 0.01, factor: 2, count: 17)

  func write(to text: inout MetricsText) {
    let help = "The latency distribution of"
    text.histogram("etcd_mvcc_hash_duration_seconds", "\(help) hashes of the database.", hash)
    text.histogram("etcd_mvcc_hash_rev_duration_seconds", "\(help) hashes of the keys.", keyHash)
    text.histogram(
      "etcd_disk_backend_defrag_duration_seconds",
      "\(help) defragmentations.",
      defragmentation
    )
    text.histogram(
      "etcd_disk_backend_snapshot_duration_seconds",
      "\(help) snapshots sent to clients.",
      snapshot
    )
  }
}
