internal import ByteCoding
internal import SnapFormat

/// Expiration options of a write.
///
/// > Source: features.md V2-6; upstream `etcdserver/api/v2store/store.go`, `TTLOptionSet`.
package struct V2TTLOptions: Equatable, Sendable {
  /// Expiration time; nil for none.
  package var expireTime: V2Time?
  /// Whether only the expiration time changes.
  ///
  /// The value then stays the same, and watchers are not notified.
  package var isRefresh: Bool

  /// Creates options.
  package init(expireTime: V2Time? = nil, isRefresh: Bool = false) {
    self.expireTime = expireTime
    self.isRefresh = isRefresh
  }

  /// Options for a node without expiration.
  package static let permanent = V2TTLOptions()
}

/// Writes without a comparison.
///
/// The parameter `now` is the member's clock. It is used only to compute the remaining seconds in
/// events, and does not affect any node.
extension V2LiveStore {
  /// Creates a new node and its missing parent directories.
  ///
  /// Without a value, the node is a directory. With `inOrder`, the new node is a child of the path,
  /// and its name sorts after those of all earlier in-order nodes.
  package mutating func create(
    _ path: String,
    value: String?,
    inOrder: Bool = false,
    ttl: V2TTLOptions = .permanent,
    now: V2Time
  ) throws(V2Error) -> V2Event {
    do throws(V2Error) {
      let index = currentIndex + 1
      let full = inOrder ? "\(path)/\(V2Path.inOrderName(index))" : path
      let event = try insert(.create, full, value, ttl, now)
      hub.notify(event, rules)
      stats.createSuccess += 1
      return event
    } catch {
      fail(\.createFail)
      // As in etcd, a file among the parents also counts as a failed set.
      if error.code == .notDirectory { stats.setsFail += 1 }
      throw error
    }
  }

  /// Creates a node or replaces a file, and creates missing parent directories.
  ///
  /// Without a value, the node is a directory, which cannot replace an existing one.
  package mutating func set(
    _ path: String,
    value: String?,
    ttl: V2TTLOptions = .permanent,
    now: V2Time
  ) throws(V2Error) -> V2Event {
    do throws(V2Error) {
      var previous: NodeExtern?
      do throws(V2Error) {
        previous = view(try find(path), at: now)
        previous?.key = path
      } catch {
        guard error.code == .keyNotFound, !ttl.isRefresh else { throw error }
      }
      var value = value
      if ttl.isRefresh, value != nil { value = previous?.value ?? "" }
      var event = try insert(.set, path, value, ttl, now)
      event.previous = previous
      publish(&event, ttl)
      stats.setsSuccess += 1
      return event
    } catch {
      fail(\.setsFail)
      throw error
    }
  }

  /// Changes the value of a file, and the expiration of any node.
  ///
  /// A directory keeps its modified index, although the event contains the new one.
  package mutating func update(
    _ path: String,
    value: String,
    ttl: V2TTLOptions = .permanent,
    now: V2Time
  ) throws(V2Error) -> V2Event {
    do throws(V2Error) {
      let path = V2Path.clean(path)
      try checkWritable(path)
      let id = try find(path)
      guard !tree[id].isDirectory || value.isEmpty else {
        throw V2Error(.notFile, cause: path, index: currentIndex)
      }
      guard !tree[id].isDirectory || rules.updatesDirectories else {
        throw V2Error(.raftInternal, cause: "nodePath \(path) : Not a file ()")
      }
      let event = rewrite(.update, id, value: value, ttl, now)
      stats.updateSuccess += 1
      return event
    } catch {
      let isCounted = ![.rootReadOnly, .notFile, .raftInternal].contains(error.code)
      fail(isCounted ? \.updateFail : \.updateSuccess)
      throw error
    }
  }

  /// Removes a node.
  ///
  /// A directory needs `directory`, and one with children needs `recursive`.
  package mutating func delete(
    _ path: String,
    directory: Bool = false,
    recursive: Bool = false,
    now: V2Time
  ) throws(V2Error) -> V2Event {
    do throws(V2Error) {
      let path = V2Path.clean(path)
      try checkWritable(path)
      let id = try find(path)
      if tree[id].isDirectory {
        guard directory || recursive else {
          throw V2Error(.notFile, cause: path, index: currentIndex)
        }
        guard recursive || tree[id].children.isEmpty else {
          throw V2Error(.directoryNotEmpty, cause: path, index: currentIndex)
        }
      }
      let event = remove(.delete, id, now)
      stats.deleteSuccess += 1
      return event
    } catch {
      fail(error.code == .rootReadOnly ? \.deleteSuccess : \.deleteFail)
      throw error
    }
  }

