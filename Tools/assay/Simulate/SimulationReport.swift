internal import AssayKit
internal import ByteCoding
internal import DataDirReading
internal import Simulation

/// The results of the runs of a plan.
struct SimulationReport {
  /// The plan.
  let plan: SimulationPlan
  /// Counts of the events in all runs.
  private(set) var statistics = ClusterStatistics()
  /// Number of runs so far.
  private(set) var runCount = 0
  /// Runs that broke a law, in the order of their seeds.
  private(set) var failures: [RaftRun] = []
  /// The run that is shown: the first that broke a law, or a single one.
  private(set) var shown: RaftRun?

  /// Greatest number of rows of a chart on a terminal.
  private static let rowMax = 400
  /// Time limit for shrinking.
  static let shrinkDurationMax = Duration.seconds(60)

  /// Creates a report without runs.
  init(_ plan: SimulationPlan) { self.plan = plan }

  /// Whether the trace of a run must be kept, because the run may be drawn.
  var keepsTrace: Bool {
    plan.isSingle && (plan.drawsChart || plan.htmlPath != nil || plan.tracePath != nil)
  }

  /// Adds a run.
  mutating func add(_ run: RaftRun) {
    runCount += 1
    statistics += run.statistics
    if run.verdict != nil { failures.append(run) }
    if plan.isSingle { shown = run }
  }

  /// Shrinks the first run that broke a law, for a limited time.
  mutating func shrink() {
    guard let failure = failures.first else { return }
    let end = ContinuousClock.now + Self.shrinkDurationMax
    shown = plan.simulation.shrunk(failure) { ContinuousClock.now > end }
  }

  // MARK: Text

  /// Writes the report; at the end shrinks and draws the first run that broke a law.
  mutating func show(on output: Output, isTable: Bool) {
    output.line(plan.headline(ofRuns: runCount, shown))
    output.show(counts: statistics.rows, isTable: isTable)
    let broken = failures.map { run in (run.seed, run.verdict.map { "\($0)" } ?? "") }
    output.show(failures: broken, ofRuns: runCount)
    output.flush()
    shrink()
    if let shown, plan.drawsChart || shown.verdict != nil,
      let chart = shown.chart(replay: plan.replay(seed: shown.seed))
    {
      output.line("")
      for line in chart.lines(rowMax: Self.rowMax) { output.line(line) }
    }
    output.line("again: \(replay)")
  }

  /// The command line that repeats the shown run.
  private var replay: String { plan.replay(seed: shown?.seed ?? plan.firstSeed) }

  // MARK: JSON

  /// Writes the report as an object.
  func write(to writer: inout JSONWriter) {
    writer.beginSimulation(of: "raft", isClean: failures.isEmpty)
    writer.field("nodes", plan.simulation.memberCount)
    writer.field("steps", plan.simulation.stepCount)
    writer.field("firstSeed", plan.firstSeed)
    writer.field("runs", runCount)
    writer.statistics(statistics.rows)
    writer.objects("failures", failures) { writer, run in
      writer.field("seed", run.seed)
      writer.field("law", run.verdict?.law.rawValue)
      writer.field("statement", run.verdict?.law.statement)
      writer.field("evidence", run.verdict?.evidence)
      writer.field("replay", plan.replay(seed: run.seed))
    }
    if let shown, let law = shown.verdict {
      writer.key("shrunk")
      writer.beginObject()
      writer.field("seed", shown.seed)
      writer.field("settings", "\(shown.settings)")
      writer.field("steps", shown.statistics.actions)
      writer.field("foundSteps", shown.foundStepCount)
      writer.field("isMinimal", shown.isMinimal)
      writer.field("evidence", law.evidence)
      writer.strings("events", shown.eventLines)
      writer.endObject()
    }
    writer.endObject()
  }

  /// Turns the name of a count into that of a JSON field.
  static func camelCased(_ name: String) -> String {
    let words = name.split(separator: " ")
    return words.dropFirst().reduce(String(words.first ?? "")) { text, word in
      text + word.prefix(1).uppercased() + word.dropFirst()
    }
  }
}

extension SimulationPlan {
  /// Returns one line that says what was run.
  fileprivate func headline(ofRuns count: Int, _ run: RaftRun?) -> String {
    if count == 1, let run { return "seed \(run.seed): \(run.settings)" }
    let last = firstSeed &+ UInt64(max(count, 1) - 1)
    var text = "seeds \(firstSeed) to \(last), up to \(grouped(simulation.stepCount)) steps each"
    if let nodes = simulation.memberCount { text += ", \(nodes) members" }
    return text
  }
}

extension Output {
  /// Writes how often things happened in a simulation.
  func show(counts: [(name: String, count: Int)], isTable: Bool) {
    if isTable {
      var table = TextTable([.left("HAPPENED"), .right("COUNT")])
      for row in counts { table.append([row.name, String(row.count)]) }
      return table.write(to: self)
    }
    let width = counts.reduce(34) { max($0, $1.name.count + 1 + grouped($1.count).count) }
    for (name, count) in counts {
      let text = grouped(count)
      line("  \(name)\(String(repeating: " ", count: width - name.count - text.count))\(text)")
    }
  }

  /// Writes the verdict of a simulation and, of several runs, the first that broke a law.
  func show(failures: [(seed: UInt64, text: String)], ofRuns runCount: Int) {
    guard !failures.isEmpty else { return line(painted("every law held", .green)) }
    guard runCount > 1 else { return line(painted("a law was broken", .red)) }
    line(painted("\(grouped(failures.count)) of \(grouped(runCount)) runs broke a law", .red))
    let listed = failures.prefix(20)
    for (seed, text) in listed { line("  seed \(seed)  \(text)") }
    if failures.count > listed.count { line("  … \(grouped(failures.count - listed.count)) more") }
  }
}

extension JSONWriter {
  /// Writes how often things happened in a simulation, as the field `statistics`.
  mutating func statistics(_ counts: [(name: String, count: Int)]) {
    key("statistics")
    beginObject()
    for (name, count) in counts { field(SimulationReport.camelCased(name), count) }
    endObject()
  }

  /// Begins the report of a simulation with the fields that all of them have.
  mutating func beginSimulation(of subject: String, isClean: Bool) {
    beginObject()
    field("schema", 1)
    field("tool", "assay")
    field("version", Version.current)
    field("simulates", subject)
    field("verdict", isClean ? "clean" : "errors")
  }
}
