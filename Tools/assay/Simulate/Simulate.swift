internal import ByteCoding
internal import DataDirReading
internal import Environment
internal import Simulation
internal import SystemIO

extension Command {
  /// `assay simulate`: runs raft groups or whole clusters under faults and checks their laws.
  static let simulate = Command(
    "simulate",
    "runs raft groups or clusters under faults and checks their laws",
    discussion: """
      With --raft, the seed decides everything: the members and their settings; which messages are lost,
      late, duplicated or reordered; which links break; which members crash and lose their
      unsynced writes; whose disk or clock is slow; and all membership changes, reads and
      leader transfers. The laws of raft are checked after every step. At the end all faults
      stop, and the group must recover. The same seed gives the same run, byte for byte.

      A run that breaks a law is made as short as possible and drawn as a sequence of
      messages. --html writes the drawing for a browser, --trace writes the events as text;
      with a single run that breaks no law, they show that run. Exits with 4 if a law was
      broken.

      With --tla, the groups do only what the TLA+ specification of etcd's raft models, for 50
      steps by default. No law is checked: each run is written to DIR/seed-N.ndjson, for TLC.

      With --exhaustive nothing is random: in worlds that are small enough, everything that
      can happen is tried, and each state is visited once. The worlds:
      \(ExplorationPlan.worldNames).

      With --cluster, whole members run on simulated disks, clocks and networks. Clients use
      keys, watches, leases, locks and permissions, and change the membership. Machines crash
      at any write, pause, and are cut off; disks are slow, full or damaged. All answers must
      be linearizable, watches must keep etcd's guarantees, and `verify` must be right about
      each disk. At the end the cluster must serve again, with the same data at all members.

      To spread many seeds over machines, give each the same options and its own --shard.
      `assay simulate merge FILE...` joins what they print; it exits with 8 if runs are missing.
      """,
    arguments: [shardFiles],
    options: simulationOptions + [.writeOut],
    examples: [
      Example(
        "simulate --raft --nodes 5 --seed 7 --steps 300",
        "one group, with counts of what happened"
      ),
      Example("simulate --raft --nodes 3 --seed 22 --steps 4 --chart", "message by message"),
      Example("simulate --raft --nodes 5 --seeds '0..<9' --steps 200", "many groups"),
      Example("simulate --raft --seed 11 --steps 300 --html run.html", "a picture of a run"),
      Example("simulate --cluster --seeds '0..<4' --seconds 2", "whole clusters with clients"),
      Example("simulate --cluster --seconds 2 --html run.html", "members, disks and clients"),
      Example(
        "simulate --cluster --seeds '0..<8' --seconds 2 --shard 3/8",
        "one part of a large run"
      ),
      Example("simulate --raft --exhaustive --depth 6", "everything that can happen in six steps"),
    ],
    run: simulateGroups
  )
}

private let shardFiles = Argument("merge FILE", "join the results of shards", count: .any)

private let simulationOptions =
  [SimulationPlan.raft] + ClusterPlan.options + SimulationPlan.options + ExplorationPlan.options

private func simulateGroups(
  _ arguments: ParsedArguments,
  _ output: Output
) throws -> ExitStatus {
  if case let words = arguments.all(shardFiles), let verb = words.first {
    guard verb == "merge" else { throw UsageError("unexpected argument '\(verb)'") }
    guard words.count > 1 else { throw UsageError("merge needs the files that the shards wrote") }
    try arguments.refuse(simulationOptions, with: "merge")
    return try mergeShards(Array(words.dropFirst()), arguments, output)
  }
  let isCluster = arguments.has(ClusterPlan.cluster)
  if isCluster, arguments.has(SimulationPlan.raft) {
    throw UsageError("--raft and --cluster cannot be used together")
  }
  guard isCluster || arguments.has(SimulationPlan.raft) else {
    throw UsageError("option --raft or --cluster is missing; it says what to simulate")
  }
  if isCluster { return try simulateClusters(arguments, output) }
  for option in ClusterPlan.options where arguments.has(option) {
    throw UsageError("option '--\(option.name)' needs --cluster")
  }
  if arguments.has(ExplorationPlan.exhaustive) { return try explore(arguments, output) }
  for option in ExplorationPlan.options where arguments.has(option) {
    throw UsageError("option '--\(option.name)' needs --exhaustive")
  }
  let plan = try SimulationPlan(arguments)
  if let folder = arguments.text(SimulationPlan.tla) {
    return try writeModelledRuns(plan, to: folder, arguments, output)
  }
  let clock = ContinuousClock()
  let start = clock.now
  var report = SimulationReport(plan, running: output)
  let duration = start.duration(to: clock.now)
  switch arguments.writeOut {
  case .simple, .table: report.show(on: output, isTable: arguments.writeOut == .table)
  case .json:
    report.shrink()
    output.json { report.write(to: &$0) }
  }
  try report.writeFiles()
  output.remark(report.speed(over: duration))
  return report.failures.isEmpty ? .clean : .errorsFound
}

extension SimulationReport {
  /// Runs all groups of a plan, on all cores.
  init(_ plan: SimulationPlan, running output: Output) {
    self.init(plan)
    let (simulation, first, keepsTrace) = (plan.simulation, plan.firstSeed, keepsTrace)
    let progress = output.progress
    let total = plan.runCount.map { $0.multipliedReportingOverflow(by: simulation.stepCount) }
    progress.begin(
      plan.isSingle ? "seed \(first)" : "seeds from \(first)",
      total: total.map { $0.overflow ? 0 : $0.partialValue } ?? 0,
      in: .things("steps")
    )
    ThreadRunner().inOrder(plan.runCount ?? .max) { place in
      simulation.run(seed: first &+ UInt64(place), keepsTrace: keepsTrace)
    } consume: { run in
      progress.advance(by: max(run.statistics.actions, 1))
      add(run)
      return !(plan.stopsAtFailure && run.verdict != nil)
    }
    output.flush()
  }

  /// Returns a remark with the speed of the run; it is no part of the result, as it always differs.
  fileprivate func speed(over duration: Duration) -> String {
    let seconds = duration / .seconds(1)
    let rate = seconds > 0 ? Double(statistics.delivered) / seconds : 0
    let tenths = Int((seconds * 10).rounded())
    return "\(grouped(statistics.delivered)) deliveries in \(tenths / 10).\(tenths % 10) s, "
      + "\(grouped(Int(rate))) deliveries a second"
  }

  /// Writes the files of `--html` and `--trace`, and replaces existing ones.
  fileprivate func writeFiles() throws(FileError) {
    guard let shown else { return }
    let replay = plan.replay(seed: shown.seed)
    let disk = DiskFileSystem()
    if let path = plan.htmlPath, let chart = shown.chart(replay: replay) {
      try disk.replace(path, chart.page)
    }
    if let path = plan.tracePath {
      let lines = shown.traceLines(replay: replay)
      try disk.replace(path, lines.flatMap { Array("\($0)\n".utf8) })
    }
  }
}
