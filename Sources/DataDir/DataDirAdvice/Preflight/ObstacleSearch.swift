internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import EtcdMessages
internal import Findings
internal import SchemaFormat
internal import SnapFormat

/// Finds the obstacles for a release in the results of a verification.
///
/// > Source: preflight.md.
struct ObstacleSearch {
  let report: TargetReport
  let parts: DirectoryParts
  let target: TargetRelease
  /// The predicted result of starting the target release on this directory.
  let forecast: StartForecast

  /// Returns the obstacles; one of them is an error if the forecast is bad.
  func run() -> [Obstacle] {
    let checks: [Obstacle?] = [
      skippedRelease, clusterVersion, storageVersion, activeDowngrade, v2Disabled, v2Content,
      v2Requests, invalidNames, newerRequests, newerFields,
    ]
    var found = checks.compactMap { $0 } + memberObstacles
    let isExplained = forecast.severity == nil || found.contains { $0.severity == .error }
    if let damage = damage(stopsStart: !isExplained) { found.append(damage) }
    return found
  }

  /// Index after which a server applies the log at every start.
  private var snapshotIndex: UInt64 { parts.snap?.loaded?.index ?? 0 }

  private func entries(after index: UInt64) -> [LoggedEntry] {
    parts.wal?.keptEntries.filter { $0.index > index } ?? []
  }

  /// Returns what `verify` reports apart from the change of release.
  private func damage(stopsStart: Bool) -> Obstacle? {
    let cause = report.groups.map(\.first).first { finding in
      finding.severity > .notice
        && !finding.isOne(of: [.membersDiffer, .memberZombie, .startFails])
    }
    guard stopsStart || cause != nil else { return nil }
    let isError = stopsStart || (forecast.severity != nil && cause?.severity == .error)
    return Obstacle(
      id: "damage",
      severity: isError ? .error : .warning,
      observed: cause.map { "\($0.problem.title) (\($0.problem.id))" } ?? "the start fails",
      consequence: stopsStart ? forecast.text : "this does not come from the change of release",
      remedy: "see what is wrong and how to repair it",
      command: ShellCommand(["assay", "verify"] + pathWords),
      references: cause?.problem.references ?? []
    )
  }

  /// The arguments that name the directory in a command.
  var pathWords: [String] {
    guard let log = parts.layout.wal?.path, log != parts.layout.defaultLogPath else {
      return [report.path]
    }
    return [report.path, "--wal-dir", log]
  }
}

// MARK: - Versions

extension ObstacleSearch {
  private var skippedRelease: Obstacle? {
    guard let minor = report.facts.minor, minor < target.minor - 1 || minor > target.minor + 1
    else { return nil }
    return Obstacle(
      id: "skipped-release",
      severity: .warning,
      observed: "the directory was written by 3.\(minor)",
      consequence: "etcd supports a change by only one minor release at a time",
      remedy: "move all members to 3.\(minor < target.minor ? minor + 1 : minor - 1) first"
    )
  }

  /// Target of the downgrade that is enabled; nil if there is none.
  private var downgrade: SemanticVersion? {
    do throws(StartEnd) { return try parts.backend?.downgradeTarget() } catch { return nil }
  }

  private var downgradeRemedy: String {
    "while the cluster runs 3.\(target.minor + 1), enable the downgrade, and wait until `etcdctl "
      + "endpoint status` shows storage version 3.\(target.minor) for every member"
  }

