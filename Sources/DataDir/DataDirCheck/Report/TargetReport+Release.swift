internal import DataDirReading
internal import EtcdMessages
package import Findings

extension TargetReport {
  /// Forecasts for the release that will start, or that wrote the directory, or that may have.
  ///
  /// The release is unknown if the member was killed right after its first start.
  package var relevantStart: [StartForecast] {
    if let deployedStart { return [deployedStart] }
    if let version = facts.forecastVersion { return start.filter { $0.minor == version } }
    // 3.7 neither writes nor reads v2 requests.
    let hasV2 = parts?.wal?.keptEntries.contains {
      if case .v2 = $0.payload { true } else { false }
    }
    return start.filter { hasV2 != true || $0.minor != "3.7" }
  }
}
