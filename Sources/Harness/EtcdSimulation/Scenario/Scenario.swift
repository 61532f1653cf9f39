package import PropertyTesting

/// The input of one run: a cluster, and what happens to it at which time.
///
/// A scenario is drawn before the run starts, and each step has its own time. The shrinker can
/// therefore remove any requests and faults, while the others stay where they are.
package struct Scenario {
  /// A request or a fault.
  package struct Step {
    /// Milliseconds since the cluster was founded.
    package var time: Int
    /// What happens.
    package var action: Action
    /// Decides the details: member, client, keys, duration.
    package var seed: UInt64
  }

  /// A request or a fault, without its details.
  package enum Action {
    /// A client does something.
    case client(Activity)
    /// Something goes wrong.
    case fault(Fault)
  }

  /// The cluster.
  package var settings: ScenarioSettings
  /// The steps, in no particular order.
  package var steps: [Step] = []

  /// Time of the earliest step; by then, most clusters have a leader.
  private static let firstTime = 1_500
  /// Steps happen at multiples of this many milliseconds, or shortly after, so that many overlap.
  private static let burstInterval = 70
  private static let stepsPerSecond = 30

  /// Draws a scenario with faults for about as many seconds as given.
  package init(_ focus: ClusterFocus, seconds: Int, _ choices: Choices) {
    settings = ScenarioSettings(focus, choices)
    var activities = Activity.usualWeights
    var faults = Fault.usualWeights
    if let weights = focus.weights {
      (activities, faults) = weights
    } else {
      // Runs that leave out some actions reach states that runs with all of them do not.
      activities = choices.swarm(Array(activities.indices), atLeast: 3).map { activities[$0] }
      faults = choices.swarm(Array(faults.indices)).map { faults[$0] }
    }
    let stepsPerFault = choices.element(of: [60, 30, 200])
    choices.steps(planned: seconds * Self.stepsPerSecond) { _ in
      let burst = choices.element(of: 0..<seconds * 1_000 / Self.burstInterval)
      let action: Action =
        choices.chance(1, in: stepsPerFault)
        ? .fault(choices.weighted(faults)) : .client(choices.weighted(activities))
      let seed = choices.element(of: 0..<1 << 20)
      let time = Self.firstTime + burst * Self.burstInterval + seed % 12
      steps.append(Step(time: time, action: action, seed: UInt64(seed)))
    }
  }

  /// The time at which all faults end.
  package var end: Int { (steps.map(\.time).max() ?? Self.firstTime) + 1_000 }
}

/// What a client does in one step.
package enum Activity {
  /// Reads, writes or compacts keys.
  case put, delete, range, txn, compact
  /// Grants, renews, inspects or revokes its lease.
  case lease
  /// Takes the next step of acquiring, using and releasing a lock.
  case lock
  /// Starts a watch, resumes it elsewhere, asks for progress, or stops reading for a while.
  case watch
  /// Changes the guest's permission, or uses it.
  case auth
  /// Adds, promotes or removes a member.
  case membership
  /// Asks all members for their hashes at one revision.
  case hash
  /// Maintains the cluster.
  case defragment, moveLeader, downgrade

  static let usualWeights: [(weight: Int, value: Self)] = [
    (20, .put), (16, .range), (6, .delete), (12, .txn), (3, .compact), (10, .lease), (10, .lock),
    (8, .watch), (8, .auth), (2, .membership), (1, .hash), (1, .defragment), (1, .moveLeader),
    (1, .downgrade),
  ]
}

/// What goes wrong in one step.
package enum Fault {
  /// A machine loses power, and with it any part of what was not synced, sector by sector.
  case powerFailure
  /// The same, or a kill of the process, in the middle of one of the next writes, syncs or renames.
  case interruptedWrite
  /// The same while the member receives or installs its next snapshot.
  case interruptedSnapshot
  /// All machines lose power at once.
  case blackout
  /// A process is killed; the operating system still has what was not synced.
  case kill
  /// A member is stopped in an orderly way.
  case restart
  /// The only member is killed or loses power, and starts with `--force-new-cluster`.
  case forcedNewCluster
  /// A process does not run for a while.
  case pause
  /// Links fail: around one member, between two groups, in one direction, or at random.
  case partition
  /// For a while, messages are lost, duplicated, or delayed and thus reordered.
  case unreliableNetwork
  /// For a while, syncs take up to two seconds.
  case slowDisk
  /// A sync fails; the machine is rebooted if its member stops.
  case failedSync
  /// A write finds the disk full.
  case fullDisk
  /// A clock runs faster or slower from now on, or jumps.
  case clock
  /// Durable data is lost or changed; see ``DiskDamage``.
  case damage

  static let usualWeights: [(weight: Int, value: Self)] = [
    (3, .powerFailure), (4, .interruptedWrite), (1, .blackout), (2, .kill), (1, .restart),
    (3, .pause), (5, .partition), (3, .unreliableNetwork), (2, .slowDisk), (1, .failedSync),
    (1, .fullDisk), (2, .clock), (1, .damage), (2, .interruptedSnapshot), (1, .forcedNewCluster),
  ]
}

/// The kind of trouble that a scenario makes likely.
package enum ClusterFocus: String, CaseIterable, Sendable {
  /// Any selection of requests and faults.
  case survival
  /// Crashes during writes, compactions and defragmentations.
  case crashes
  /// Members that fall behind and need snapshots, while permissions change.
  case snapshots
  /// Slow and moving watchers, against compactions and snapshots.
  case watches
  /// Reads, leases and locks while leaders change.
  case leaders
  /// Members that come and go.
  case members
  /// Damaged disks.
  case damage

  /// The frequencies of requests and faults; nil if each scenario selects its own.
  fileprivate var weights: ([(weight: Int, value: Activity)], [(weight: Int, value: Fault)])? {
    switch self {
    case .survival: nil
    case .crashes:
      (
        [(6, .put), (6, .delete), (3, .txn), (4, .compact), (2, .defragment), (1, .lease)],
        [
          (8, .interruptedWrite), (1, .blackout), (2, .kill), (1, .failedSync), (1, .fullDisk),
          (2, .forcedNewCluster),
        ]
      )
    case .snapshots:
      (
        [(20, .put), (6, .range), (20, .auth), (4, .lease), (2, .compact), (1, .defragment)],
        [
          (4, .partition), (2, .slowDisk), (3, .interruptedWrite), (3, .interruptedSnapshot),
          (2, .unreliableNetwork),
        ]
      )
    case .watches:
      (
        [(8, .put), (4, .delete), (3, .txn), (6, .watch), (1, .compact)],
        [(4, .partition), (1, .kill), (1, .pause)]
      )
    case .leaders:
      (
        [(15, .put), (20, .range), (20, .lease), (15, .lock), (1, .moveLeader)],
        [(4, .pause), (4, .partition), (1, .slowDisk), (1, .unreliableNetwork), (1, .clock)]
      )
    case .members:
      ([(20, .put), (10, .range), (6, .membership), (1, .downgrade)], Fault.usualWeights)
    case .damage: (Activity.usualWeights, [(1, .damage), (1, .restart)])
    }
  }
}
