/// The version of the tool, as `--version` and JSON reports show it.
package enum Version {
  /// Semantic version.
  package static let current = "0.4.0"
}
