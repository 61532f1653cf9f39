internal import Simulation

/// The worlds that `assay simulate --exhaustive` explores.
struct ExplorationPlan {
  /// The worlds.
  var worlds: [NamedWorld]
  /// Limits on the exploration of each world.
  var limit: ExplorerLimit
  /// File for the drawing of a run that breaks a law; nil for none.
  var htmlPath: String?
  /// File for the events of a run that breaks a law; nil for none.
  var tracePath: String?
  /// The command line that repeats the exploration, without the worlds.
  private var command: String

  /// `--exhaustive`, which selects this mode.
  static let exhaustive = Option.flag("exhaustive", "try all that can happen in small worlds")
  private static let world = Option.text(
    "world",
    "NAME",
    "world to explore (default: all)",
    isRepeatable: true
  )
  private static let depth = Option.number("depth", "D", "greatest number of steps (default: any)")
  private static let states = Option.number("states", "N", "greatest number of states per world")
  /// The names of the worlds, in lines that fit the help.
  static let worldNames: String = NamedWorld.allCases.map(\.rawValue).reduce("") { text, name in
    let last = text.split(separator: "\n").last ?? ""
    if last.isEmpty { return name }
    return text + (last.count + name.count < 80 ? " " : "\n") + name
  }

  /// Options that need `--exhaustive`.
  static let options = [exhaustive, world, depth, states]

  /// Default for `--states`: takes some seconds and about 100 MB.
  private static let defaultStateMax = 1_000_000
  /// Greatest value of `--states`.
  private static let stateMax = 1 << 31

  /// Reads the options.
  ///
  /// - Throws: ``UsageError``
  init(_ arguments: ParsedArguments) throws(UsageError) {
    try arguments.refuse(SimulationPlan.randomOptions, with: "--exhaustive")
    let names = arguments.texts(Self.world)
    for name in names where NamedWorld(rawValue: name) == nil {
      let nearest = nearestSpelling(of: name, in: NamedWorld.allCases.map(\.rawValue))
      throw UsageError("unknown world '\(name)'" + didYouMean(nearest))
    }
    worlds = NamedWorld.allCases.filter { names.isEmpty || names.contains($0.rawValue) }
    let depthMax = try arguments.integer(Self.depth)
    let stateMax = try arguments.integer(Self.states) ?? Self.defaultStateMax
    guard 1...Self.stateMax ~= stateMax else {
      throw UsageError("option '--states' takes 1 to \(Self.stateMax), not \(stateMax)")
    }
    htmlPath = arguments.text(SimulationPlan.html)
    tracePath = arguments.text(SimulationPlan.trace)
    limit = ExplorerLimit(stateMax: stateMax, depthMax: depthMax ?? .max)
    command = "assay simulate --raft --exhaustive --states \(stateMax)"
    if let depthMax { command += " --depth \(depthMax)" }
  }

  /// Returns the command line that explores a world again.
  func replay(_ world: NamedWorld) -> String { command + " --world \(world.rawValue)" }
}
