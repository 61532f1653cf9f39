internal import ByteCoding
internal import SnapFormat

/// The v2 store in memory: a tree of directories and files, with one index for all writes.
///
/// Every member has one up to 3.5. The log determines its content, except for two things: the
/// server's time zone, in ``V2Rules``, and the remaining seconds in events, which depend on the
/// argument `now` of each request. So members have the same nodes and indexes, but their `.snap`
/// files differ in these two things and in the number of reads.
///
/// ``V2Store`` is the same store as saved in a `.snap` file.
///
/// - Invariant: every successful write increases ``currentIndex`` by one and creates one event.
///
/// > Source: features.md V2-4 to V2-9; formats.md §3.3; upstream
/// > `etcdserver/api/v2store/store.go`.
package struct V2LiveStore: Sendable {
  /// Limits and time zone.
  package var rules: V2Rules
  /// Top-level directories, which are read-only like the root.
  package let namespaces: [String]
  /// Index of the last write.
  package internal(set) var currentIndex: UInt64 = 0
  /// Number of successful and failed requests of each kind.
  package internal(set) var stats = V2Stats()

  var tree = NodeTree()
  var expirations = KeyedHeap<NodeExpiration>()
  var hub: WatcherHub

  /// Creates a store that contains only the namespaces.
  ///
  /// - Parameters:
  ///   - namespaces: Paths of the directories to create.
  ///   - rules: Limits and time zone.
  package init(
    namespaces: [String] = [V2Path.cluster, V2Path.keys],
    rules: V2Rules = V2Rules()
  ) {
    self.rules = rules
    self.namespaces = namespaces.map(V2Path.clean)
    hub = WatcherHub(history: EventHistory(capacity: rules.historyCapacity))
    addNamespaces()
  }

  /// Number of nodes, including the root.
  package var nodeCount: Int { tree.count }

  /// Whether any node has an expiration, so that the leader must propose `SYNC`.
  package var hasExpiringKeys: Bool { expirations.count > 0 }

  /// The events in the history, oldest first.
  package var history: [V2Event] { hub.history.events }

  /// Performs one local write without advancing the store index or recording a watch event.
  ///
  /// Compare-and-swap and in-order keys use the index, so it must be equal on all members.
  /// An index of 0 becomes 1, because a node needs a positive index.
  package mutating func writeUncounted(_ write: (inout Self) throws(V2Error) -> Void)
    throws(V2Error)
  {
    let before = (max(currentIndex, 1), hub)
    defer { (currentIndex, hub) = before }
    currentIndex = before.0 - 1
    try write(&self)
  }

  /// Creates missing namespaces.
  mutating func addNamespaces() {
    for path in namespaces {
      var parent = NodeTree.root
      for name in V2Path.components(of: path) {
        parent = tree.child(of: parent, name) ?? tree.add(name, to: parent, value: nil, index: 0)
      }
    }
  }

  /// Whether a path is read-only.
  func isReadOnly(_ path: String) -> Bool {
    path == "/" || namespaces.contains { $0.hasSameBytes(as: path) }
  }

  /// Finds the node at a path.
  ///
  /// - Throws: ``V2Error`` 100 with the first missing path, or 104 with the path of a parent that
  ///   is a file.
  func find(_ path: String) throws(V2Error) -> V2NodeID {
    var current = NodeTree.root
    for name in V2Path.components(of: path) {
      let parent = tree[current]
      guard parent.isDirectory else {
        throw V2Error(.notDirectory, cause: tree.path(of: current), index: currentIndex)
      }
      guard let next = parent.children[name] else {
        let missing = V2Path.child(of: tree.path(of: current), name)
        throw V2Error(.keyNotFound, cause: missing, index: currentIndex)
      }
      current = next
    }
    return current
  }

  /// Returns a node as events contain it.
  func view(_ id: V2NodeID, at now: V2Time) -> NodeExtern {
    let node = tree[id]
    var view = NodeExtern(
      key: tree.path(of: id),
      modifiedIndex: node.modifiedIndex,
      createdIndex: node.createdIndex
    )
    view.value = node.value
    view.isDirectory = node.isDirectory
    view.expiration = node.expireTime?.inUTC
    view.timeToLive = node.expireTime?.secondsLeft(at: now) ?? 0
    return view
  }
}

/// Reads.
extension V2LiveStore {
  /// Reads a node, and lists a directory without hidden nodes.
  ///
  /// Children are always sorted by path. In upstream, their order is random unless the client
  /// requests sorting.
  ///
  /// The event contains the path exactly as the caller wrote it.
  package mutating func get(
    _ path: String,
    recursive: Bool = false,
    now: V2Time
  ) throws(V2Error) -> V2Event {
    do throws(V2Error) {
      let id = try find(path)
      var node = view(id, at: now)
      node.key = path
      var event = V2Event(.get, node, storeIndex: currentIndex)
      event.listed = tree.descendants(of: id, depthMax: recursive ? .max : 1) {
        !$0.name.isHidden
      }.dropFirst().map { V2Event.Listed(depth: $0.depth, node: view($0.id, at: now)) }
      stats.getsSuccess += 1
      return event
    } catch {
      stats.getsFail += 1
      throw error
    }
  }

  /// Returns the statistics as JSON, after updating the number of watchers.
  package mutating func encodedStats() -> [UInt8] {
    stats.watchers = UInt64(hub.activeCount)
    return stats.encoded
  }
}

/// Watchers.
extension V2LiveStore {
  /// Adds a watcher.
  ///
  /// - Parameters:
  ///   - path: Path to watch.
  ///   - recursive: Whether to include changes below the path.
  ///   - stream: Whether to receive more than one change.
  ///   - index: Lowest index of a change; 0 for future changes only.
  /// - Returns: Id of the watcher; if the history has a matching event, it is available at once.
  /// - Throws: ``V2Error`` 401 if the history no longer contains the index.
  package mutating func watch(
    _ path: String,
    recursive: Bool = false,
    stream: Bool = false,
    since index: UInt64 = 0
  ) throws(V2Error) -> V2WatcherID {
    try hub.watch(
      V2Path.clean(path),
      recursive: recursive,
      stream: stream,
      since: index == 0 ? currentIndex + 1 : index,
      storeIndex: currentIndex
    )
  }

  /// A watcher; nil if it was removed.
  package func watcher(_ id: V2WatcherID) -> V2Watcher? { hub[id] }

  /// Removes and returns the pending events of a watcher, oldest first.
  package mutating func takeEvents(of id: V2WatcherID) -> [V2Event] { hub.takeEvents(of: id) }

  /// Number of watchers that were ever added, and of those that are active.
  package var watcherCounts: (added: UInt64, active: Int) { (hub.nextID, hub.activeCount) }

  /// Returns the watchers that got an event or ended since the last call.
  package mutating func takeChangedWatchers() -> [V2WatcherID] { hub.takeChanged() }

  /// Takes over the watchers of the store that this one replaces, and ends them.
  ///
  /// > Deviation: upstream keeps them active, so they miss the changes in the snapshot silently.
  package mutating func endWatchers(of replaced: V2LiveStore) { hub.endWatchers(of: replaced.hub) }

  /// Removes a watcher.
  package mutating func removeWatcher(_ id: V2WatcherID) { hub.remove(id) }
}
