package import EtcdMessages

/// Progress of a client in a watch, so that it can resume the watch elsewhere.
///
/// > Source: upstream `client/v3/watch.go`, `serveSubstream`, `nextRev`; etcd#20221.
package struct WatchCursor: Equatable, Sendable {
  /// Start revision for resuming the watch.
  ///
  /// It is 0, which means from now on, if the client did not specify a revision and has received
  /// nothing.
  package private(set) var nextRevision: Int64

  /// Creates the cursor of a new watch.
  package init(startRevision: Int64) { nextRevision = startRevision }

  /// Updates the cursor after a response; of several fragments, only the last one counts.
  ///
  /// A watch without a start revision begins after the revision at which it was created.
  package mutating func receive(_ response: WatchResponse) {
    guard !response.canceled, !response.fragment else { return }
    let revision = response.header?.revision ?? 0
    if let last = response.events.last?.kv?.modRevision {
      nextRevision = max(nextRevision, last &+ 1)
    } else if !response.created {
      nextRevision = max(nextRevision, revision &+ 1)
    } else if nextRevision == 0 {
      nextRevision = revision &+ 1
    }
  }
}