  /// Removes all expired nodes, earliest first.
  ///
  /// - Parameters:
  ///   - cutoff: The leader's clock when it proposed `SYNC`; nodes that expire exactly then are
  ///     removed too.
  ///   - now: This member's clock, which does not affect what is removed.
  package mutating func deleteExpiredKeys(_ cutoff: V2Time, now: V2Time) {
    while let first = expirations.first, first.time <= cutoff {
      _ = remove(.expire, first.id, now)
      stats.expireCount += 1
    }
  }
}

/// Helper functions for writes.
extension V2LiveStore {
  func checkWritable(_ path: String) throws(V2Error) {
    if isReadOnly(path) { throw V2Error(.rootReadOnly, cause: "/", index: currentIndex) }
  }

  mutating func fail(_ counter: WritableKeyPath<V2Stats, UInt64>) {
    stats[keyPath: counter] += 1
  }

  /// Adds an event to the history, and notifies watchers unless it is a refresh.
  mutating func publish(_ event: inout V2Event, _ ttl: V2TTLOptions) {
    event.isRefresh = ttl.isRefresh
    if ttl.isRefresh {
      hub.add(event)
    } else {
      hub.notify(event, rules)
    }
  }

  /// Creates a node; the action `set` may replace a file.
  ///
  /// > Source: upstream `etcdserver/api/v2store/store.go`, `internalCreate`.
  private mutating func insert(
    _ action: V2Event.Action,
    _ path: String,
    _ value: String?,
    _ ttl: V2TTLOptions,
    _ now: V2Time
  ) throws(V2Error) -> V2Event {
    var components = V2Path.components(of: path)
    let path = V2Path.join(components)
    try checkWritable(path)
    guard let name = components.popLast() else {
      throw V2Error(.rootReadOnly, cause: "/", index: currentIndex)
    }
    let index = currentIndex + 1
    let directory = try makeDirectories(components, index: index)
    if let old = tree.child(of: directory, name) {
      guard action == .set else {
        throw V2Error(.nodeExists, cause: path, index: currentIndex)
      }
      guard !tree[old].isDirectory else {
        throw V2Error(.notFile, cause: path, index: currentIndex)
      }
      for id in tree.remove(old) { expirations.remove(id) }
    }
    let expireTime = ttl.expireTime.flatMap { $0 < V2Time.earliestExpiration ? nil : $0 }
    let node = tree.add(name, to: directory, value: value, index: index)
    setExpireTime(expireTime, of: node)
    currentIndex = index
    return V2Event(action, view(node, at: now), storeIndex: index)
  }

  /// Returns the directory at a path, and creates missing directories.
  ///
  /// If a parent is a file, nothing has been created yet, because new directories have no files
  /// below them.
  private mutating func makeDirectories(
    _ components: [ByteText],
    index: UInt64
  ) throws(V2Error) -> V2NodeID {
    var current = NodeTree.root
    for name in components {
      guard let next = tree.child(of: current, name) else {
        current = tree.add(name, to: current, value: nil, index: index)
        continue
      }
      guard tree[next].isDirectory else {
        throw V2Error(.notDirectory, cause: tree.path(of: next), index: currentIndex)
      }
      current = next
    }
    return current
  }

  /// Changes an existing node.
  mutating func rewrite(
    _ action: V2Event.Action,
    _ id: V2NodeID,
    value: String,
    _ ttl: V2TTLOptions,
    _ now: V2Time
  ) -> V2Event {
    let previous = view(id, at: now)
    currentIndex += 1
    if !tree[id].isDirectory {
      if !ttl.isRefresh { tree[id].value = value }
      tree[id].modifiedIndex = currentIndex
    }
    setExpireTime(ttl.expireTime, of: id)
    var node = view(id, at: now)
    node.modifiedIndex = currentIndex
    var event = V2Event(action, node, storeIndex: currentIndex)
    event.previous = previous
    publish(&event, ttl)
    return event
  }

  /// Removes a node and everything below it, and notifies the watchers of all these paths.
  mutating func remove(_ action: V2Event.Action, _ id: V2NodeID, _ now: V2Time) -> V2Event {
    let previous = view(id, at: now)
    currentIndex += 1
    var node = NodeExtern(
      key: previous.key,
      modifiedIndex: currentIndex,
      createdIndex: previous.createdIndex
    )
    node.isDirectory = previous.isDirectory
    var event = V2Event(action, node, storeIndex: currentIndex)
    event.previous = previous
    if hub.hasWatchers {
      for (_, gone) in tree.descendants(of: id).reversed() {
        hub.notifyWatchers(of: event, at: tree.path(of: gone), deleted: true, rules)
      }
    }
    for gone in tree.remove(id) { expirations.remove(gone) }
    hub.notify(event, rules)
    return event
  }

  /// Sets or clears the expiration of a node.
  private mutating func setExpireTime(_ time: V2Time?, of id: V2NodeID) {
    tree[id].expireTime = time?.inZone(minutes: rules.zoneMinutes)
    guard let time else { return expirations.remove(id) }
    expirations.update(NodeExpiration(id: id, path: tree.path(of: id), time: time))
  }
}
