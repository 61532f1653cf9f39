internal import EtcdMessages

/// Checks the responses of one watch against the history of the keys.
///
/// > Source: the guarantees are those of etcd's API; see ``ClusterLaw``.
struct WatchCheck: CustomStringConvertible {
  /// The request with which the watch was last started.
  private(set) var request: WatchCreateRequest
  /// Whether the watch was resumed, and has had no event since.
  private(set) var isResumed = false
  /// The first revision that is still owed; 0 until a watch from now on is created.
  private var next: Int64
  /// Revision of the last event.
  private var lastEvent: Int64 = 0
  /// Revision of the last progress notification.
  private var bookmark: Int64 = 0

  init(_ request: WatchCreateRequest) { (self.request, next) = (request, request.startRevision) }

  private var interval: KeyInterval { KeyInterval(key: request.key, rangeEnd: request.rangeEnd) }

  var description: String {
    let start = request.startRevision == 0 ? "now" : "revision \(request.startRevision)"
    return "watch \(interval.describe()) from \(start)"
  }

  /// Returns the check for the watch that continues this one.
  func resumed() -> WatchCheck {
    var check = self
    (check.request.startRevision, check.isResumed) = (next, true)
    return check
  }

  /// Checks the next response, whose fragments have been joined.
  mutating func receive(_ response: WatchResponse, _ history: ChangeHistory) throws {
    let revision = response.header?.revision ?? 0
    if response.canceled {
      try ClusterLaw.reliable.require(
        next < response.compactRevision && response.compactRevision <= history.compactRevision,
        "\(self) is canceled, although revision \(next) is not compacted"
      )
    } else if response.created {
      if next == 0 { next = revision + 1 }
    } else if response.events.isEmpty {
      let missing = firstMissing(through: revision, history)
      try ClusterLaw.bookmarkable.require(
        missing == nil && revision >= max(next - 1, request.startRevision),
        "\(self) gets progress to \(revision) while it waits for revision \(missing ?? next)"
      )
      (bookmark, next) = (revision, revision + 1)
    }
    var rest = response.events[...]
    while let revision = rest.first?.kv?.modRevision {
      let events = rest.prefix { $0.kv?.modRevision == revision }
      rest = rest.dropFirst(events.count)
      try receive(Array(events), of: revision, history)
    }
  }

  private mutating func receive(_ events: [Event], of revision: Int64, _ history: ChangeHistory)
    throws
  {
    let order: ClusterLaw =
      revision == lastEvent ? .unique : revision <= bookmark ? .bookmarkable : .ordered
    try order.require(revision >= next, "\(self) gets revision \(revision) when it is at \(next)")
    let missing = firstMissing(through: revision - 1, history)
    let completeness: ClusterLaw = isResumed ? .resumable : .reliable
    try completeness.require(missing == nil, "\(self) misses revision \(missing ?? 0)")
    let expected = self.events(at: revision, history)
    try ClusterLaw.atomic.require(
      events.elementsEqual(expected) { $0.type == $1.type && $0.kv == $1.kv },
      "\(self) gets \(events.text) of revision \(revision), expected \(expected.text)"
    )
    // A compaction takes the previous values away.
    for event in events where event.prevKV != nil || revision > history.compactRevision {
      let previous = history.pairs(at: revision - 1).first { $0.key == event.kv?.key }
      try ClusterLaw.reliable.require(
        event.prevKV == (request.prevKV ? previous : nil),
        "\(self) gets a wrong previous value for \([event].text) of revision \(revision)"
      )
    }
    (lastEvent, next, isResumed) = (revision, revision + 1, false)
  }

  /// Returns the first revision up to a limit whose events the watcher is still owed.
  func firstMissing(through last: Int64, _ history: ChangeHistory) -> Int64? {
    stride(from: next, through: last, by: 1).first { !events(at: $0, history).isEmpty }
  }

  private func events(at revision: Int64, _ history: ChangeHistory) -> [Event] {
    history.events(at: revision).filter {
      interval.contains($0.kv?.key ?? [])
        && !request.filters.contains($0.type == .put ? .noPut : .noDelete)
    }
  }
}
