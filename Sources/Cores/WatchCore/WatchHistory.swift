package import EtcdMessages

/// Read access to events that are not compacted.
///
/// The member's store implements it. Watchers only read it.
package protocol WatchHistory<Failure> {
  /// Error of a failed read.
  associatedtype Failure: Error

  /// Compact revision; older events are not available.
  var compactRevision: Int64 { get }

  /// Calls a closure with all events between two main revisions, both included, in order.
  ///
  /// The closure returns whether to continue.
  func visitEvents(
    from first: Int64,
    through last: Int64,
    _ body: (Event) -> Bool
  ) throws(Failure)

  /// Returns the key-value pair before an event; nil if there was none or it is compacted.
  func previousPair(of event: Event) throws(Failure) -> KeyValue?
}

/// Events for one watcher that are sent in one response, by revision.
///
/// A batch has all events of a revision or none, so a watcher never receives part of a transaction.
///
/// > Source: features.md W-15; upstream `server/storage/mvcc/watcher_group.go`, `eventBatch`.
struct EventBatch: Equatable, Sendable {
  var events: [Event] = []
  /// Number of different revisions.
  var revisionCount = 0
  /// The first revision that did not fit; 0 if all did.
  var moreRevision: Int64 = 0

  private var lastRevision: Int64 = 0

  /// Adds an event, or records that the batch is full.
  mutating func append(_ event: Event, _ options: WatchOptions) {
    guard moreRevision == 0 else { return }
    let revision = event.kv?.modRevision ?? 0
    let isNext = events.isEmpty || revision > lastRevision
    if isNext, revisionCount == options.batchRevisionCountMax {
      moreRevision = revision
      return
    }
    if isNext { revisionCount += 1 }
    lastRevision = revision
    events.append(event)
  }
}

extension Event {
  /// Size of the key and the value in bytes.
  var byteCount: Int { (kv?.key.count ?? 0) + (kv?.value.count ?? 0) }
}
