internal import AuthCore
internal import BackendStore
internal import ByteCoding
internal import ClusterState
internal import EtcdMessages
internal import LeaseCore
internal import MVCCStore
internal import ProtoWire
internal import RaftCore
internal import SchemaFormat

/// A broken invariant of the state machine.
package struct BrokenMachineInvariant: Error, Equatable, Sendable {
  /// Names the invariant, the place and what was found.
  package let message: String

  static func unless(
    _ condition: Bool,
    _ message: @autoclosure () -> String
  ) throws(BrokenMachineInvariant) {
    guard condition else { throw BrokenMachineInvariant(message: message()) }
  }
}

extension StateMachine {
  /// How far a state machine has advanced; no number ever decreases.
  package struct Progress: Equatable, Sendable {
    /// Index of the last entry passed to `apply`.
    package var appliedIndex: UInt64
    /// The consistent index.
    package var consistentIndex: UInt64
    /// Current main revision of the key space.
    package var revision: Int64
    /// Revision of the last compaction.
    package var compactRevision: Int64
    /// Revision of the auth store.
    package var authRevision: UInt64
  }

  /// How far the state machine has advanced.
  package var progress: Progress {
    Progress(
      appliedIndex: appliedIndex,
      consistentIndex: consistentIndex.position.index,
      revision: revision,
      compactRevision: compactRevision,
      authRevision: auth.revision
    )
  }

  /// Throws unless the state in memory matches the rows, and the parts match each other.
  ///
  /// - Complexity: O(*n*) in the rows of all buckets but `key`
  package func checkInvariants() throws(BrokenMachineInvariant) {
    let progress = progress
    try BrokenMachineInvariant.unless(
      progress.compactRevision <= progress.revision,
      "compacted at \(progress.compactRevision), revision \(progress.revision)"
    )
    // A checkpoint may be in memory only, so compare the lease ids and not the remaining TTLs.
    let leaseKeys = leases.lessor.rows.map { LeaseChange.key(of: LeaseID($0.id)) }
    let leaseRows = try rows(.lease).map(\.key)
    try BrokenMachineInvariant.unless(
      leaseRows == leaseKeys,
      "bucket lease has \(leaseRows), expected \(leaseKeys)"
    )
    for bucket in [EtcdBucket.authUsers, .authRoles] {
      try checkRows(bucket, auth.rows.filter { $0.bucket == bucket })
    }
    try checkRows(
      .alarm,
      alarms.alarms.map { RowChange(.alarm, key: $0.encoded(as: .gogo), value: []) }
    )
    try checkRaft()
    guard !rules.alarmsReplaceAppliers else { return }
    try BrokenMachineInvariant.unless(
      chain == ApplierChain(alarms),
      "appliers \(chain) under alarms \(alarms.alarms)"
    )
  }

  /// Throws unless a single entry can lead from the earlier progress to the current one.
  package func checkStep(from earlier: Progress) throws(BrokenMachineInvariant) {
    let now = progress
    try BrokenMachineInvariant.unless(
      now.consistentIndex >= earlier.consistentIndex && now.revision >= earlier.revision
        && now.compactRevision >= earlier.compactRevision
        && now.authRevision >= earlier.authRevision,
      "\(now) after \(earlier)"
    )
    try BrokenMachineInvariant.unless(
      now.revision <= earlier.revision + 1 && now.authRevision <= earlier.authRevision + 1,
      "more than one revision in an entry: \(now) after \(earlier)"
    )
  }

  private func checkRaft() throws(BrokenMachineInvariant) {
    let raft = confState.confState
    // Before etcd#21694, updating the URLs of a learner made it a voter in the member list, not in
    // raft.
    guard raft.votersOutgoing.isEmpty, rules.cluster.updateKeepsLearner else { return }
    try BrokenMachineInvariant.unless(
      raft.isEquivalent(to: cluster.confState),
      "raft has \(raft), the members are \(cluster.confState)"
    )
  }

  private func checkRows(
    _ bucket: EtcdBucket,
    _ expected: [RowChange]
  ) throws(BrokenMachineInvariant) {
    let found = try rows(bucket)
    let sorted = expected.sorted { $0.key.lexicographicallyPrecedes($1.key) }
    try BrokenMachineInvariant.unless(
      found == sorted,
      "bucket \(bucket.rawValue) has \(found), expected \(sorted)"
    )
  }

  private func rows(
    _ bucket: EtcdBucket
  ) throws(BrokenMachineInvariant) -> [RowChange] {
    do throws(BackendError) {
      return try backend.rows(in: bucket).map {
        RowChange(bucket, key: $0.key, value: $0.value)
      }
    } catch {
      throw BrokenMachineInvariant(message: error.message)
    }
  }
}
