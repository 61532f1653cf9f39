package import ByteCoding
package import DataDirCheck
internal import DataDirReading
package import Findings

/// The release that a member is going to run.
package struct TargetRelease: Equatable, Sendable, CustomStringConvertible {
  /// Minor version of etcd 3, from 4 to 7.
  let minor: Int
  /// Patch release; nil for the newest one.
  let patch: Int?

  /// Parses a text such as `3.6` or `v3.5.21`; nil unless there are forecasts for that release.
  package init?(_ text: String) {
    let parts = text.dropFirst(text.hasPrefix("v") ? 1 : 0)
      .split(separator: ".", omittingEmptySubsequences: false)
    let numbers = parts.compactMap { UInt16($0) }
    guard numbers.count == parts.count, (2...3).contains(parts.count), numbers[0] == 3,
      (4...7).contains(numbers[1])
    else { return nil }
    minor = Int(numbers[1])
    patch = numbers.count == 3 ? Int(numbers[2]) : nil
  }

  /// Creates the release after the oldest one that wrote some directories; nil if it is not known.
  package init?(after reports: [TargetReport]) {
    guard let minor = reports.compactMap(\.facts.minor).min(), minor < 7 else { return nil }
    self.init("3.\(minor + 1)")
  }

  package var description: String { "3.\(minor)" + (patch.map { ".\($0)" } ?? "") }
}

/// Something in a directory that stands in the way of another release.
package struct Obstacle: Sendable {
  /// Stable name, such as `v2-requests`; preflight.md lists them.
  package var id: String
  /// An error if the release does not start, or does not serve everything.
  package var severity: Severity
  /// What the directory holds.
  package var observed: String
  /// What the release does about it.
  package var consequence: String
  /// What to do first.
  package var remedy: String
  /// Command that does it; nil if there is no single one.
  package var command: ShellCommand?
  /// Threads that report it, such as `etcd#19557`.
  package var references: [String] = []
}

/// What goes wrong when another release starts on a data directory.
///
/// The ``StartForecast`` says how the start ends, which is at the first failure. The obstacles name
/// all causes at once, including those that let the server start.
///
/// > Source: preflight.md.
package struct Preflight: Sendable {
  /// Path of the directory.
  package let path: String
  /// Forecasts for the target release, the newest patch releases last.
  package let start: [StartForecast]
  /// The obstacles, the most severe first.
  package let obstacles: [Obstacle]
  private let facts: Facts
  private let target: TargetRelease

  /// Checks a verified directory; nil if the report is not of a whole data directory.
  package init?(_ report: TargetReport, to target: TargetRelease) {
    start = report.start.filter { forecast in
      forecast.minor == "3.\(target.minor)" && target.patch.map(forecast.patches.contains) != false
    }
    guard let parts = report.parts, let forecast = start.last else { return nil }
    path = report.path
    facts = report.facts
    self.target = target
    obstacles = ObstacleSearch(report: report, parts: parts, target: target, forecast: forecast)
      .run().ordered { $0.severity > $1.severity }
  }

  /// Whether the release starts and serves everything.
  package var isReady: Bool { obstacles.first?.severity != .error }

  /// Returns the text form; the last line is the verdict.
  package func lines(_ form: ReportForm) -> [String] {
    let names = [facts.memberName, facts.memberID ?? "unknown"].compactMap { $0 }
    let member = printable(Array(names.joined(separator: " ").utf8))
    var lines = ["member   \(member)" + (facts.etcdVersion.map { ", etcd \($0)" } ?? "")]
    for forecast in start.joined {
      lines += form.wrap(forecast.text, after: "start    ").map {
        form.paint($0, forecast.severity)
      }
    }
    let margin = ReportForm.padded("", 9)
    for obstacle in obstacles {
      let label = ReportForm.padded(obstacle.severity.rawValue, 9)
      lines.append("")
      lines += form.wrap("\(obstacle.id): \(obstacle.observed)", after: label)
        .map { form.paint($0, obstacle.severity) }
      let threads = obstacle.references.joined(separator: ", ")
      lines += form.wrap(
        obstacle.consequence + (threads.isEmpty ? "" : " (\(threads))"),
        after: margin
      )
      lines += form.wrap(obstacle.remedy, after: "  to do  ")
      if let command = obstacle.command { lines.append(margin + command.text) }
    }
    if !obstacles.isEmpty { lines.append("") }
    var verdict = "\(isReady ? "ready" : "not ready") for etcd \(target)"
    for severity in [Severity.error, .warning, .notice] {
      let count = obstacles.count { $0.severity == severity }
      if count > 0 { verdict += ", " + counted(count, severity.rawValue) }
    }
    return lines + [form.paint(verdict, obstacles.first?.severity)]
  }

  /// Writes the fields of the JSON form into an open object.
  package func writeFields(to writer: inout JSONWriter) {
    writer.field("path", path)
    writer.field("memberID", facts.memberID)
    writer.field("from", facts.etcdVersion)
    writer.field("ready", isReady)
    writer.values("start", start) { $1.write(to: &$0) }
    writer.objects("obstacles", obstacles) { writer, obstacle in
      writer.field("id", obstacle.id)
      writer.field("severity", obstacle.severity.rawValue)
      writer.field("observed", obstacle.observed)
      writer.field("consequence", obstacle.consequence)
      writer.field("remedy", obstacle.remedy)
      writer.field("command", obstacle.command?.text)
      writer.strings("references", obstacle.references)
    }
  }
}
