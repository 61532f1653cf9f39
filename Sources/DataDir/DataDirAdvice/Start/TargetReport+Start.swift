internal import ByteCoding
package import DataDirCheck
internal import DataDirReading
package import Findings
internal import SchemaFormat

extension TargetReport {
  /// Predicts how each release starts here, and adapts the findings to the forecasts.
  ///
  /// What a finding says about the start must match the forecast for the release that wrote the
  /// directory. If that release fails to start, or something is missing after its start, there must
  /// be an error that says so.
  mutating func forecastStart() {
    guard kind == .dataDir, let parts else { return }
    add([parts.quorumFinding].compactMap { $0 })
    start = Self.forecasts(parts, findings, writer: facts.forecastVersion)
    // The directory does not show the patch release, so the newest one counts: an upgrade leads to
    // it.
    var writer = (Self.line(of: facts.forecastVersion) ?? .v3_5).version
    // During a downgrade the cluster version is already the lower one, and the server is not.
    if let stored = parts.backend?.meta(.storageVersion).flatMap({
      SemanticVersion(parsing: $0.value.rawSpan)
    }),
      stored.major == 3, stored.minor == writer.minor + 1, stored.minor >= 6
    {
      writer = stored
    }
    let minor = writer.majorMinor
    guard let own = start.last(where: { $0.minor == minor }) else { return }
    let all = start
    let causes =
      parts.isCopy
      ? "`etcdctl backup` removes the entries about members from the WAL" : MissingEntries.causes
    // If the database cannot be opened, the server does not come to read the log.
    let readsLog = !findings.contains { $0.severity == .error && $0.problem.layer == .bolt }
    let endings = all.filter { $0.minor == minor }.map(\.text).joined(separator: "; ")
    revise { finding in
      if readsLog, finding.severity == .error, finding.has(.stopsReading) {
        finding.consequence = endings
      }
      finding.agree(with: own, among: all, missingEntries: causes)
    }
    if own.outcome == .lacks(.voter) {
      add([missingVoter(own)])
      return acceptAsNewMember()
    }
    // A new cluster is no loss if the directory was never used. If it was used, findings already
    // say which parts are missing.
    guard own.severity == .error, own.outcome != .startsNewCluster, count(.error) == 0 else {
      return
    }
    add([
      Finding(
        .startFails,
        at: Place(),
        observed: own.text,
        expected: "a server that starts and serves everything",
        consequence: own.text
      )
    ])
  }

  /// Returns the finding for a log without any voter, so that no leader can be elected.
  private func missingVoter(_ own: StartForecast) -> Finding {
    let last = parts?.wal?.segments.last
    let index = parts?.wal?.lastIndex ?? 0
    return Finding(
      .noVoter,
      at: Place(file: last.map { "member/wal/\($0.name)" }),
      observed: index == 0
        ? "no entry" : "entries up to \(index), but no committed one that adds a member",
      expected: "a committed entry or a snapshot that names the voters",
      consequence: own.text
    )
  }

  private static func line(of version: String?) -> StartRelease.Line? {
    version.flatMap { SemanticVersion($0 + ".0") }
      .map { StartRelease.Line(major: $0.major, minor: $0.minor) }
  }

  /// Predicts how each release starts with some parts.
  ///
  /// - Parameters:
  ///   - parts: Results for the parts.
  ///   - findings: Findings about them.
  ///   - version: The release that wrote the directory, such as `3.5`; nil if it is not known.
  /// - Returns: A forecast for each release, or for each range of patch releases.
  package static func forecasts(
    _ parts: DirectoryParts,
    _ findings: [Finding],
    writer version: String?
  ) -> [StartForecast] {
    let writer = line(of: version)
    var forecasts: [StartForecast] = []
    let common = StartRelease.Line.v3_4...StartRelease.Line.v3_7
    for release in StartRelease.all where common.contains(release.line) || release.line == writer {
      var walk = StartSequence(release, parts, findings)
      let outcome = walk.run()
      let minor = release.line.version.majorMinor
      var patches = release.patches
      if let last = forecasts.last, last.minor == minor, last.outcome == outcome,
        last.assumptions == walk.assumptions
      {
        patches = last.patches.lowerBound...patches.upperBound
        forecasts.removeLast()
      }
      forecasts.append(
        StartForecast(minor: minor, patches: patches, outcome, assumptions: walk.assumptions)
      )
    }
    return forecasts
  }
}

extension Finding {
  /// Sets severity and consequence to match the forecast for the release that wrote the directory.
  ///
  /// - Parameters:
  ///   - own: The forecast for that release.
  ///   - all: The forecasts for all releases.
  ///   - causes: Possible reasons why the log ends before the consistent index.
  fileprivate mutating func agree(
    with own: StartForecast,
    among all: [StartForecast],
    missingEntries causes: String
  ) {
    guard severity == .error else { return }
    guard mattersOnlyAtStart else { return }
    guard own.severity != .error else {
      consequence = own.text + (has(.logEndsEarly) ? "; \(causes)" : "")
      return
    }
    severity = .warning
    // 3.7 panics on any v2 request, which has nothing to do with this finding.
    let other = all.last {
      $0.severity == .error && $0.outcome != .undecodable && $0.minor > own.minor
    }
    let reason = has(.logEndsEarly) ? "; \(causes)" : ""
    consequence = own.text + (other.map { "; " + $0.text } ?? "") + reason
  }
}