  private var clusterVersion: Obstacle? {
    if target.minor == 5, downgrade?.minor == 5 { return nil }
    var texts = entries(after: snapshotIndex).map(\.payload.clusterVersion)
    if target.minor <= 5 {
      texts.append(parts.snap?.loaded?.membership?.version)
    } else {
      texts.append(parts.backend?.cluster(.clusterVersion).map { printable($0.value) })
    }
    guard let version = texts.compactMap({ SemanticVersion($0 ?? "") }).max(),
      version > SemanticVersion(major: 3, minor: target.minor)
    else { return nil }
    var obstacle = Obstacle(
      id: "cluster-version",
      severity: forecast.outcome.isServing ? .warning : .error,
      observed: "the members have agreed on version \(version.majorMinor)",
      consequence: "a server that is older than its cluster version does not start",
      remedy: downgradeRemedy,
      command: ["etcdctl", "downgrade", "enable", "3.\(target.minor)"],
      references: ["etcd#11716"]
    )
    guard target.minor == 4 else { return obstacle }
    obstacle.remedy =
      "from 3.5, start 3.4.32 or later with --next-cluster-version-compatible; for an older 3.4, "
      + "restore a backup from before the upgrade"
    obstacle.command = nil
    obstacle.references = ["etcd#15878", "etcd#17330"]
    return obstacle
  }

  private var storageVersion: Obstacle? {
    guard let stored = parts.backend?.meta(.storageVersion)?.value,
      let version = SemanticVersion(parsing: stored.rawSpan),
      version > SemanticVersion(major: 3, minor: target.minor)
    else { return nil }
    let isChecked = target.minor >= 6
    return Obstacle(
      id: "storage-version",
      severity: isChecked ? .error : .warning,
      observed: "the database has storage version \(version.majorMinor)",
      consequence: isChecked
        ? "a server refuses a storage version above its own"
        : "the database has not been migrated to the schema of 3.5",
      remedy: target.minor == 4 ? "downgrade to 3.5 first" : downgradeRemedy,
      references: ["etcd#13405"]
    )
  }

  private var activeDowngrade: Obstacle? {
    guard let downgrade, downgrade.minor < target.minor else { return nil }
    return Obstacle(
      id: "downgrade-enabled",
      severity: target.minor == 5 ? .error : .warning,
      observed: "a downgrade to \(downgrade.majorMinor) is enabled",
      consequence: target.minor == 5
        ? "3.5 refuses to start during a downgrade to another version"
        : "the cluster version does not rise while the downgrade is enabled",
      remedy: "cancel the downgrade while the cluster runs, with etcdctl 3.6 or later",
      command: ["etcdctl", "downgrade", "cancel"],
      references: ["etcd#11716"]
    )
  }
}

// MARK: - The v2 store

extension ObstacleSearch {
  /// Returns how to make a member take a snapshot, so that it applies no earlier entry again.
  func snapshotRemedy(under release: String) -> String {
    "make the member take a snapshot: start \(release) on it with --snapshot-count 1, write two "
      + "keys through the v3 API, and stop it"
  }

  /// The v2 store of the snapshot that a server loads; nil if there is none.
  private var v2Store: V2StoreSummary? {
    parts.snap?.candidates.first { $0.metadata?.index == snapshotIndex }?.store
  }

  private var v2Disabled: Obstacle? {
    guard report.facts.minor ?? .max <= 3, (4...5).contains(target.minor) else { return nil }
    let keyCount = v2Store?.customLeafCount ?? 0
    let requestCount = parts.wal?.clientV2Requests.count ?? 0
    guard keyCount > 0 || requestCount > 0 else { return nil }
    return Obstacle(
      id: "v2-disabled",
      severity: .warning,
      observed: keyCount > 0
        ? "the v2 store has \(counted(keyCount, "key")) of clients"
        : "the WAL has \(counted(requestCount, "v2 request")), of clients or of health checks",
      consequence: "from 3.4 on, the v2 API is off by default, and its clients get 404",
      remedy: "if clients use the v2 API, start every member with --enable-v2",
      references: ["etcd#10935"]
    )
  }

  private var v2Content: Obstacle? {
    guard target.minor >= 6, let store = v2Store, !store.customPaths.isEmpty else { return nil }
    return Obstacle(
      id: "v2-content",
      severity: target.minor == 6 ? .error : .warning,
      observed: "the v2 store in snapshot \(snapshotIndex) has content of clients, with "
        + (store.customLeafCount == 1 ? "1 key" : "\(store.customLeafCount) keys"),
      consequence: target.minor == 6
        ? "3.6 refuses to start with custom content in the v2 store"
        : "3.7 does not read the v2 store, so this content is lost",
      remedy: "delete the v2 keys, directories, users and roles under 3.5 with --enable-v2, then "
        + snapshotRemedy(under: "3.5") + ". To drop them instead, start 3.6.13 or later with "
        + "--v2-deprecation write-only-skip-check. This command lists them:",
      command: ["assay", "snap", "show", "--nodes", report.path],
      references: ["etcd#20351", "etcd#21850"]
    )
  }

