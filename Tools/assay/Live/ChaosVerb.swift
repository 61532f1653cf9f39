internal import AssayKit
internal import ByteCoding
internal import Chaos
internal import DataDirReading
internal import Environment
internal import EtcdSimulation
internal import SchemaFormat
internal import SystemIO

extension Command {
  /// `assay chaos`: runs real servers under faults.
  static let chaos = Command(
    "chaos",
    "runs any etcd under faults, and checks its promises",
    discussion: """
      Starts clusters of one to three members on loopback, one after the other. Clients write, read,
      compact and watch, while members are killed, paused, cut off, defragmented and replaced. With
      two programs the members are mixed, and a restart upgrades one to the later release.

      Other clusters go through episodes. A member is struck right at a write, sync, rename or log
      line of its own, while it compacts, defragments or installs a snapshot. A disk or a link is
      slow, a watcher stops reading, or a paused leader is read. That needs no special build.

      The clusters take turns in their traffic. 'keys' is a few requests with any options.
      'kubernetes' has the shapes that its API server sends, as fast as the members answer. 'users'
      enables authentication, and grants and revokes the permission of a guest.

      If it may mount loop images, as root may, each member gets an ext4 of its own. Members then
      also lose power, and with it what they have not synced, and their disks fill up. The last line
      names the kinds of faults and of traffic that were not tried.

      All answers must be linearizable, watches complete, permissions kept, and all members serve
      again. Each directory that a stop leaves is verified, and the members are compared. The first
      failure of each kind is shrunk as far as it repeats, and named if it has the symptom of a
      known bug.

      Exits with 4 if a law is broken. Otherwise it exits with 8 if a server does not start, the run
      is interrupted, or the answers of some cluster cannot be judged. Needs libnghttp2.
      Servers and files are gone afterwards, also after Ctrl-C.
      """,
    options: [server, traffic, duration, seed, shrinking, picture, kept, noMount, .writeOut],
    examples: [Example("chaos --server etcd --for 5m", "five minutes with the etcd on the PATH")],
    run: runChaos
  )
}

private let server = Option.text(
  "server",
  "PATH",
  "etcd or a program like it; twice for a mixed cluster",
  isRepeatable: true
)
private let traffic = Option.choice(
  "traffic",
  Traffic.allCases.map(\.rawValue),
  "what the clients send (default: all in turn)",
  isRepeatable: true
)
private let duration = Option.text(
  "for",
  "TIME",
  "start clusters for 90s, 5m or 2h; 0s for one (default: 1m)"
)
private let seed = Option.number("seed", "N", "seed of the first cluster (default: a new one)")
private let shrinking = Option.text(
  "shrink",
  "TIME",
  "time for shrinking each kind of failure (default: 30s)"
)
private let picture = Option.text(
  "html",
  "FILE",
  "write a drawing of the first failure for a browser"
)
private let kept = Option.text("keep", "DIR", "keep the files of clusters that fail in this folder")
private let noMount = Option.flag("no-mount", "mount nothing, and so try no power cut or full disk")

extension ChaosError: DescribedError {}

/// What all clusters of one command have shown.
private struct ChaosReport {
  struct Failure {
    var breach: Breach
    var traffic: Traffic
    var seed: UInt64
    /// Number of steps of the smallest run that has shown it.
    var stepCount: Int
    /// Number of clusters that have shown it.
    var count = 1
  }

  let firstSeed: UInt64
  /// Why there are no power cuts and full disks; nil if there can be.
  let diskObstacle: String?
  var faultCounts: [LiveFault: Int] = [:]
  var total = TrafficCounts()
  var trafficCounts: [Traffic: TrafficCounts] = [:]
  var undecidedCount = 0
  var failures: [Failure] = []

  var clusterCount: Int { total.clusterCount }

