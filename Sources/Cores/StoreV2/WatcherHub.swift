internal import SnapFormat

/// Id of a watcher.
package struct V2WatcherID: RawRepresentable, Hashable, Comparable, Sendable {
  /// Number of watchers created before it in the same store.
  package let rawValue: UInt64

  /// Creates an id.
  package init(rawValue: UInt64) { self.rawValue = rawValue }

  package static func < (left: Self, right: Self) -> Bool { left.rawValue < right.rawValue }
}

/// A watcher of a path.
///
/// > Source: features.md V2-7; upstream `etcdserver/api/v2store/watcher.go`, `watcher`.
package struct V2Watcher: Equatable, Sendable {
  /// The watched path.
  package let key: String
  /// Whether the watcher also receives changes below the path.
  package let isRecursive: Bool
  /// Whether the watcher receives more than one change.
  package let isStream: Bool
  /// Lowest index of a change that the watcher receives.
  package let sinceIndex: UInt64
  /// Index of the store when the watcher was created, for the header `X-Etcd-Index`.
  package let startIndex: UInt64
  /// Pending events.
  package fileprivate(set) var events: [V2Event] = []
  /// Whether the watcher can receive more events.
  package fileprivate(set) var isActive = false
}

/// All watchers by path, and the event history.
///
/// > Source: features.md V2-7 to V2-9; upstream `etcdserver/api/v2store/watcher_hub.go`.
struct WatcherHub: Sendable {
  private(set) var history: EventHistory
  private var watchers: [V2WatcherID: V2Watcher] = [:]
  /// Active watchers of each path, in order of creation.
  private var lists: [ByteText: [V2WatcherID]] = [:]
  private(set) var nextID: UInt64 = 0
  /// Watchers that got an event or ended since ``takeChanged()``.
  private var changed: Set<V2WatcherID> = []

  init(history: EventHistory) { self.history = history }

  /// Number of active watchers.
  var activeCount: Int { lists.values.reduce(0) { $0 + $1.count } }

  /// Whether there are active watchers.
  var hasWatchers: Bool { !lists.isEmpty }

  subscript(id: V2WatcherID) -> V2Watcher? { watchers[id] }

  /// Adds a watcher.
  ///
  /// If the history already has a matching event, the watcher receives only that event, even as a
  /// stream.
  mutating func watch(
    _ key: String,
    recursive: Bool,
    stream: Bool,
    since index: UInt64,
    storeIndex: UInt64
  ) throws(V2Error) -> V2WatcherID {
    var found = try history.scan(
      key,
      recursive: recursive,
      since: index,
      storeIndex: storeIndex
    )
    found?.storeIndex = storeIndex
    let id = V2WatcherID(rawValue: nextID)
    nextID += 1
    watchers[id] = V2Watcher(
      key: key,
      isRecursive: recursive,
      isStream: stream,
      sinceIndex: index,
      startIndex: storeIndex,
      events: found.map { [$0] } ?? [],
      isActive: found == nil
    )
    if found == nil { lists[ByteText(key), default: []].append(id) }
    return id
  }

  /// Removes and returns the pending events of a watcher.
  mutating func takeEvents(of id: V2WatcherID) -> [V2Event] {
    guard var watcher = watchers[id] else { return [] }
    defer { watchers[id] = watcher }
    let events = watcher.events
    watcher.events = []
    return events
  }

  /// Returns the watchers that got an event or ended since the last call.
  mutating func takeChanged() -> [V2WatcherID] {
    defer { changed = [] }
    return changed.sorted()
  }

  /// Takes over the watchers of another hub, and ends them.
  mutating func endWatchers(of other: WatcherHub) {
    (watchers, lists, nextID) = (other.watchers, [:], other.nextID)
    changed = Set(watchers.keys)
    for id in changed.sorted() { watchers[id]?.isActive = false }
  }

  /// Removes a watcher.
  mutating func remove(_ id: V2WatcherID) {
    changed.remove(id)
    guard let watcher = watchers.removeValue(forKey: id), watcher.isActive else { return }
    let key = ByteText(watcher.key)
    lists[key]?.removeAll { $0 == id }
    if lists[key]?.isEmpty == true { lists[key] = nil }
  }

  /// Adds an event to the history without notifying watchers.
  mutating func add(_ event: V2Event) { history.add(event) }

  /// Adds an event to the history, and notifies the watchers of its path and of all parents.
  mutating func notify(_ event: V2Event, _ rules: V2Rules) {
    history.add(event)
    guard hasWatchers else { return }
    let components = V2Path.components(of: event.node.key)
    for count in 0...components.count {
      notifyWatchers(of: event, at: V2Path.join(components.prefix(count)), deleted: false, rules)
    }
  }

  /// Notifies the watchers of one path.
  ///
  /// The removal of a node is reported twice: here with `deleted` set, and again by
  /// ``notify(_:_:)``. Only stream watchers are still active the second time.
  mutating func notifyWatchers(
    of event: V2Event,
    at path: String,
    deleted: Bool,
    _ rules: V2Rules
  ) {
    guard let list = lists[ByteText(path)] else { return }
    let isOriginal = event.node.key.hasSameBytes(as: path)
    let isHidden = !isOriginal && V2Path.isHidden(event.node.key, from: path)
    guard !isHidden else { return }
    var staying: [V2WatcherID] = []
    for id in list where !tell(id, event, isOriginal || deleted, rules) { staying.append(id) }
    lists[ByteText(path)] = staying.isEmpty ? nil : staying
  }

  /// Sends an event to a watcher if it matches; true if the watcher is then no longer active.
  private mutating func tell(
    _ id: V2WatcherID,
    _ event: V2Event,
    _ isOriginal: Bool,
    _ rules: V2Rules
  ) -> Bool {
    guard var watcher = watchers[id] else { return true }
    guard watcher.isRecursive || isOriginal, event.index >= watcher.sinceIndex else { return false }
    if watcher.events.count < rules.watcherCapacity {
      watcher.events.append(event)
      watcher.isActive = watcher.isStream
    } else {
      // The watcher missed an event, so it must not receive later ones.
      watcher.isActive = false
    }
    watchers[id] = watcher
    changed.insert(id)
    return !watcher.isActive
  }

  /// Replaces the history; the watchers stay.
  mutating func recover(_ history: EventHistory) { self.history = history }
}