  private var invalidNames: Obstacle? {
    guard target.minor >= 7 else { return nil }
    let place =
      parts.backend?.userWithInvalidRole.map { "user \(printable($0)) has a role" }
      ?? entries(after: snapshotIndex).last(where: \.hasInvalidName).map {
        "entry \($0.index) names a user or a role"
      }
    guard let place else { return nil }
    return Obstacle(
      id: "invalid-names",
      severity: .error,
      observed: "\(place) whose name is not UTF-8",
      consequence: "3.7 cannot decode it, and panics",
      remedy: "delete such users and roles, then \(snapshotRemedy(under: "3.6"))",
      references: []
    )
  }

  private var v2Requests: Obstacle? {
    guard target.minor >= 6 else { return nil }
    let start = snapshotIndex
    var indexes = (parts.wal?.clientV2Requests ?? []).map(\.index).filter { $0 > start }
    let isOfClients = !indexes.isEmpty
    if target.minor >= 7 {
      for entry in entries(after: start) {
        if case .v2 = entry.payload { indexes.append(entry.index) }
      }
    }
    guard let last = indexes.max() else { return nil }
    let place = start == 0 ? "in a WAL without a snapshot" : "after snapshot \(start)"
    return Obstacle(
      id: "v2-requests",
      severity: .error,
      observed: "\(counted(indexes.count, "v2 request")) \(place), the last in entry \(last)",
      consequence: isOfClients
        ? "3.\(target.minor) applies these entries again at start, and panics"
        : "3.7 cannot decode them, and panics; servers up to 3.5 write one at every start",
      remedy: isOfClients
        ? "stop all v2 clients, then \(snapshotRemedy(under: "3.5")); then check again"
        : snapshotRemedy(under: "3.6"),
      references: isOfClients ? ["etcd#20809", "etcd#21889"] : ["etcd#21263"]
    )
  }
}

// MARK: - What 3.4 cannot read

extension ObstacleSearch {
  /// The entries that 3.4 would apply to the database; none for another target.
  private var entriesFor3_4: [LoggedEntry] {
    target.minor == 4 ? entries(after: parts.backend?.consistentIndex ?? 0) : []
  }

  private static let applyRemedy =
    "start the current release once more, and stop it with SIGTERM, so that the database has "
    + "applied the whole WAL"

  private var newerRequests: Obstacle? {
    let unknown = entriesFor3_4.filter {
      $0.payload.kind.isUnknown(to3_4Patch: target.patch ?? .max)
    }
    guard let first = unknown.first else { return nil }
    return Obstacle(
      id: "newer-requests",
      severity: .error,
      observed: "the database has not applied \(counted(unknown.count, "request")) that 3.5 "
        + "introduced; the first is \(first.payload.kind.rawValue) in entry \(first.index)",
      consequence: "\(target) panics when it applies a request that it does not know",
      remedy: Self.applyRemedy,
      references: ["etcd#15878"]
    )
  }

  private var newerFields: Obstacle? {
    let first = entriesFor3_4.first { entry in
      guard case .request(let request) = entry.payload else { return false }
      switch request.request {
      case .authUserAdd(let add): return !add.hashedPassword.isEmpty
      case .authUserChangePassword(let change): return !change.hashedPassword.isEmpty
      case _: return false
      }
    }
    guard let first else { return nil }
    return Obstacle(
      id: "newer-fields",
      severity: .warning,
      observed: "the database has not applied entry \(first.index), which sets hashedPassword",
      consequence: "3.4 ignores this field, so the user does not get the password",
      remedy: Self.applyRemedy,
      references: ["etcd#11943"]
    )
  }
}
