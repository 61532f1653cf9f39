internal import AuthCore
internal import ClusterState
internal import SchemaFormat

/// What a replay knows about the servers that applied its log.
///
/// A log may have been applied by several releases, one after the other. A member that joins or
/// lags applies old entries with a new release, and a server may be one release line ahead of the
/// cluster version.
struct Inference {
  /// What a replay remembers about a lease that some releases do not load.
  struct NegativeLease {
    /// Number of starts before the last request that named it.
    var startCount = 0
    /// The keys that it had when a server did not load it.
    var detachedKeys: [[UInt8]] = []
  }

  /// Decides between the outcomes that these servers allow.
  let arbiter: any Arbiter
  /// The release that most likely applies the next entry.
  private(set) var usual: ApplyRules
  /// The releases that may apply the next entry, one of each behavior.
  private(set) var releases: [ApplyRules] = []
  /// The ways in which they admit requests; the first is the usual one.
  private(set) var admissions: [Admission] = []
  /// Number of times that the member has published its attributes, which each start does.
  private(set) var startCount = 0
  /// The lowest minor version that the cluster has had.
  private(set) var oldestMinor: Int
  /// The consistent index with which the replay has begun.
  var baseIndex: UInt64 = 0
  /// Leases that a put has found before the entry that grants them.
  var earlyLeases: Set<Int64> = []
  /// The leases with negative ids that requests have named.
  var negativeLeases: [Int64: NegativeLease] = [:]
  /// The usual number of learners that a cluster may have.
  var learnerCountMax = 1
  /// Whether the rows that only some servers rewrite were last seen to be rewritten, by bucket.
  var rewrites: [EtcdBucket: Bool] = [:]

  /// The release lines that the log and the database show.
  private var minors: ClosedRange<Int>
  /// Minor versions before 3.3 that may apply the next entry; their auth checks are looser.
  private var oldMinors = 3..<3
  /// The chain of a server that has started since the last change of the alarms.
  private var restartedChain: ApplierChain
  /// The chain of a server before 3.6 that has not.
  private var replacedChain: ApplierChain
  private var hasRestarted = false

  /// Begins with the release of the database.
  init(_ arbiter: any Arbiter, _ rules: ApplyRules, _ alarms: AlarmStore) {
    self.arbiter = arbiter
    usual = rules
    oldestMinor = rules.version.minor
    minors = rules.version.minor...rules.version.minor
    (restartedChain, replacedChain) = (ApplierChain(alarms), ApplierChain(alarms))
    update()
  }

  /// Notes the cluster version; 3.0 only says that the leader has not heard from all members.
  mutating func clusterVersionChanged(to version: SemanticVersion) {
    guard version.major == 3, (1...ApplyRules.latest.version.minor).contains(version.minor)
    else { return }
    usual = .common(minor: version.minor)
    oldMinors = min(version.minor, 3)..<3
    oldestMinor = min(oldestMinor, version.minor)
    let minor = usual.version.minor
    minors = min(minors.lowerBound, minor)...max(minors.upperBound, minor)
    update()
  }

  /// Notes that the member has started.
  mutating func memberStarted() {
    startCount += 1
    hasRestarted = true
    update()
  }

  /// Notes a request about alarms.
  mutating func alarmsChanged(from before: AlarmStore, to alarms: AlarmStore) {
    guard ApplierChain(before) != ApplierChain(alarms) else { return }
    restartedChain = ApplierChain(alarms)
    replacedChain.alarmsChanged(from: before, to: alarms, replaces: true)
    hasRestarted = false
    update()
  }

  private mutating func update() {
    releases = ApplyRules.distinct.filter {
      $0.version.minor >= minors.lowerBound && $0.version.minor - 1 <= minors.upperBound
    }
    admissions = []
    for minor in oldMinors {
      add(ApplyRules(SemanticVersion(major: 3, minor: minor)), hasRestarted: hasRestarted)
    }
    add(usual, hasRestarted: hasRestarted)
    for release in releases {
      for hasRestarted in [false, true] { add(release, hasRestarted: hasRestarted) }
    }
    // An alarm may have been disarmed before an entry was applied again.
    for release in releases where !release.indexFollowsEveryEntry {
      let admission = Admission(ApplierChain(), release.auth, countsNestedPuts: false)
      if !admissions.contains(admission) { admissions.append(admission) }
    }
    for var admission in admissions {
      admission.auth.missesInvertedRanges = true
      admissions.append(admission)
    }
  }

  private mutating func add(_ release: ApplyRules, hasRestarted: Bool) {
    let chain = release.alarmsReplaceAppliers && !hasRestarted ? replacedChain : restartedChain
    let admission = Admission(
      chain,
      release.auth,
      countsNestedPuts: chain.hasNoSpaceAlarm && release.countsNestedPuts
    )
    if !admissions.contains(admission) { admissions.append(admission) }
  }
}

extension ApplyRules {
  /// Returns the rules of the most common patch release of a line.
  package static func common(minor: Int) -> ApplyRules {
    let patch = minor <= 4 ? 23 : minor == 5 ? 1 : 0
    return ApplyRules(SemanticVersion(major: 3, minor: max(4, minor), patch: patch))
  }

  /// The first release of each line, and each later one that applies entries differently.
  fileprivate static let distinct = (4...latest.version.minor).flatMap { minor in
    (0..<100).reduce(into: [ApplyRules]()) { found, patch in
      let rules = ApplyRules(SemanticVersion(major: 3, minor: minor, patch: patch))
      if let last = found.last, last.auth == rules.auth, last.cluster == rules.cluster,
        last.countsNestedPuts == rules.countsNestedPuts
      {
        return
      }
      found.append(rules)
    }
  }
}
