import DataDirAdvice
import DataDirCheck
import Environment
import EtcdMessages
import Findings
import Foundation
import SystemIO
import TestRunning
import Testing
import ToolDriver

/// The forecast of a start beside the starts of real servers.
@Suite(.deadline, .serialized, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct StartForecastTests {
  /// Number of servers to run in parallel; most of their time is waiting.
  private static let runner = ThreadRunner(workerCount: 12)
  /// Writes that a trial asks for before it gives up.
  private static let writeCount = 8

  @Test(arguments: Lab.sample(1, of: ServerRelease.all, caller: "directories"))
  func `each release starts on a damaged directory as the forecast has it`(
    release: ServerRelease
  ) throws {
    let damages = [StartDamage.files, StartDamage.log, StartDamage.database].flatMap {
      Lab.sample(3, of: $0, caller: release.version)
    }
    let disagreements = try Self.disagreements(release, damages)
    #expect(disagreements == [])
  }

  @Test(arguments: Lab.sample(1, of: ServerRelease.all, caller: "tails"))
  func `what is said about a damaged end of the log is what each release does`(
    release: ServerRelease
  ) throws {
    let disagreements = try Self.disagreements(release, Lab.sample(6, of: StartDamage.tails))
    #expect(disagreements == [])
  }

  /// Damages a member in several ways, and describes each start that differs from the forecast.
  private static func disagreements(
    _ release: ServerRelease,
    _ damages: [StartDamage]
  ) throws -> [String] {
    let scratch = try Scratch()
    let members = try [true, false].map { hasSnapshots in
      try StartTrial.member(release, scratch.path("b\(hasSnapshots)"), hasSnapshots: hasSnapshots)
    }
    var disagreements: [String] = []
    runner.inOrder(damages.count) { place -> String? in
      let damage = damages[place]
      let copy = DamagedMember(path: scratch.path("damaged-\(place)"))
      do {
        let source = damage.hasSnapshots ? members[0] : members[1]
        try FileManager.default.copyItem(atPath: source, toPath: copy.path)
        try damage.damage(copy)
        return try disagreement(release, copy.path).map { "\(damage.name): \($0)" }
      } catch { return "\(damage.name): \(error)" }
    } consume: { disagreement in
      disagreements += [disagreement].compactMap { $0 }
      return true
    }
    return disagreements
  }

  /// Describes how the real server's start differs from the forecast or the verdict; nil if they
  /// agree.
  private static func disagreement(_ release: ServerRelease, _ path: String) throws -> String? {
    let report = try Verifier(DiskFileSystem(), runner: SerialRunner()).verify(path)
    guard let forecast = report.start.first(where: { $0.covers(release.version) }) else {
      return "no forecast"
    }
    var trial = StartTrial(release: release, path: path)
    trial.writeCount = writeCount
    let end = try trial.run()
    if let reason = forecast.disagreement(with: end, writeCount: writeCount) {
      return "\(reason); forecast \(forecast.outcome)"
    }
    if let reason = report.disagreement(with: forecast) { return reason }
    // The verdict is for every patch release of the minor one that wrote the directory, as it seems.
    let isLoss = forecast.severity == .error
    let minors = [forecast.minor, report.facts.etcdVersion]
    let isLossForOthers = report.start.contains {
      minors.contains($0.minor) && $0.severity == .error
    }
    let hasErrors = report.count(.error) > 0
    guard isLoss && !hasErrors || hasErrors && !isLossForOthers else { return nil }
    return "verdict \(report.verdict) with the forecast \(forecast.outcome)"
  }
}

extension StartForecast {
  /// Why the forecast does not fit what a server did; nil if it does.
  fileprivate func disagreement(with end: StartEnd, writeCount: Int) -> String? {
    switch (outcome, end) {
    case (.servesAll, .serves(_, _, 1)), (.startsNewCluster, .serves(1, 0, 1)): return nil
    case (.lacks(let lack), .serves(_, _, let answered)):
      guard case .dropsWrites(let count, _, _) = lack else { return nil }
      return answered == (count < writeCount ? Int(count) + 1 : nil)
        ? nil : "write \(answered ?? 0) was answered"
    case (.lacks(let lack), .waits): return lack.isServing ? "it serves nothing" : nil
    case (.refuses(let message), .ends(false, let log)),
      (.panics(let message), .ends(true, let log)):
      return log.contains(message) ? nil : "it says \(log.suffix(300))"
    case (_, .serves), (_, .waits), (_, .ends): return "\(end)"
    }
  }
}

extension TargetReport {
  /// How a finding about damage at which a server stops reading the log differs from a forecast;
  /// nil if they say the same.
  fileprivate func disagreement(with forecast: StartForecast) -> String? {
    let errors = findings.filter { $0.severity == .error }
    // A server that cannot open the database does not come to read the log.
    guard forecast.minor == facts.etcdVersion,
      !errors.contains(where: { $0.problem.layer == .bolt })
    else { return nil }
    for finding in errors where finding.problem.id == "W8" {
      let consequence = finding.consequence
      let isTorn = finding.isOne(of: [.tornTail, .tailBehindDatabase, .truncated])
      guard isTorn || consequence.contains(forecast.text) else {
        return "\(finding.problem.title): \(consequence); forecast \(forecast.text)"
      }
    }
    return nil
  }
}
