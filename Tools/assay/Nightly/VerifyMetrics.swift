internal import AssayKit
internal import DataDirReading
internal import Monitoring
internal import SystemIO

/// The result of `verify` as metrics for Prometheus.
///
/// > Source: verify.md, "Metrics".
struct VerifyMetrics {
  typealias Target = Verification.Target

  /// How every text begins.
  static let head = Array("# HELP assay_verify_".utf8)

  /// Name of the file, which keeps the series of several jobs apart.
  var check: String
  var targets: [Target]
  var limits: Limits
  var exceeded: [ExceededLimit]

  /// Returns all metrics.
  func text(status: ExitStatus, durationSeconds: Double) -> MetricsText {
    var text = MetricsText()
    let check = shown(check)
    let now = ThisProcess.timeOfDayMilliseconds / 1_000
    for (name, help, value) in [
      ("exit_status", "0 clean, 4 errors or an exceeded limit, 8 not read.", "\(status.rawValue)"),
      ("last_run_timestamp_seconds", "When the run ended.", "\(now)"),
      ("duration_seconds", "How long the run took.", "\(durationSeconds)"),
    ] {
      text.begin("assay_verify_" + name, help, "gauge")
      text.line("assay_verify_" + name, ["check": check], value)
    }
    // A series must not appear twice, also if a path is named twice.
    var labels = Set<String>()
    let targets = targets.filter { labels.insert($0.namedPath).inserted }
    if !targets.isEmpty {
      text.begin(
        "assay_verify_findings",
        "Number of findings, without their consequences.",
        "gauge"
      )
    }
    for target in targets {
      for severity in [Verification.Issue.Level.error, .warning, .notice] {
        text.line(
          "assay_verify_findings",
          ["check": check, "path": shown(target.namedPath), "severity": "\(severity)"],
          "\(target.findingCounts[severity] ?? 0)"
        )
      }
    }
    let name = "assay_verify_limit_exceeded"
    if !targets.isEmpty, !limits.kinds.isEmpty { text.begin(name, "1 if it is exceeded.", "gauge") }
    for target in targets {
      for kind in limits.kinds {
        let isExceeded = exceeded.contains { $0.kind == kind && $0.path == target.path }
        let path = shown(target.namedPath)
        text.line(
          name,
          ["check": check, "limit": kind.rawValue, "path": path],
          isExceeded ? "1" : "0"
        )
      }
    }
    for (name, help, read) in facts {
      let values = targets.compactMap { target in read(target).map { (target.namedPath, $0) } }
      if !values.isEmpty { text.begin("assay_verify_" + name, help, "gauge") }
      for (path, value) in values {
        text.line("assay_verify_" + name, ["check": check, "path": shown(path)], "\(value)")
      }
    }
    return text
  }

  /// The metrics with one number for each path; a number that is not known is left out.
  private var facts: [(name: String, help: String, read: (Target) -> Int?)] {
    [
      ("keys", "Number of keys.", { $0.keyCount }),
      ("revision", "Current revision.", { $0.revision.map { Int($0) } }),
      ("database_bytes", "Size that counts against the quota.", { $0.databaseByteCount }),
      ("alarms", "Number of active alarms.", { $0.alarmCount }),
      (
        "backup_timestamp_seconds", "When the backup was written.",
        { $0.writtenSeconds.map { Int($0) } }
      ),
    ]
  }
}
