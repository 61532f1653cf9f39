internal import DataDirCheck
internal import DataDirReading
internal import Deployments
internal import SchemaFormat

/// A member of several that runs on this host; only it can tell whether it has a leader.
package struct RunningServer: Sendable {
  /// The path that was verified.
  package let path: String
  /// The id of the member.
  package let id: UInt64
  /// The URLs that it advertises to clients.
  package let clientURLs: [String]
  /// The options with which a client gets past its TLS, such as `--cacert=FILE`.
  package let certificateOptions: [String]

  /// Returns nil for any other path.
  init?(_ report: TargetReport, _ supervision: Supervision) {
    guard report.isRunning, report.origin == nil, let parts = report.parts, parts.needsOthers,
      let owner = parts.owner
    else { return nil }
    let start = parts.layout.rootPath.flatMap { supervision.starts[$0] }
    (path, id) = (report.path, owner.id)
    clientURLs = owner.clientURLs.isEmpty ? start?.clientURLs ?? [] : owner.clientURLs
    certificateOptions =
      supervision.certificateOptions.isEmpty
      ? start?.certificateOptions ?? [] : supervision.certificateOptions
  }
}
