package import AuthCore
package import ClusterState
package import MVCCStore
package import SchemaFormat

/// The emulated release, and how its appliers differ from those of other releases.
///
/// Every rule depends on the version alone. Members of one cluster whose versions have different
/// rules disagree about the data, as real members do.
///
/// > Source: features.md, the items where releases differ; formats.md §6, §7.2, §9; wire.md §6, §10.
package struct ApplyRules: Hashable, Sendable {
  /// Version of the emulated release.
  package let version: SemanticVersion
  /// Rules of the key space.
  package let store: StoreRules

  /// Rules of the newest release.
  package static let latest = ApplyRules(SemanticVersion(major: 3, minor: 8))

  /// Creates the rules of a version; versions before 3.4 follow 3.4, except in ``auth``.
  package init(_ version: SemanticVersion) {
    self.version = version
    store = StoreRules(of: version)
  }

  private func isAtLeast(_ minor: Int, _ patch: Int = 0) -> Bool {
    version >= SemanticVersion(major: 3, minor: minor, patch: patch)
  }

  /// Whether the release has a change that reached several release lines.
  ///
  /// - Parameter first: The first release of each line that has it, in ascending order. Later lines
  ///   have it from their start.
  /// - Returns: Whether it has the change.
  package func isSince(_ first: (minor: Int, patch: Int)...) -> Bool {
    guard let line = first.last(where: { isAtLeast($0.minor) }) else { return false }
    return isAtLeast(line.minor, line.patch)
  }

  /// Rules of the auth store.
  ///
  /// > Source: wire.md §9, Role grant; `server/etcdserver/apply_auth.go`, `checkTxnReqsPermission`,
  /// > release-3.5.
  package var auth: AuthRules {
    AuthRules {
      ($0.knowsOpenRanges, $0.guardsDeletions) = (isAtLeast(2), isAtLeast(2))
      $0.checksLeaseKeys = isAtLeast(3)
      $0.validatesRanges = isSince((4, 25), (5, 8))
      $0.checksNestedTxns = isSince((4, 42), (5, 28), (6, 9))
      $0.checksTxnPutsFully = isSince((4, 44), (5, 30), (6, 11))
      $0.exemptsRootFromLeaseKeys = isSince((4, 27), (5, 10))
      $0.changesMissingPassword = hashesAtApply
      $0.statusNeedsAdmin = !isAtLeast(7)
    }
  }

  /// Whether every applied entry advances the saved consistent index.
  ///
  /// 3.4 saves the index only with changes of keys and of users. Leases, alarms and members in its
  /// database can therefore be newer than its consistent index.
  package var indexFollowsEveryEntry: Bool { isAtLeast(5) }

  /// Whether a patch release of this minor version can commit rows and leave the consistent index stale.
  ///
  /// Up to 3.5.5, a defragmentation can do this (etcd#14685).
  package var mayLeaveIndexBehind: Bool { !isAtLeast(6) }

  /// Whether the term and raft's membership are saved with the consistent index.
  package var savesTerm: Bool { isAtLeast(5) }

  /// Rules of the membership.
  package var cluster: ClusterRules {
    ClusterRules {
      // 3.5.1 to 3.5.19 never rewrite the row of a member that the database already has.
      let keepsFirst = isAtLeast(5, 1) && !isAtLeast(5, 20)
      $0.memberRows = keepsFirst ? .writtenOnce : .rewritten
      $0.updateKeepsLearner = isSince((5, 31), (6, 12))
    }
  }

  /// Whether a flag can allow more than one learner.
  var limitsLearnersByFlag: Bool { isAtLeast(6) }

  /// Whether v2 requests are applied to a v2 store.
  ///
  /// Later releases convert those about members and the cluster version to v3 requests, and reject
  /// the others.
  package var hasV2Store: Bool { !isAtLeast(6) }

  /// Whether a v2 update can change the TTL of a directory.
  package var updatesV2Directories: Bool { !isAtLeast(5) }

  /// Whether raising an alarm replaces the whole applier chain, including auth, until a restart.
  ///
  /// Disarming the last alarm of one type then also removes the appliers of the other type.
  ///
  /// > Source: `server/etcdserver/apply.go`, `applierV3backend.Alarm`, release-3.5; seen on 3.5.1.
  package var alarmsReplaceAppliers: Bool { !isAtLeast(6) }

  /// Whether the quota and the NOSPACE alarm see puts in nested transactions.
  ///
  /// > Source: `server/storage/quota.go`, `costTxnReq`, in etcd; seen on 3.5.1.
  package var countsNestedPuts: Bool { isSince((5, 33), (6, 14), (7, 1)) }

  /// Whether a member drops the ranges of a transaction for which no client of its own waits.
  ///
  /// It then carries out a transaction that another member refuses for a range (etcd#18667).
  /// ``StateMachine`` does not emulate this bug; only a replay asks for it.
  ///
  /// > Source: `server/etcdserver/server.go`, `removeNeedlessRangeReqs`, in etcd release-3.6.
  var dropsUnansweredRanges: Bool { !isAtLeast(7) }

  /// Whether a start loads the leases with negative ids; if not, their rows stay for ever.
  ///
  /// > Source: `server/lease/lessor.go`, `initAndRecover`, in etcd v3.5.2 and v3.5.3.
  var loadsNegativeLeases: Bool { isSince((4, 20), (5, 3)) }

  /// Whether the list of all users includes those whose names begin with the byte 0xff.
  ///
  /// > Source: `server/auth/store.go`, `getAllUsers`, in etcd v3.5.4 and v3.5.5.
  var listsAllUsers: Bool { isSince((4, 20), (5, 5)) }

  /// Whether a CORRUPT alarm names a member; since 3.4.23 and 3.5.7 it has id 0, until 3.6.
  ///
  /// > Source: etcd#14852, etcd#14853.
  package var namesCorruptMember: Bool { isAtLeast(6) || !isSince((4, 23), (5, 7)) }

  /// Whether the log holds plain passwords, which each member hashes with its own salt.
  package var hashesAtApply: Bool { !isAtLeast(5) }
}
