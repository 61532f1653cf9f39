internal import ByteCoding
internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirReading
internal import Deployments
internal import Environment
internal import Findings

extension DeployedPaths {
  /// Predicts the start with the etcd version of the deployment, and adds that to the report.
  ///
  /// No repair helps against another release, so this comes after the steps have been chosen.
  func forecastStart(in result: inout Verification, on files: any WritableFileSystem) {
    guard let deployment, let release = deployment.release(on: files), isOwnFirst,
      let report = result.reports.first, report.kind == .dataDir, report.path.hasPrefix(paths[0])
    else { return }
    guard let preflight = TargetRelease(release).flatMap({ Preflight(report, to: $0) }),
      let forecast = preflight.start.last
    else {
      return result.reports[0].addUnproven("how etcd \(release) of the deployment starts here")
    }
    result.reports[0].deployedStart = forecast
    let obstacle = preflight.obstacles.first { $0.severity == .error && $0.id != "damage" }
    // Damage that stops every release has its own finding.
    guard forecast.severity == .error, forecast.outcome != .startsNewCluster,
      obstacle != nil || report.verdict != .errors
    else { return }
    let check = ShellCommand(["assay", "preflight", report.path, "--to", release])
      .adding(walDirectory.map { ["--wal-dir", $0] } ?? [])
    let writer = report.facts.etcdVersion.map { "\($0), which" } ?? "the release that"
    var finding = Finding(
      .startFails,
      at: Place(),
      observed: "\(shown(deployment.path)) starts etcd \(release)"
        + (obstacle.map { ", and \($0.observed)" } ?? ""),
      expected: "a release that starts on these files",
      consequence: "\(shown(deployment.path)) starts \(forecast.text)"
    )
    finding.refusal =
      "none helps; start the newest patch of \(writer) wrote these files. "
      + "`\(check.text)` says what etcd \(release) needs first"
    result.reports[0].add([finding])

    // Beside damage, the finding may be folded into that.
    if report.verdict == .errors {
      result.remarks.append("\(finding.observed); even after a repair, see `\(check.text)` first")
    }
  }
}
