package import DataDirCheck
package import Findings
package import WALStore

extension TargetReport {
  /// The findings that do not follow from others.
  package var rootFindings: [Finding] { groups.flatMap(\.causes) }

  /// The release whose files fit the directory.
  package var release: WALRelease {
    switch facts.etcdVersion {
    case "3.0", "3.1", "3.2", "3.3", "3.4": .v3_4
    case "3.5", "3.6", nil: .v3_5
    default: .v3_7
    }
  }
}
