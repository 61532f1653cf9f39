internal import ByteCoding
internal import DataDirReading
internal import Environment
internal import EtcdSimulation
internal import Simulation
internal import SystemIO

/// The clusters that `assay simulate --cluster` runs.
struct ClusterPlan {
  /// Settings of every run.
  var simulation: ClusterSimulation
  /// Seeds and drawings, which `--raft` reads in the same way.
  var runs: SimulationPlan
  /// The part of the seeds to run; nil for all.
  var shard: Shard?

  /// `--cluster`, which selects this mode.
  static let cluster = Option.flag("cluster", "simulate whole etcd clusters")
  private static let seconds = Option.number(
    "seconds",
    "S",
    "simulated time with faults (default: 20)"
  )
  private static let shard = Option.text("shard", "I/N", "run part I of N, from 0, as JSON lines")
  /// Options that need `--cluster`.
  static let options = [cluster, seconds, shard]

  /// Reads the options.
  ///
  /// - Throws: ``UsageError``
  init(_ arguments: ParsedArguments) throws(UsageError) {
    let raftOptions = [SimulationPlan.steps, SimulationPlan.tla] + ExplorationPlan.options
    try arguments.refuse(raftOptions, with: "--cluster")
    let (seconds, secondsMax) = (
      try arguments.integer(Self.seconds) ?? 20, ClusterSimulation.secondsMax
    )
    guard 1...secondsMax ~= seconds else {
      throw UsageError("option '--seconds' takes 1 to \(secondsMax), not \(seconds)")
    }
    runs = try SimulationPlan(arguments)
    let nodes = runs.simulation.memberCount
    if let nodes, nodes > ClusterSimulation.memberCountMax {
      let limit = ClusterSimulation.memberCountMax
      throw UsageError("option '--nodes' takes 1 to \(limit), not \(nodes)")
    }
    simulation = ClusterSimulation(memberCount: nodes, seconds: seconds)
    guard let text = arguments.text(Self.shard) else { return }
    try arguments.refuse(SimulationPlan.interactiveOptions + [.writeOut], with: "--shard")
    guard let shard = Shard(text) else {
      throw UsageError(
        "option '--shard' takes I/N with I from 0 to N-1, such as 0/8, not '\(text)'"
      )
    }
    self.shard = shard
  }
}

/// Runs the clusters of a plan on all cores, and prints what came of them.
func simulateClusters(_ arguments: ParsedArguments, _ output: Output) throws -> ExitStatus {
  let plan = try ClusterPlan(arguments)
  let (simulation, first) = (plan.simulation, plan.runs.firstSeed)
  let (shard, total) = (plan.shard ?? .whole, plan.runs.runCount ?? .max)
  let sharded = ShardedSimulation(
    simulation: simulation,
    firstSeed: first,
    runCount: total,
    shardCount: shard.count
  )
  var report = ClusterReport(simulation: simulation, firstSeed: first)
  let progress = output.progress
  progress.begin("clusters", total: plan.runs.runCount.map(shard.share) ?? 0, in: .things("runs"))
  ThreadRunner().inOrder(shard.share(of: total)) { place in
    simulation.run(seed: first &+ UInt64(shard.index + place * shard.count))
  } consume: { run in
    progress.advance(by: 1)
    report.add(run)
    if plan.shard != nil {
      output.write(sharded.line(of: run))
      output.flush()
    }
    return !output.isClosed && !(plan.runs.stopsAtFailure && run.failure != nil)
  }
  guard plan.shard == nil else { return report.status }
  output.flush()
  report.show(on: output, as: arguments)
  try draw(report, plan.runs, on: output, isText: arguments.writeOut != .json)
  return report.status
}

/// Shrinks and shows the first run that broke a law, or shows a single run if that is asked for.
private func draw(_ report: ClusterReport, _ plan: SimulationPlan, on output: Output, isText: Bool)
  throws
{
  let isPrinted = isText && (plan.drawsChart || !report.failures.isEmpty)
  guard isPrinted || plan.htmlPath != nil || plan.tracePath != nil,
    let seed = report.failures.first?.seed ?? (plan.isSingle ? plan.firstSeed : nil)
  else { return }
  if !report.failures.isEmpty {
    output.remark("shrinking the run of seed \(seed), for up to a minute")
  }
  let end = ContinuousClock.now + SimulationReport.shrinkDurationMax
  let trace = report.simulation.trace(seed: seed) { ContinuousClock.now > end }
  let text = (trace.lines + ["again: \(report.replay(seed: seed))"]).joined(separator: "\n") + "\n"
  if isPrinted { output.write("\n" + text) }
  let disk = DiskFileSystem()
  if let path = plan.htmlPath {
    try disk.replace(path, trace.page(replay: report.replay(seed: seed)))
  }
  if let path = plan.tracePath { try disk.replace(path, Array(text.utf8)) }
}

/// The results of the runs of consecutive seeds.
struct ClusterReport {
  let simulation: ClusterSimulation
  let firstSeed: UInt64
  private(set) var runCount = 0
  private(set) var counts = ClusterCounts()
  /// Runs that broke a law, in the order of their seeds.
  private(set) var failures: [ClusterRun] = []
  /// Settings of the last run.
  private(set) var settings = ""

  /// Adds a run, in any order.
  mutating func add(_ run: ClusterRun) {
    runCount += 1
    counts += run.counts
    settings = run.settings
    guard run.failure != nil else { return }
    failures.insert(run, at: (failures.lastIndex { $0.seed < run.seed } ?? -1) + 1)
  }

  var status: ExitStatus { failures.isEmpty ? .clean : .errorsFound }

  /// Returns the command line that runs a seed again.
  func replay(seed: UInt64) -> String {
    var line = "assay simulate --cluster"
    if let count = simulation.memberCount { line += " --nodes \(count)" }
    return line + " --seed \(seed) --seconds \(simulation.seconds)"
  }

  /// Writes counts, verdict, and the seeds that broke a law.
  func show(on output: Output, as arguments: ParsedArguments) {
    guard arguments.writeOut != .json else { return output.json { write(to: &$0) } }
    output.line(
      runCount == 1
        ? "seed \(firstSeed): \(settings)"
        : "\(grouped(runCount)) clusters, seeds from \(firstSeed)"
    )
    output.show(
      counts: counts.rows.filter { runCount > 1 || $0.count > 0 },
      isTable: arguments.writeOut == .table
    )
    output.show(failures: failures.map { ($0.seed, $0.failure ?? "") }, ofRuns: runCount)
  }

  private func write(to writer: inout JSONWriter) {
    writer.beginSimulation(of: "cluster", isClean: failures.isEmpty)
    writer.field("nodes", simulation.memberCount)
    writer.field("seconds", simulation.seconds)
    writer.field("firstSeed", firstSeed)
    writer.field("runs", runCount)
    writer.statistics(counts.rows)
    writer.objects("failures", failures) { writer, run in
      writer.field("seed", run.seed)
      writer.field("settings", run.settings)
      writer.field("evidence", run.failure)
      writer.field("replay", replay(seed: run.seed))
    }
    writer.endObject()
  }
}