  /// The kinds of faults that never struck, and of traffic that reached nothing.
  private var untried: [String] {
    let idle = Traffic.allCases.filter { kind in
      guard let counts = trafficCounts[kind] else { return true }
      return kind == .users && min(counts.permittedCount, counts.deniedCount) == 0
    }
    return LiveFault.allCases.filter { faultCounts[$0] == nil }.map { $0.rawValue + "s" }
      + idle.map { "traffic of \($0)" }
  }

  /// Counts a run, and returns its breaches of new kinds.
  mutating func add(_ run: ChaosRun, under traffic: Traffic) -> [Breach] {
    total.add(run.counts)
    trafficCounts[traffic, default: TrafficCounts()].add(run.counts)
    faultCounts.merge(run.faultCounts, uniquingKeysWith: +)
    if !run.isDecided { undecidedCount += 1 }
    return run.breaches.filter { breach in
      guard let place = failures.firstIndex(where: { $0.breach.kind == breach.kind }) else {
        return true
      }
      failures[place].count += 1
      return false
    }
  }

  func show(on output: Output) {
    output.line(
      "\(counted(clusterCount, "cluster")), seeds from \(firstSeed): \(grouped(total.servedCount)) requests served, \(grouped(total.eventCount)) events watched"
    )
    for kind in Traffic.allCases {
      guard let counts = trafficCounts[kind] else { continue }
      let guest =
        "; the guest was permitted \(grouped(counts.permittedCount)) and denied \(grouped(counts.deniedCount))"
      output.line(
        "\(kind): \(counted(counts.clusterCount, "cluster")), \(countedGrouped(counts.servedPerSecond, "request")) a second"
          + (kind == .users ? guest : "")
      )
    }
    let tried = LiveFault.allCases.compactMap { kind in
      faultCounts[kind].map { countedGrouped($0, kind.rawValue) }
    }
    if !tried.isEmpty { output.line("faults: " + tried.joined(separator: ", ")) }
    if let diskObstacle {
      output.line("power cuts and full disks need the right to mount loop images: \(diskObstacle)")
    }
    if undecidedCount > 0 {
      output.line("in \(undecidedCount), too many requests had no answer to decide linearizability")
    }
    for failure in failures { output.line("in \(failure.count): \(failure.breach.title)") }
    let names = untried.joined(separator: ", ")
    var last = untried.isEmpty ? [] : ["not tried: " + names]
    if failures.isEmpty, clusterCount > undecidedCount {
      let scope =
        undecidedCount > 0 ? "in the other clusters, " : untried.isEmpty ? "" : "otherwise "
      last.append(scope + "every law held")
    }
    if !last.isEmpty { output.line(last.joined(separator: "; ")) }
  }

  func write(to writer: inout JSONWriter) {
    writer.beginObject()
    writer.field("schema", 1)
    writer.field("seed", firstSeed)
    writer.field("clusters", clusterCount)
    writer.field("undecided", undecidedCount)
    writer.field("requests", total.servedCount)
    writer.field("events", total.eventCount)
    writer.objects("traffic", Traffic.allCases) { json, kind in
      let counts = trafficCounts[kind] ?? TrafficCounts()
      json.field("kind", kind.rawValue)
      json.field("clusters", counts.clusterCount)
      json.field("requests", counts.servedCount)
      json.field("perSecond", counts.servedPerSecond)
      json.field("permitted", counts.permittedCount)
      json.field("denied", counts.deniedCount)
    }
    writer.objects("faults", LiveFault.allCases) { json, kind in
      json.field("kind", kind.rawValue)
      json.field("count", faultCounts[kind] ?? 0)
    }
    writer.objects("failures", failures) { json, failure in
      json.field("law", failure.breach.law.rawValue)
      json.field("bug", failure.breach.bug?.name)
      json.field("evidence", failure.breach.evidence)
      json.field("traffic", failure.traffic.rawValue)
      json.field("seed", failure.seed)
      json.field("steps", failure.stepCount)
      json.field("clusters", failure.count)
    }
    writer.endObject()
  }
}

extension Breach {
  fileprivate var title: String {
    law.rawValue
      + (bug.map { ", as by \($0.name): \($0.summary)" } ?? ", by no known bug"
        + (symptom.map { ": \($0)" } ?? ""))
  }
}

