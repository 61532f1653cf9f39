internal import Simulation

/// The random runs that `assay simulate` makes.
struct SimulationPlan {
  /// Settings of every run.
  var simulation: RaftSimulation
  /// Seed of the first run.
  var firstSeed: UInt64 = 1
  /// Number of runs, with consecutive seeds; nil for no limit.
  var runCount: Int? = 1
  /// Whether to stop at the first broken law.
  var stopsAtFailure = false
  /// Whether a single run is drawn even if it breaks no law.
  var drawsChart = false
  /// File for the drawing; nil for none.
  var htmlPath: String?
  /// File for the events as text; nil for none.
  var tracePath: String?

  /// Greatest number of steps: the random choices of each step are kept, so that the run can be
  /// shrunk.
  private static let stepCountMax = 100_000_000
  private static let defaultStepCount = 1_000
  /// TLC needs some seconds for a run of this length, and far more for a long one.
  private static let defaultModelledStepCount = 50

  /// Reads the options.
  ///
  /// - Throws: ``UsageError``
  init(_ arguments: ParsedArguments) throws(UsageError) {
    let usual = arguments.has(Self.tla) ? Self.defaultModelledStepCount : Self.defaultStepCount
    let steps = try arguments.integer(Self.steps) ?? usual
    guard steps <= Self.stepCountMax else {
      throw UsageError("option '--steps' takes at most \(Self.stepCountMax), not \(steps)")
    }
    let nodes = try arguments.integer(Self.nodes)
    if let nodes, !(1...RaftSimulation.memberCountMax ~= nodes) {
      let limit = RaftSimulation.memberCountMax
      throw UsageError("option '--nodes' takes 1 to \(limit), not \(nodes)")
    }
    simulation = RaftSimulation(memberCount: nodes, stepCount: steps)
    stopsAtFailure = arguments.has(Self.untilFailure)
    drawsChart = arguments.has(Self.chart)
    htmlPath = arguments.text(Self.html)
    tracePath = arguments.text(Self.trace)
    try takeSeeds(arguments)
  }

  private mutating func takeSeeds(_ arguments: ParsedArguments) throws(UsageError) {
    if stopsAtFailure { runCount = nil }
    if let seed = arguments.number(Self.seed) { firstSeed = seed }
    guard let text = arguments.text(Self.seeds) else { return }
    if arguments.has(Self.seed) { throw UsageError("--seed and --seeds cannot be used together") }
    guard let range = SeedRange(text) else {
      throw UsageError("option '--seeds' takes a range such as '0..<1000', not '\(text)'")
    }
    firstSeed = range.first
    runCount = range.count
  }

  /// Whether there is only one run.
  var isSingle: Bool { runCount == 1 }

  /// Returns the command line that runs a seed again.
  func replay(seed: UInt64) -> String {
    var line = "assay simulate --raft"
    if let count = simulation.memberCount { line += " --nodes \(count)" }
    line += " --seed \(seed) --steps \(simulation.stepCount)"
    return line
  }
}

// MARK: - Options

extension SimulationPlan {
  /// Options that cannot be used with `--exhaustive`.
  static let randomOptions = [nodes, seed, seeds, steps, untilFailure, chart, tla]

  /// Options that cannot be used with `--shard`.
  static let interactiveOptions = [untilFailure, chart, html, trace]

  /// `--raft`, which selects this mode.
  static let raft = Option.flag("raft", "simulate raft groups")
  private static let nodes = Option.number("nodes", "N", "members (default: the seed decides)")
  private static let seed = Option.number("seed", "N", "seed of the first run (default: 1)")
  private static let seeds = Option.text("seeds", "A..<B", "one run per seed; quote the range")
  static let steps = Option.number("steps", "M", "steps of each run (default: 1000)")
  private static let untilFailure = Option.flag(
    "until-failure",
    "run one seed after the other until a law is broken"
  )
  private static let chart = Option.flag("chart", "draw a single run even if it breaks no law")
  static let tla = Option.text("tla", "DIR", "write traces for etcd's TLA+ specification")
  static let html = Option.text("html", "FILE", "write a drawing of the run for a browser")
  static let trace = Option.text("trace", "FILE", "write the events of the run as text")

  /// Options of random runs.
  static let options: [Option] = randomOptions + [html, trace]
}

/// A range of seeds.
struct SeedRange: Equatable {
  /// The first seed.
  var first: UInt64
  /// Number of seeds, at least 1.
  var count: Int

  /// Parses `A..<B` or `A...B`; nil for an empty range and for anything else.
  init?(_ text: String) {
    let isClosed = text.contains("...")
    let parts = text.split(separator: isClosed ? "..." : "..<", omittingEmptySubsequences: false)
    guard parts.count == 2, let first = UInt64(commandLine: String(parts[0])),
      let end = UInt64(commandLine: String(parts[1])), end >= first
    else { return nil }
    let (length, isLarge) = (end - first).addingReportingOverflow(isClosed ? 1 : 0)
    guard !isLarge, let count = Int(exactly: length), count > 0 else { return nil }
    self.first = first
    self.count = count
  }
}
