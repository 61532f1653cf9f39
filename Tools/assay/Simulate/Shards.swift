internal import AssayKit
internal import ByteCoding
internal import DataDirReading
internal import Environment
internal import EtcdSimulation
internal import Unpacking

/// A part of a simulation: every `count`th seed, from the one at `index` on.
struct Shard {
  var index: Int
  var count: Int

  /// All seeds.
  static let whole = Shard(index: 0, count: 1)

  /// Returns how many of the runs of a simulation belong to this shard.
  func share(of runCount: Int) -> Int { runCount / count + (index < runCount % count ? 1 : 0) }
}

extension Shard {
  /// Parses `I/N`; nil for anything else.
  init?(_ text: String) {
    let parts = text.split(separator: "/", omittingEmptySubsequences: false)
    guard parts.count == 2, let index = Int(parts[0]), let count = Int(parts[1]), index >= 0,
      index < count
    else { return nil }
    self.init(index: index, count: count)
  }
}

/// A simulation that runs in shards, each of which writes one line of JSON for each run.
///
/// Every line describes the whole simulation. So files can be concatenated or given in any order, and
/// it is always known which runs are missing.
struct ShardedSimulation: Equatable {
  var simulation: ClusterSimulation
  var firstSeed: UInt64
  var runCount: Int
  var shardCount: Int
  /// Version of the program; another one may do other things with the same seed.
  var version = Version.current

  /// Returns the line of a run, with its line feed.
  func line(of run: ClusterRun) -> [UInt8] {
    var writer = JSONWriter(layout: .compact)
    writer.beginSimulation(of: "cluster", isClean: run.failure == nil)
    writer.field("nodes", simulation.memberCount)
    writer.field("seconds", simulation.seconds)
    writer.field("firstSeed", firstSeed)
    writer.field("runs", runCount)
    writer.field("shards", shardCount)
    writer.field("seed", run.seed)
    writer.field("settings", run.settings)
    writer.statistics(run.counts.rows.filter { $0.count > 0 })
    writer.field("evidence", run.failure)
    writer.endObject()
    return writer.bytes + [UInt8(ascii: "\n")]
  }

  /// Whether a line begins as those of shards do, and is no complete JSON.
  static func isCut(_ line: [UInt8]) -> Bool {
    let beginning = Array(#"{"schema":"#.utf8)
    guard line.starts(with: beginning.prefix(line.count)) else { return false }
    if case .failure = Result(catching: { try JSONValue(parsing: line.rawSpan) }) { return true }
    return false
  }

  /// Reads a line; nil if no shard can have written it.
  static func parse(_ line: [UInt8]) -> (ShardedSimulation, ClusterRun)? {
    // Sums of numbers of 32 bits cannot overflow.
    func number(_ value: JSONValue?) -> Int? {
      value?.uint64Value.flatMap(UInt32.init(exactly:)).map(Int.init)
    }
    guard case .success(let json) = Result(catching: { try JSONValue(parsing: line.rawSpan) }),
      let version = json["version"]?.stringValue, let seconds = number(json["seconds"]),
      let first = json["firstSeed"]?.uint64Value, let runCount = number(json["runs"]),
      let shardCount = number(json["shards"]), let seed = json["seed"]?.uint64Value,
      let settings = json["settings"]?.stringValue, let statistics = json["statistics"],
      shardCount > 0, seed &- first < runCount
    else { return nil }
    let simulation = ClusterSimulation(memberCount: number(json["nodes"]), seconds: seconds)
    let counts = ClusterCounts { number(statistics[SimulationReport.camelCased($0)]) ?? 0 }
    return (
      Self(
        simulation: simulation,
        firstSeed: first,
        runCount: runCount,
        shardCount: shardCount,
        version: version
      ),
      ClusterRun(
        seed: seed,
        settings: settings,
        counts: counts,
        failure: json["evidence"]?.stringValue
      )
    )
  }
}

/// Joins the lines of shards into the report of the whole simulation.
///
/// A run counts once, even if a scheduler has repeated its shard. A line that is cut comes from a
/// shard that was killed; its run counts as missing.
///
/// - Throws: ``UnreadableInput`` for foreign lines, or if runs are missing and no law was broken.
func mergeShards(_ paths: [String], _ arguments: ParsedArguments, _ output: Output) throws
  -> ExitStatus
{
  var merged: (whole: ShardedSimulation, report: ClusterReport)?
  var seen: Set<UInt64> = []
  for path in paths {
    var input = try TextInput(path)
    while let line = try input.nextLine() {
      let number = input.lineNumber
      if line.allSatisfy({ $0 == 0x20 || $0 == 0x09 }) { continue }
      guard let (whole, run) = ShardedSimulation.parse(line) else {
        guard ShardedSimulation.isCut(line) else {
          throw UnreadableInput("\(path): line \(number) was not written by `simulate --shard`")
        }
        output.remark("\(path): line \(number) is cut, as by a job that was killed, and is skipped")
        continue
      }
      if merged == nil {
        merged = (whole, ClusterReport(simulation: whole.simulation, firstSeed: whole.firstSeed))
      }
      guard whole == merged?.whole else {
        throw UnreadableInput(
          "\(path): line \(number) has other options or another version than the first"
        )
      }
      if seen.insert(run.seed).inserted { merged?.report.add(run) }
    }
  }
  guard let (whole, report) = merged else { throw UnreadableInput("\(paths[0]): there is no run") }
  if let gap = (0..<whole.runCount).first(where: { !seen.contains(whole.firstSeed &+ UInt64($0)) })
  {
    let text =
      "\(grouped(whole.runCount - seen.count)) of \(grouped(whole.runCount)) runs are missing, the first "
      + "from --shard \(gap % whole.shardCount)/\(whole.shardCount)"
    if report.failures.isEmpty { throw UnreadableInput(text) }
    output.remark(text)
  }
  report.show(on: output, as: arguments)
  if let first = report.failures.first, arguments.writeOut != .json {
    output.line("again: \(report.replay(seed: first.seed))")
  }
  return report.status
}
