// Measures parts of Assay. Tools/bench runs these programs beside the Go programs in `go`.
//
//     benchmarks raft COUNT [WORD]    COUNT proposals without disk and network; with a word, only
//                                     workloads whose name contains it
//     benchmarks index COUNT          the key index
//     benchmarks engine COUNT FILE    the storage engine, on a new file
//     benchmarks commits COUNT FILE   durable commits of the storage engine
//     benchmarks log COUNT DIR        the write-ahead log, in a new directory, without syncs
//     benchmarks syncs COUNT DIR      durable saves of the write-ahead log
//     benchmarks mvcc COUNT FILE      the key-value store: puts, gets, ranges, hash, start, compaction
//     benchmarks replay COUNT         applies a log of COUNT puts, on one core and in memory
//     benchmarks simulate COUNT       COUNT steps of simulated raft groups, with all laws checked
//     benchmarks pipe COUNT COMMAND   COUNT raft messages through a program of `assay raft check`
//     benchmarks kit CALL DIR         one call of AssayKit, such as verify, on a member
//
// Each result is a line with tabs: name, operations, seconds, checksum. Equal checksums mean that two
// programs did the same work.

internal import SystemIO

let words = Array(CommandLine.arguments.dropFirst())
let count = words.count > 1 ? Int(words[1]) ?? 0 : 0
let last = words.last ?? ""

do {
  switch (words.first, words.count) {
  case ("raft", 2) where count > 0: try RaftBench.run(count)
  case ("raft", 3) where count > 0: try RaftBench.run(count, only: last)
  case ("index", 2) where count > 0: _ = try IndexBench(count: count).run(measure)
  case ("engine", 3) where count > 0: try EngineBench(rowCount: count, path: last).run()
  case ("commits", 3) where count > 0:
    try EngineBench(rowCount: count, path: last).runCommits(count)
  case ("log", 3) where count > 0: try LogBench.run(count, path: last)
  case ("syncs", 3) where count > 0: try LogBench.runSyncs(count, path: last)
  case ("mvcc", 3) where count > 0: try StoreBench(count: count, path: last).run()
  case ("replay", 2) where count > 0: try ReplayBench.run(count)
  case ("simulate", 2) where count > 0: SimulationBench.run(count)
  case ("pipe", 3) where count > 0: try PipeBench.run(count, program: last)
  case ("kit", 3) where KitBench(rawValue: words[1]) != nil:
    try KitBench(rawValue: words[1])?.run(on: last)
  default:
    let verbs = "raft|index|engine|commits|log|syncs|mvcc|replay|simulate|pipe|kit"
    let usage = "usage: benchmarks \(verbs) COUNT [FILE]\n"
    _ = StandardStream.error.write(Array(usage.utf8))
    ThisProcess.exit(16)
  }
} catch {
  _ = StandardStream.error.write(Array("benchmarks: \(error)\n".utf8))
  ThisProcess.exit(8)
}
