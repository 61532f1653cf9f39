internal import ClientEngine
package import ClientTransport
package import Environment
internal import EtcdMessages
internal import GRPCFormat
internal import PropertyTesting
internal import ProtoWire
internal import SchemaFormat

/// Settings of a conformance run.
package struct ConformanceOptions: Sendable {
  /// The beginning of the names of all keys, users and roles of the run; nothing else has it.
  package var prefix: String
  /// The laws to check.
  package var laws = APILaw.allCases
  /// Seed of the random requests.
  package var seed: UInt64 = 1
  /// Number of random scripts.
  package var scriptCount = 60
  /// Whether others may use the cluster, before or during the run.
  package var allowsOtherData = false
  /// Whether the run may discard the history of the whole cluster.
  package var allowsCompaction = false
  /// The server's `--max-txn-ops`.
  package var operationCountMax = 128
  /// The server's `--max-request-bytes`.
  package var requestByteCountMax = 1_572_864
  /// Time after which an event or an expiry counts as missing.
  package var waitMillisecondsMax: Int64 = 10_000

  /// Creates the settings for a server with etcd's defaults.
  package init(prefix: String) { self.prefix = prefix }
}

/// Checks that a running cluster keeps the laws of etcd's API.
///
/// Random ``Script``s go to the server and to the reference implementation, and one that gets
/// different answers is shrunk. The laws that scripts cannot reach have a ``Probe`` each.
package final class ConformanceRun {
  let runner: ClientRunner
  let options: ConformanceOptions
  /// One client for each endpoint.
  let clients: [ClientCore]
  /// Whether compactions are checked: if that is allowed, or if the cluster has no history at all.
  private(set) var compacts = false
  var report = ConformanceReport()
  private var trialCount = 0

  /// Prepares a run against the endpoints of a runner, which belong to one cluster.
  package init(_ runner: ClientRunner, _ options: ConformanceOptions) {
    (self.runner, self.options) = (runner, options)
    clients = runner.connect(count: runner.endpoints.count)
  }

  /// Whether nobody else uses the cluster, so that revisions can be counted.
  var isAlone: Bool { !options.allowsOtherData }

  /// Checks the laws, and removes all that it has created.
  ///
  /// - Throws: ``ConformanceError`` if an endpoint does not answer, or the cluster holds other data.
  package func run(
    _ progress: any ProgressSink = SilentProgress()
  ) throws(ConformanceError) -> ConformanceReport {
    try inspectCluster()
    let probes = Probe.all.filter { options.laws.contains($0.law) }
    let scriptCount = probes.count < Set(options.laws).count ? options.scriptCount : 0
    progress.begin("checking", total: scriptCount + probes.count, in: .things("trials"))
    do {
      for number in 0..<scriptCount {
        let script = Script(Dice(seed: options.seed, stream: number), compacts: compacts)
        try check(script, at: number % clients.count)
        progress.advance(by: 1)
      }
      for (number, probe) in probes.enumerated() {
        note(try trial(of: probe.law, at: number % clients.count, probe.body))
        progress.advance(by: 1)
      }
    } catch {
      report.interruption = error.message
    }
    for law in options.laws where report.outcomes[law] == nil {
      let reason =
        law == .compaction && !compacts ? Trial.noCompaction : "the run did not get to it"
      report.outcomes[law] = .skipped(reason)
    }
    return report
  }

  private func inspectCluster() throws(ConformanceError) {
    var clusters: Set<UInt64> = []
    for (endpoint, client) in zip(runner.endpoints, clients) {
      do {
        let own = RangeRequest.with { $0.key = Array(options.prefix.utf8) }
        let header = try runner.call(own, with: client).get().header
        clusters.insert(header?.clusterID ?? 0)
        // Behind a namespace, a cluster can look empty and still hold the history of others.
        compacts = options.allowsCompaction || isAlone && header?.revision == 1
      } catch {
        throw ConformanceError(message: "\(endpoint): \(error.error.message)")
      }
      let status = runner.call(StatusRequest(), with: client)
      let version = if case .success(let status) = status { status.version } else { "" }
      report.versions.append(version.isEmpty ? "unknown" : version)
    }
    guard clusters.count == 1 else {
      throw ConformanceError(message: "the endpoints belong to different clusters")
    }
    try requireNoOtherKeys("the cluster holds keys")
    if isAlone, case .success(let list) = runner.call(LeaseLeasesRequest(), with: clients[0]),
      !list.leases.isEmpty
    {
      throw ConformanceError(message: "the cluster holds leases" + Self.hint)
    }
  }

  private static let hint = "; add --allow-other-data to check it all the same"

  /// Throws if the run needs the cluster for itself, but a key exists outside its prefix.
  private func requireNoOtherKeys(_ complaint: String) throws(ConformanceError) {
    let own = Array(options.prefix.utf8)
    for (first, end) in [([0], own), (KeyInterval.end(ofPrefix: own), [0])] where isAlone {
      let range = RangeRequest.with { ($0.key, $0.rangeEnd, $0.limit) = (first, end, 1) }
      switch runner.call(range, with: clients[0]) {
      case .success(let found) where found.kvs.allSatisfy({ $0.key.starts(with: own) }): continue
      case .success: throw ConformanceError(message: complaint + Self.hint)
      case .failure(let failure):
        let problem = "cannot look for other keys: \(failure.error.message)"
        throw ConformanceError(message: problem + (failure.isTemporary ? "" : Self.hint))
      }
    }
  }

  /// Runs a body below a new prefix, cleans up, and returns what it has shown of each law.
  private func trial(
    of law: APILaw,
    at endpoint: Int,
    _ body: (Trial) throws -> Void
  ) throws(ConformanceError) -> [APILaw: ConformanceReport.Outcome] {
    trialCount += 1
    let trial = Trial(self, law, endpoint: endpoint, prefix: "\(options.prefix)/\(trialCount)")
    defer { report.leftovers += trial.cleanUp() }
    do { try body(trial) } catch let violation as LawViolation {
      trial.outcomes[violation.law] = .broken(violation)
    } catch let skip as NotApplicable {
      trial.outcomes[law] = .skipped(skip.reason)
    } catch {
      throw error as? ConformanceError ?? ConformanceError(message: "\(error)")
    }
    try requireNoOtherKeys("somebody else has written a key")
    return trial.outcomes
  }

  private func note(_ outcomes: [APILaw: ConformanceReport.Outcome]) {
    let releases = report.versions.compactMap { SemanticVersion($0) }
    for (law, outcome) in outcomes where options.laws.contains(law) {
      switch (report.outcomes[law], outcome) {
      case (_, .broken(let violation)):
        let bug = releases.lazy.compactMap(law.knownBug).first
        report.outcomes[law] = bug.map { .known(violation, bug: $0) } ?? outcome
      case (.holds(let before), .holds(let count)):
        report.outcomes[law] = .holds(checkCount: before + count)
      case (let before, _): report.outcomes[law] = before ?? outcome
      }
    }
  }

  // MARK: Scripts

  /// The short timeout, used while a script is shrunk, or once events are known to go missing.
  private static let hastyMilliseconds: Int64 = 300
  /// Time for shrinking one script.
  private static let shrinkMilliseconds: Int64 = 60_000

  private func check(_ script: Script, at endpoint: Int) throws(ConformanceError) {
    func play(_ script: Script, isHasty: Bool) throws(ConformanceError)
      -> [APILaw: ConformanceReport.Outcome]
    {
      try trial(of: .range, at: endpoint) { trial in
        if isHasty { trial.waitMillisecondsMax = Self.hastyMilliseconds }
        try ScriptPlayer(trial).play(script)
      }
    }
    let known = report.brokenLaws
    func isNew(_ law: APILaw) -> Bool { options.laws.contains(law) && !known.contains(law) }
    var outcomes = try play(script, isHasty: !known.isEmpty)
    // A failure under the short timeout must repeat under the full one.
    if !known.isEmpty, outcomes.broken.map(isNew) == true {
      outcomes = try play(script, isHasty: false)
    }
    note(outcomes.filter { isNew($0.key) })
    guard let law = outcomes.broken, isNew(law) else { return }
    let end = runner.now + Self.shrinkMilliseconds
    let small = try script.shrunk { smaller throws(ConformanceError) in
      runner.now < end ? try play(smaller, isHasty: true).broken == law : false
    }
    let confirmed = try play(small, isHasty: false)
    if confirmed.broken == law { note(confirmed.filter { $0.key == law }) }
  }
}

extension [APILaw: ConformanceReport.Outcome] {
  /// The law at which a trial has ended; nil if all held.
  fileprivate var broken: APILaw? { ConformanceReport(outcomes: self).brokenLaws.first }
}
