package import ByteCoding
internal import SchemaFormat

/// What one release of etcd does when it is started on a directory.
package struct StartForecast: Equatable, Sendable {
  /// Release, such as `3.5`; where patch releases differ, such as `3.5.0 to 3.5.6` or `3.5.7+`.
  package var release: String
  /// Major and minor version, such as `3.5`.
  package var minor: String
  /// Patch releases that the forecast holds for.
  package var patches: ClosedRange<Int>
  /// How the start ends.
  package var outcome: StartOutcome
  /// Conditions of the forecast, such as flags and running members.
  package var assumptions: [StartAssumption]

  /// Creates a forecast.
  package init(
    minor: String,
    patches: ClosedRange<Int> = 0...Int.max,
    _ outcome: StartOutcome,
    assumptions: [StartAssumption] = []
  ) {
    release = Self.release(minor, patches)
    self.minor = minor
    self.patches = patches
    self.outcome = outcome
    self.assumptions = assumptions
  }

  private static func release(_ minor: String, _ patches: ClosedRange<Int>) -> String {
    let (first, last) = (patches.lowerBound, patches.upperBound)
    if first == 0, last == .max { return minor }
    if last == .max { return "\(minor).\(first)+" }
    return first == last ? "\(minor).\(first)" : "\(minor).\(first) to \(minor).\(last)"
  }

  /// Whether the forecast is for an exact release, such as `3.5.16`.
  package func covers(_ version: String) -> Bool {
    guard let version = SemanticVersion(version) else { return false }
    return minor == version.majorMinor && patches.contains(version.patch)
  }
}

extension StartForecast {
  /// The forecast in one line, such as `etcd 3.5: starts and serves everything`.
  package var text: String {
    let ending =
      switch outcome {
      case .servesAll: "starts and serves everything"
      case .lacks(let lack): "starts, but \(lack.text)"
      case .refusesWrites(let alarm): "starts and serves reads, but refuses writes: \(alarm.text)"
      case .startsNewCluster: "starts alone as a new, empty cluster"
      case .refuses(let message): "refuses to start: \(message)"
      case .panics(let message): "panics at start: \"\(message) …\""
      }
    let condition =
      assumptions.isEmpty ? "" : " (with \(assumptions.map(\.text).joined(separator: ", ")))"
    return "etcd \(release): \(ending)\(condition)"
  }

  /// How bad the outcome is; nil if the server starts and serves everything.
  package var severity: Severity? {
    switch outcome {
    case .servesAll: nil
    case .refusesWrites: .warning
    case .lacks, .startsNewCluster, .refuses, .panics: .error
    }
  }
}

extension [StartForecast] {
  /// The forecasts, with releases that have the same outcome combined into one.
  package var joined: [StartForecast] {
    reduce(into: []) { joined, forecast in
      let same = joined.firstIndex {
        $0.outcome == forecast.outcome && $0.assumptions == forecast.assumptions
      }
      if let same {
        joined[same].release += ", \(forecast.release)"
      } else {
        joined.append(forecast)
      }
    }
  }
}

extension StartForecast {
  /// Writes the forecast: release, outcome, details of the outcome, and assumptions.
  package func write(to writer: inout JSONWriter) {
    writer.beginObject()
    writer.field("release", release)
    writer.field("outcome", outcome.words.name)
    writer.field("detail", outcome.words.detail)
    writer.strings("assumes", assumptions.map(\.text))
    writer.endObject()
  }
}
