internal import Applying
internal import AuthCore
internal import BackendStore
internal import ClusterState
internal import Environment
internal import EtcdMember
internal import EtcdMessages
internal import KeyIndexing
internal import LeaseCore
internal import MVCCStore
internal import MemberRunning
internal import Monitoring
internal import RaftCore
internal import SchemaFormat
internal import StoreV2
internal import SystemIO

// Metrics of a member.
//
// > Source: wire.md §19; drop-in.md §7.
extension ClientAPI {
  /// The response to `GET /metrics`.
  func metricsText() -> [UInt8] {
    metricsRequestCount += 1
    var text = MetricsText()
    writeServer(to: &text)
    writeKeys(to: &text)
    writeStorage(to: &text)
    maintenanceTimes.write(to: &text)
    callCounts.write(to: &text)
    if options.measuresCalls { callCounts.writeDurations(to: &text) }
    probeCounts.write(to: &text)
    writeCluster(to: &text)
    writeStoreV2(to: &text)
    writeWhatNeverHappens(to: &text)
    for write in metricsSources { write(&text) }
    // Without /proc, the metrics of the process are left out.
    if case .success(let usage) = Result(catching: { () throws(FileError) in try ProcessUsage() }) {
      text.write(usage)
    }
    text.gauge(
      "promhttp_metric_handler_requests_in_flight",
      "Number of requests for metrics being answered.",
      1
    )
    text.begin(
      "promhttp_metric_handler_requests_total",
      "Number of requests for metrics, by status.",
      "counter"
    )
    text.line(
      "promhttp_metric_handler_requests_total",
      ["code": "200"],
      String(metricsRequestCount - 1)
    )
    return text.bytes
  }

  private func writeServer(to text: inout MetricsText) {
    let (member, server) = (runner.member, "etcd_server_")
    let counts = member.counts
    let version = member.cluster.version
    if let version {
      let label = "\(version.major).\(version.minor)"
      text.gauge(
        "etcd_cluster_version",
        "Version of the cluster.",
        1,
        ["cluster_version": label]
      )
    }
    text.gauge(server + "version", "Version.", 1, ["server_version": release.description])
    text.gauge(server + "id", "Id.", 1, ["server_id": String(member.id, radix: 16)])
    text.flag(server + "has_leader", "Whether a leader is known.", member.leader != 0)
    text.flag(server + "is_leader", "Whether this member leads.", member.isLeader)
    let isLearner = member.cluster.member(member.id)?.isLearner == true
    text.flag(server + "is_learner", "Whether this member is a learner.", isLearner)
    text.counter(server + "leader_changes_seen_total", "Changes of leader.", counts.leaderChanges)
    text.counter(server + "learner_promote_successes", "Promotions.", counts.promotedLearners)
    text.begin(server + "learner_promote_failures", "Refused promotions.", "counter")
    for (reason, count) in counts.failedPromotions.sorted(by: <) {
      text.line(server + "learner_promote_failures", ["Reason": reason], String(count))
    }
    let committed = member.summary.committed
    text.gauge(server + "proposals_committed_total", "Last committed entry.", committed)
    let applied = member.machine.appliedIndex
    text.gauge(server + "proposals_applied_total", "Last applied entry.", applied)
    let pending = member.pendingProposalCount
    text.gauge(server + "proposals_pending", "Proposals that wait to be applied.", pending)
    text.counter(server + "proposals_failed_total", "Failed proposals.", counts.failedProposals)
    let failed = counts.failedReadIndexes
    text.counter(server + "read_indexes_failed_total", "Failed read indexes.", failed)
    text.counter(
      server + "slow_read_indexes_total",
      "Read indexes that were asked for again.",
      counts.slowReadIndexes
    )
    text.counter(server + "health_success", "Successful health checks.", healthCounts.successes)
    text.counter(server + "health_failures", "Failed health checks.", healthCounts.failures)
    let debugging = "etcd_debugging_"
    text.counter(debugging + "lease_granted_total", "Granted leases.", counts.grantedLeases)
    text.counter(debugging + "lease_revoked_total", "Revoked leases.", counts.revokedLeases)
    text.counter(debugging + "lease_renewed_total", "Renewals of leases.", counts.renewedLeases)
    text.counter(debugging + "server_lease_expired_total", "Expired leases.", counts.expiredLeases)
    text.gauge(debugging + "auth_revision", "Revision of users.", member.machine.auth.revision)
  }

