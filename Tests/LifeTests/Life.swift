import EtcdMessages
import PropertyTesting

/// What happens to a cluster of real servers, from its first start to its last stop.
///
/// A life is drawn before anything runs, so it can be shrunk like any other case. Nothing in it
/// damages a file.
struct Life {
  /// How a server is started.
  struct Launch: CustomStringConvertible {
    /// Its release.
    var release: InstalledRelease
    /// Its flags, besides addresses and the directory.
    var flags: [String]

    var description: String { ([release.description] + flags).joined(separator: " ") }
  }

  /// One thing that happens; members are counted modulo those that exist.
  enum Step {
    /// A client sends a request to a member, as a user or as nobody.
    case request(InternalRaftRequest.Request, user: String, member: Int)
    /// Compacts up to some revisions before the current one.
    case compact(before: Int64)
    /// Writes a key of the v2 store, some directories deep.
    case putV2(depth: Int)
    /// Adds a learner that never starts.
    case addLearner(Int)
    /// Gives such a learner other peer URLs.
    case moveLearner
    /// Removes such a learner.
    case removeLearner
    /// Adds a member, starts it, and promotes it if it is a learner.
    case join(Launch, asLearner: Bool)
    case defragment(member: Int)
    /// Stops or kills a member, and starts it again.
    case restart(member: Int, isKilled: Bool, Launch)
    /// Enables a downgrade by one release line, and restarts all members.
    case downgrade(Launch)
    /// Stops all members, and starts one with `--force-new-cluster`.
    case forceNewCluster(isKilled: Bool)
    /// Takes a backup, stops all members, and restores a cluster of one.
    case restore(bumpsRevision: Bool)
  }

  /// What a life may have; each life has a random subset, so that rare things meet.
  enum Feature: CaseIterable {
    case transactions, leases, compactions, alarms, auth, members, v2, restarts, recoveries
  }

  /// How the founding members are started.
  var founders: [Launch]
  var steps: [Step] = []
  /// Whether the last stop is a kill.
  var endsWithKill: Bool
  /// What it may have.
  private let features: [Feature]

  /// Whether a restart can make one member refuse what others apply.
  ///
  /// Up to 3.5 an alarm switches auth and other alarms off until a restart. Up to 3.5.2 a start
  /// does not load leases with negative ids.
  var mayDiverge: Bool {
    var launches = founders
    for step in steps {
      switch step {
      case .join(let launch, _), .restart(_, _, let launch), .downgrade(let launch):
        launches.append(launch)
      default: break
      }
    }
    let hasQuota = launches.contains { $0.flags.contains { $0.hasPrefix("--quota") } }
    let hasAlarmsUnderAuth = features.contains(.auth) && (features.contains(.alarms) || hasQuota)
    return launches.map(\.release).contains {
      $0.minor < 6 && hasAlarmsUnderAuth
        || $0.minor == 5 && $0.patch < 3 && features.contains(.leases)
    }
  }

  /// Draws a life.
  init(_ choices: Choices, releases: [InstalledRelease]) {
    let features = choices.swarm(Feature.allCases)
    self.features = features
    var release = choices.element(of: releases)
    let first = Launch(release, choices)
    founders = Array(repeating: first, count: choices.chance(1, in: 5) ? 3 : 1)
    endsWithKill = choices.bool()
    let requests = RequestDraw(choices: choices, features: features)
    if features.contains(.auth), choices.chance(3, in: 4) {
      steps = RequestDraw.authSetup.map { .request($0, user: "", member: 0) }
    }
    // A server refuses a cluster that is more than one release line behind it.
    var reachable = releases.filter { (0...1).contains($0.minor - release.minor) }
    // From 3.6 on, a server refuses to start with v2 keys.
    let hasV2 = reachable.allSatisfy { $0.minor < 6 }
    func launch() -> Launch {
      if choices.chance(1, in: 3) {
        release = choices.element(of: reachable.filter { $0.minor >= release.minor })
      }
      return Launch(release, choices)
    }
    choices.steps(planned: 120) { _ in
      let feature = choices.chance(1, in: 3) ? nil : choices.element(of: features)
      let member = choices.int(in: 0...2)
      let isRare = choices.chance(1, in: 5)
      switch feature {
      case .compactions where isRare:
        steps.append(.compact(before: choices.element(of: [0, 1, 5, -1])))
      case .compactions where choices.chance(1, in: 10): steps.append(.defragment(member: member))
      case .v2 where isRare && hasV2:
        steps.append(.putV2(depth: choices.element(of: [1, 3, 100])))
      case .members where isRare && choices.chance(1, in: 3):
        steps.append(.join(launch(), asLearner: choices.bool()))
      case .members where isRare:
        steps.append(choices.element(of: [.addLearner(member), .moveLearner, .removeLearner]))
      case .restarts where isRare && release.minor >= 6 && choices.chance(1, in: 4):
        let older = releases.filter { $0.minor == release.minor - 1 }
        guard !older.isEmpty else { break }
        steps.append(.downgrade(Launch(choices.element(of: older), choices)))
        reachable.removeAll { $0.minor != release.minor }
      case .restarts where isRare:
        steps.append(.restart(member: member, isKilled: choices.bool(), launch()))
      case .recoveries where isRare && choices.chance(1, in: 2):
        let flag = choices.bool()
        steps.append(
          choices.bool() ? .restore(bumpsRevision: flag) : .forceNewCluster(isKilled: flag)
        )
      default:
        steps.append(.request(requests.next(feature), user: requests.user(), member: member))
      }
    }
  }
}

extension Life.Launch {
  /// Draws flags that change what a server writes.
  fileprivate init(_ release: InstalledRelease, _ choices: Choices) {
    self.release = release
    // The least TTL of a lease is one and a half election timeouts.
    let election = choices.weighted([(6, 300), (1, 1_000), (1, 1_500)])
    flags = ["--election-timeout=\(election)", "--heartbeat-interval=\(election / 10)"]
    if choices.chance(1, in: 3) { flags.append("--snapshot-count=\(choices.element(of: [20, 3]))") }
    if choices.chance(1, in: 6) { flags.append("--quota-backend-bytes=100000") }
    if release.minor >= 6, choices.bool() { flags.append("--max-learners=2") }
  }
}

extension Life.Step: CustomStringConvertible {
  var description: String {
    switch self {
    case .request(let request, let user, let member):
      "member \(member), user \"\(user)\": \(EntryPayload.request(InternalRaftRequest(request)).describe())"
    case .compact(let before): "compact \(before) revisions back"
    case .putV2(let depth): "put a v2 key at depth \(depth)"
    case .addLearner(let number): "add learner \(number)"
    case .moveLearner: "move a learner"
    case .removeLearner: "remove a learner"
    case .join(let launch, let asLearner): "join as a \(asLearner ? "learner" : "voter"): \(launch)"
    case .defragment(let member): "defragment member \(member)"
    case .restart(let member, let isKilled, let launch):
      "\(isKilled ? "kill" : "stop") member \(member), start \(launch)"
    case .downgrade(let launch): "downgrade to \(launch)"
    case .forceNewCluster(let isKilled): "\(isKilled ? "kill" : "stop") all, force a new cluster"
    case .restore(let bumps): "restore a backup\(bumps ? " with a bumped revision" : "")"
    }
  }
}
