internal import ByteCoding
internal import EtcdMessages
internal import EtcdSimulation
internal import Linearizability
internal import PropertyTesting
internal import ProtoWire

/// Watches of all keys: one for each client, that of Kubernetes' cache, and those that a fault needs.
///
/// Every revision has events, so any gap is a loss.
final class Watches {
  private(set) var eventCount = 0
  private let cluster: LiveCluster
  private var streams: [Int: WatchStream] = [:]
  /// The watches that no client moves or ends.
  private var lasting: [WatchStream] = []
  /// The events of each revision, as the first watcher has got them.
  private var seen: [Int64: [Event]] = [:]
  /// The watch with which Kubernetes keeps its cache.
  private var cache: WatchStream?
  /// The previous values that it has got, each with the last revision at which it was current.
  private var previous: [(pair: KeyValue, revision: Int64)] = []

  init(_ cluster: LiveCluster) { self.cluster = cluster }

  /// Asks a client's watch for its progress, or begins another one.
  func change(of client: Int, on member: LiveMember, from recent: Int64, _ dice: Dice) {
    let old = streams[client]
    if let old, old.isOpen, dice.oneIn(2) { return old.askForProgress() }
    old?.end()
    let starts = [recent, old?.watches.last?.next ?? recent, cluster.compactions.max() ?? recent]
    let stream = openStream(of: client, on: member)
    streams[client] = stream
    stream.watch(from: max(2, dice.element(of: starts)))
    if dice.oneIn(3) { stream.askForProgress() }
  }

  /// Begins two watches that last as long as the member's process: from now, and from far ahead.
  func attach(to member: LiveMember) {
    for distance: Int64 in [1, 100_000] {
      let stream = openStream(on: member)
      stream.watch(from: cluster.revision + distance)
      lasting.append(stream)
    }
  }

  /// The revision that the watch of the cache waits for.
  var cacheRevision: Int64 { cache?.watches.last?.next ?? 2 }

  /// Resumes the watch of the cache at a member, unless it is open at any.
  func keepCache(on member: LiveMember, asksForProgress: Bool = false) {
    if let cache, cache.isOpen {
      if asksForProgress { cache.askForProgress() }
      return
    }
    cache?.end()
    let start = max(cacheRevision, (cluster.compactions.max() ?? 0) + 1)
    cache = openStream(on: member, isOfCache: true)
    cache?.watch(from: start)
  }

  /// Opens a stream whose watches are checked; the caller ends it.
  func openStream(of client: Int = 0, on member: LiveMember, isOfCache: Bool = false) -> WatchStream
  {
    WatchStream(from: Sender(client: client, member: member), in: cluster, isOfCache: isOfCache) {
      [self] in check($0, of: $1, hasPreviousValues: isOfCache)
    }
  }

  func close() {
    for stream in streams.values + lasting { stream.end() }
    cache?.end()
  }

  /// The bug by which a watch from a revision can miss its deletions.
  private func lostDeletion(at revision: Int64) -> KnownBug? {
    guard cluster.compactions.contains(revision) else { return nil }
    return KnownBug.lostDeletion.of(cluster.servers) ?? .lostFirstDeletion
  }

  private func check(_ response: WatchResponse, of watch: LiveWatch, hasPreviousValues: Bool) {
    func fail(_ law: ClusterLaw, _ text: String, _ bug: KnownBug? = nil) {
      cluster.report(law, "\(watch.name) \(text)", bug)
      watch.isOver = true
    }
    let progress = response.header?.revision ?? 0
    if response.events.isEmpty, progress >= watch.next {
      let bug = progress == watch.next ? lostDeletion(at: progress) : nil
      return fail(
        .bookmarkable,
        "is told of progress to \(progress) before it has got revision \(watch.next)",
        KnownBug.earlyProgress.of(cluster.servers) ?? bug
      )
    }
    var rest = response.events[...]
    while let revision = rest.first?.kv?.modRevision {
      var events = Array(rest.prefix { $0.kv?.modRevision == revision })
      rest = rest.dropFirst(events.count)
      eventCount += events.count
      guard revision == watch.next else {
        let text = "gets revision \(revision), where \(watch.next) is due"
        guard revision > watch.next else {
          let isEarly = revision < watch.start
          return fail(
            revision == watch.next - 1 && !isEarly ? .unique : .ordered,
            text,
            isEarly ? .earlyEvents : .repeatedEvents
          )
        }
        let isCompacted = watch.next < cluster.compactions.max() ?? 0
        let lost = revision == watch.next + 1 ? lostDeletion(at: watch.next) : nil
        return fail(.reliable, text, lost ?? (isCompacted ? .starvedWatch : nil))
      }
      watch.next += 1
      if hasPreviousValues, !takePreviousValues(from: &events, at: revision) {
        return fail(
          .reliable,
          "gets \(events.text) at revision \(revision) without a previous value"
        )
      }
      guard let other = seen[revision] else {
        seen[revision] = events
        continue
      }
      guard other != events else { continue }
      let puts = [events, other].map { $0.filter { $0.type == .put } }
      return fail(
        .agreement,
        "gets \(events.text) at revision \(revision), and another one \(other.text)",
        puts[0] == puts[1] ? lostDeletion(at: revision) : nil
      )
    }
  }

  /// Moves the previous values out of events; returns false if one is missing without a compaction.
  private func takePreviousValues(from events: inout [Event], at revision: Int64) -> Bool {
    for place in events.indices {
      if let pair = events[place].prevKV.take() {
        previous.append((pair, revision - 1))
      } else if events[place].kv?.version != 1, revision > cluster.compactions.max() ?? 0 {
        return false
      }
    }
    return true
  }

  /// Returns what the events say about keys, as serializable reads at the end of a history.
  func reads(at tick: Int) -> [KeySpaceCheck.Action] {
    func read(_ pair: KeyValue, exists: Bool, at revision: Int64) -> KeySpaceCheck.Action {
      var response = RangeResponse()
      response.header = .with { $0.revision = revision }
      if exists { (response.kvs, response.count) = ([pair], 1) }
      let range = RangeRequest.with { ($0.key, $0.serializable) = (pair.key, true) }
      return .init(
        process: 0,
        request: .range(range),
        answer: .range(response),
        start: tick,
        end: tick
      )
    }
    let current = seen.sorted { $0.key < $1.key }.flatMap { revision, events in
      events.map { read($0.kv ?? KeyValue(), exists: $0.type == .put, at: revision) }
    }
    return current + previous.map { read($0.pair, exists: true, at: $0.revision) }
  }

  /// Checks that watchers have seen a put where its client was told that it is.
  func require(_ key: [UInt8], changedAt revision: Int64, by text: @autoclosure () -> String) {
    guard let events = seen[revision], events.map(\.kv?.key) != [key] else { return }
    cluster.report(.agreement, "\(text()), but a watcher has got \(events.text) for that revision")
  }
}