  private func writeKeys(to text: inout MetricsText) {
    let store = runner.member.storeNumbers
    let (counts, debugging) = (store.counts, "etcd_debugging_mvcc_")
    // Each of these has a second name up to some release.
    for (name, help, count, lastMinor) in [
      ("put_total", "Number of puts.", counts.puts, 4),
      ("delete_total", "Number of deletions.", counts.deletions, 4),
      ("range_total", "Number of ranges.", counts.ranges, 5),
      ("txn_total", "Number of transactions.", counts.transactions, 4),
    ] {
      text.counter("etcd_mvcc_" + name, help, count)
      if release.minor <= lastMinor { text.counter(debugging + name, help, count) }
    }
    text.gauge(debugging + "current_revision", "Current revision.", store.revision)
    text.gauge(debugging + "compact_revision", "Compact revision.", store.compactRevision)
    text.gauge(debugging + "keys_total", "Number of keys.", store.keyCount)
    text.gauge(
      debugging + "total_put_size_in_bytes",
      "Size of all keys and values that were put.",
      counts.putByteCount
    )
    text.counter(
      debugging + "db_compaction_keys_total",
      "Number of rows that compactions have deleted.",
      counts.compactedRows
    )
    let watchers = runner.member.watcherCounts
    text.gauge(debugging + "watcher_total", "Number of watchers.", watchers.all)
    text.gauge(debugging + "slow_watcher_total", "Watchers that lag behind.", watchers.slow)
    let pending = runner.member.pendingEventCount
    text.gauge(debugging + "pending_events_total", "Events that wait to be sent.", pending)
    let streams = calls.all.count { $0.method.name == "Watch" }
    text.gauge(debugging + "watch_stream_total", "Number of streams of watchers.", streams)
  }

  private func writeCluster(to text: inout MetricsText) {
    let (peers, alarms) = ("etcd_network_known_peers", "etcd_debugging_server_alarms")
    text.begin(peers, "Members of the cluster.", "gauge")
    for peer in runner.member.cluster.members {
      text.line(peers, ["Local": String(runner.member.id, radix: 16), "Remote": peer.idText], "1")
    }
    text.begin(alarms, "Active alarms.", "gauge")
    for alarm in runner.member.machine.alarms.alarms {
      let id = String(alarm.memberID, radix: 16)
      text.line(alarms, ["alarm_type": "\(alarm.alarm)", "server_id": id], "1")
    }
  }

  /// Writes the counters of the v2 store; unlike etcd's, they include those of the last snapshot.
  private func writeStoreV2(to text: inout MetricsText) {
    let (store, prefix) = (runner.member.machine.storeV2, "etcd_debugging_store_")
    let watchers = store?.watcherCounts ?? (added: 0, active: 0)
    text.counter(prefix + "expires_total", "Expired v2 keys.", store?.stats.expireCount ?? 0)
    text.counter(prefix + "watch_requests_total", "Added v2 watchers.", watchers.added)
    text.gauge(prefix + "watchers", "Active v2 watchers.", watchers.active)
    guard let stats = store?.stats else { return }
    let reads = [("get", stats.getsSuccess, stats.getsFail)]
    let writes = [
      ("compareAndDelete", stats.compareAndDeleteSuccess, stats.compareAndDeleteFail),
      ("compareAndSwap", stats.compareAndSwapSuccess, stats.compareAndSwapFail),
      ("create", stats.createSuccess, stats.createFail),
      ("delete", stats.deleteSuccess, stats.deleteFail), ("set", stats.setsSuccess, stats.setsFail),
      ("update", stats.updateSuccess, stats.updateFail),
    ]
    for (kind, counts) in [("reads", reads), ("writes", writes)] {
      let (all, failed) = ("\(prefix)\(kind)_total", "\(prefix)\(kind)_failed_total")
      text.begin(all, "All \(kind) of the v2 store.", "counter")
      for (action, good, bad) in counts { text.line(all, ["action": action], "\(good &+ bad)") }
      text.begin(failed, "Failed \(kind) of the v2 store.", "counter")
      for (action, _, bad) in counts { text.line(failed, ["action": action], "\(bad)") }
    }
  }

  /// Writes metrics that dashboards expect and that are always 0, because a member is no proxy.
  private func writeWhatNeverHappens(to text: inout MetricsText) {
    for name in ["cache_hits", "cache_keys", "cache_misses", "watchers_coalescing"] {
      text.gauge("etcd_grpc_proxy_\(name)_total", "Of a proxy; always 0.", 0)
    }
    text.counter("etcd_grpc_proxy_events_coalescing_total", "Of a proxy; always 0.", 0)
  }

  private func writeStorage(to text: inout MetricsText) {
    let (backend, database) = (runner.member.storeNumbers, "etcd_mvcc_db_total_size_in_")
    text.gauge(database + "bytes", "Size of the database.", backend.byteCount)
    if release.minor == 4 {
      let name = "etcd_debugging_mvcc_db_total_size_in_bytes"
      text.gauge(name, "Size of the database.", backend.byteCount)
    }
    text.gauge(database + "use_in_bytes", "Size of its pages in use.", backend.byteCountInUse)
    let reads = runner.member.readTransactionCount
    text.gauge("etcd_mvcc_db_open_read_transactions", "Open read transactions.", reads)
    let applying = "etcd_server_snapshot_apply_in_progress_total"
    text.flag(applying, "Whether a snapshot is being applied.", runner.member.isRestoring)
    text.flag(
      "etcd_disk_defrag_inflight",
      "Whether the database is being defragmented.",
      runner.member.isDefragmenting
    )
    text.gauge(
      "etcd_server_quota_backend_bytes",
      "Size that the database may reach.",
      runner.member.status.quotaByteCount
    )
  }
}
