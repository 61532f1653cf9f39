internal import ByteCoding
internal import DataDirReading
internal import Environment
internal import Simulation
internal import SystemIO

/// Runs the groups of a plan as etcd's TLA+ specification assumes them, and writes their traces.
func writeModelledRuns(
  _ plan: SimulationPlan,
  to folder: String,
  _ arguments: ParsedArguments,
  _ output: Output
) throws -> ExitStatus {
  try arguments.refuse(SimulationPlan.interactiveOptions, with: "--tla")
  let disk = DiskFileSystem()
  if try !disk.exists(folder) { try disk.createDirectory(folder) }
  let runCount = plan.runCount ?? 1
  var (statistics, failures) = (ClusterStatistics(), [(seed: UInt64, text: String)]())
  output.progress.begin("traces", total: runCount, in: .things("runs"))
  for place in 0..<runCount {
    let seed = plan.firstSeed &+ UInt64(place)
    let run = try ModelledRun(plan.simulation, seed: seed)
    try disk.replace("\(folder)/seed-\(seed).ndjson", run.trace)
    statistics += run.statistics
    if let verdict = run.verdict { failures.append((seed, "\(verdict)")) }
    output.progress.advance(by: 1)
  }
  if arguments.writeOut == .json {
    output.json { json in
      json.beginSimulation(of: "raft", isClean: failures.isEmpty)
      json.field("traces", folder)
      json.field("firstSeed", plan.firstSeed)
      json.field("runs", runCount)
      json.statistics(statistics.rows)
      json.objects("failures", failures) { json, failure in
        json.field("seed", failure.seed)
        json.field("evidence", failure.text)
      }
      json.endObject()
    }
  } else {
    output.line("\(countedGrouped(runCount, "trace")) for TLC in \(folder)")
    output.show(counts: statistics.rows, isTable: arguments.writeOut == .table)
    for (seed, text) in failures { output.line("seed \(seed) ends early: \(text)") }
  }
  return failures.isEmpty ? .clean : .errorsFound
}
