internal import BackendStore
internal import Environment
internal import EtcdMember
internal import LeaseCore
internal import PropertyTesting

/// A machine with a disk and a clock, on which a member runs from time to time.
final class Host {
  /// Position among the hosts of the cluster.
  let position: Int
  private(set) var options: MemberOptions
  let dice: Dice
  var clock = HostClock()

  private(set) var files = InMemoryFileSystem()
  /// Until when syncs are slow.
  var slowUntil = 0
  /// Whether a sync is about to fail or has failed; the page cache cannot be trusted after that.
  var needsReboot = false
  /// Whether the power fails while the member receives or installs its next snapshot.
  var failsAtNextSnapshot = false
  /// Whether the next start is one with `--force-new-cluster`.
  var forcesNewCluster = false
  /// The damage that the disk will show when the member stops.
  var damage: DiskDamage?

  /// The member; nil while it does not run.
  private(set) var member: Member?
  /// Id of the member.
  let id: UInt64
  /// Counts starts and stops; events for an earlier process are dropped.
  private(set) var process = 0
  /// Whether the member will never start again, because it was removed or its disk is damaged.
  var isRetired = false
  /// Events that wait for the end of a pause; nil if the process runs.
  var backlog: [EtcdCluster.HostEvent]?
  /// Time of the next wake-up event; nil for none.
  var alarm: Int?
  /// Snapshots that the member is sending.
  var transfers: [BackendSnapshot] = []
  /// The requests that the process has got and not answered.
  var openCalls: Set<Int> = []
  var promises: Promises
  /// The highest term whose leader it has heard from.
  var heardTerm: UInt64 = 0
  /// When its last pause has ended.
  var resumed = 0
  /// What the process had applied when it was last checked.
  var checked: (index: UInt64, revision: Int64)?

  var name: String { options.name }

  static func name(at position: Int) -> String { "m\(position + 1)" }
  static func url(at position: Int) -> String { "http://\(name(at: position)):2380" }

  init(at position: Int, id: UInt64, _ start: MemberOptions.Start, _ settings: ScenarioSettings) {
    (self.position, self.id) = (position, id)
    options = settings.options(start, name: Self.name(at: position))
    dice = Dice(seed: settings.seed, stream: position)
    promises = Promises(Dice(seed: settings.seed, stream: -2 - position))
  }

  deinit { end(leaving: files) }

  /// Starts the member on what its disk holds.
  func start(at time: Int) throws(MemberError) {
    process += 1
    options.electionSeed = UInt64(dice.int(in: 0...1 << 16))
    options.forcesNewCluster = exchange(&forcesNewCluster, with: false)
    member = try Member(in: files, "", options, now: clock.instant(at: time))
  }

  /// Ends the process; the next one finds the given disk.
  func end(leaving disk: InMemoryFileSystem) {
    // An open snapshot would keep the database in memory; an error no longer matters.
    for transfer in transfers { _ = Result { try transfer.end() } }
    process += 1
    files = disk
    files.cancelFaults()
    openCalls = []
    (member, backlog, alarm, checked, transfers, needsReboot) = (nil, nil, nil, nil, [], false)
  }

  /// Returns the disk after a power failure that keeps all, none or some of the unsynced changes.
  func crashedDisk() -> InMemoryFileSystem {
    switch dice.int(in: 0...3) {
    case 0: files.crashed { _ in 0 }
    case 1: files.crashed { $0.answerCount - 1 }
    default: files.crashed { dice.int(in: 0...$0.answerCount - 1) }
    }
  }
}

/// The clock of a host, as a function of the simulated time in milliseconds.
struct HostClock {
  /// The possible speeds, in percent.
  static let rates = 85...115

  private var origin = (time: 0, instant: Instant(milliseconds: 1_700_000_000_000))
  private var rate = 100

  func instant(at time: Int) -> Instant {
    origin.instant.adding(milliseconds: Int64((time - origin.time) * rate / 100))
  }

  /// Returns the first simulated time at which the clock has reached an instant.
  func time(of instant: Instant) -> Int {
    origin.time + (Int(instant.milliseconds(since: origin.instant)) * 100 + rate - 1) / rate
  }

  mutating func setRate(_ percent: Int, at time: Int) {
    origin = (time, instant(at: time))
    rate = percent
  }

  mutating func jump(by milliseconds: Int) {
    origin.instant = origin.instant.adding(milliseconds: Int64(milliseconds))
  }
}