private func runChaos(_ arguments: ParsedArguments, _ output: Output) throws -> ExitStatus {
  let paths = arguments.texts(server)
  guard (1...2).contains(paths.count) else {
    throw UsageError("give '--server PATH' once or twice")
  }
  let (seconds, shrinkSeconds) = (
    try arguments.timeSeconds(duration) ?? 60, try arguments.timeSeconds(shrinking) ?? 30
  )
  if let path = arguments.text(kept), try !DiskFileSystem().exists(path) {
    try DiskFileSystem().createDirectory(path)
  }
  let chaos = try Chaos(paths, keepingIn: arguments.text(kept), mounts: !arguments.has(noMount))
  let watch = Stopwatch()
  var report = ChaosReport(
    firstSeed: arguments.number(seed) ?? ThisProcess.randomSeed() >> 40,
    diskObstacle: chaos.diskObstacle
  )
  let named = arguments.texts(traffic).compactMap(Traffic.init)
  var kinds = named.isEmpty ? Traffic.allCases : named
  output.progress.begin("chaos", total: 0, in: .things("clusters"))
  repeat {
    let number = report.firstSeed &+ UInt64(report.clusterCount)
    guard let (kind, run) = try chaos.run(number, of: &kinds, areNamed: !named.isEmpty, output)
    else { break }
    output.progress.advance(by: 1)
    for first in report.add(run, under: kind) {
      let shrinking = Stopwatch()
      let smaller = try chaos.shrink(first, under: kind, seed: number) {
        shrinking.seconds >= shrinkSeconds
      }
      let shown = smaller ?? run
      let breach = shown.breaches.first { $0.kind == first.kind } ?? first
      let again =
        (["assay", "chaos"] + paths.flatMap { ["--server", $0] } + [
          "--traffic", kind.rawValue, "--seed", "\(number)", "--for", "0s",
        ] + (arguments.has(noMount) ? ["--no-mount"] : [])).map(shellWord).joined(separator: " ")
      if report.failures.isEmpty, let path = arguments.text(picture) {
        try DiskFileSystem().replace(path, shown.trace.page(replay: again))
      }
      report.failures.append(
        .init(breach: breach, traffic: kind, seed: number, stepCount: shown.stepCount)
      )
      guard arguments.writeOut != .json else { continue }
      output.line(output.painted("broken", .red) + "  " + breach.title)
      let story = shown.trace.story
      if shown.isShort { for line in story.prefix(80) { output.line("  " + line) } }
      output.line(breach.evidence)
      output.line(
        (smaller == nil
          ? "\(run.stepCount) steps, not shrunk"
          : "shrunk from \(run.stepCount) steps to \(shown.stepCount)") + "; again: \(again)\n"
      )
      output.flush()
    }
  } while watch.seconds < seconds && !chaos.isInterrupted && !output.isClosed
  if arguments.writeOut == .json { output.json(report.write) } else { report.show(on: output) }
  if !report.failures.isEmpty { return .errorsFound }
  let isComplete = report.clusterCount > 0 && report.undecidedCount == 0 && !chaos.isInterrupted
  return isComplete ? .clean : .unreadable
}

extension Chaos {
  /// Runs a seed with the traffic whose turn it is; nil if a signal has ended it.
  ///
  /// A server need not have users, unless that traffic was asked for.
  fileprivate func run(_ seed: UInt64, of kinds: inout [Traffic], areNamed: Bool, _ output: Output)
    throws -> (Traffic, ChaosRun)?
  {
    let kind = kinds[Int((seed &- 1) % UInt64(kinds.count))]
    do {
      return try run(kind, seed: seed).map { (kind, $0) }
    } catch let error as ChaosError where error.lacksUsers && !areNamed {
      output.remark("going on without users: \(error.message)")
      kinds.removeAll { $0 == kind }
      return try run(seed, of: &kinds, areNamed: areNamed, output)
    }
  }
}
