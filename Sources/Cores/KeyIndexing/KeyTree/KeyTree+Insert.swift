internal import ByteCoding

extension KeyTree {
  /// Finds a key, or inserts it.
  ///
  /// - Parameters:
  ///   - key: The key.
  ///   - value: Value to store if the key is new.
  /// - Returns: The record of the key, and whether it is new.
  /// - Complexity: O(log *n*)
  mutating func insert(
    _ key: RawSpan,
    _ value: @autoclosure () -> Value
  ) -> (record: RecordID, isNew: Bool) {
    guard isOrdered else {
      let hash = key.tableHash
      if let record = find(key, hash) { return (record, false) }
      let record = records.append(key, value())
      table?.insert(record.word, hash)
      return (record, true)
    }
    var path = KeyTreePath()
    if let record = search(key, &path) { return (record, false) }
    let record = records.append(key, value())
    link(record, at: path)
    return (record, true)
  }

  /// Puts the keys into the nodes, if they are not there yet.
  ///
  /// - Complexity: O(*n* log *n*) the first time
  mutating func order() {
    guard !isOrdered else { return }
    table = nil
    for record in records.ids {
      var path = KeyTreePath()
      _ = search(records.bytes.rawSpan.extracting(records.keyRange(of: record)), &path)
      link(record, at: path)
    }
  }

  /// Returns the record of a key; if the key is absent, `path` ends at its insertion point.
  @inline(__always)
  private func search(_ key: RawSpan, _ path: inout KeyTreePath) -> RecordID? {
    var id = root
    while true {
      let place = place(of: key, in: id)
      if place.isFound { return nodes.record(place.index, of: id) }
      path.append(id, place.index)
      guard let child = nodes.child(place.index, of: id) else { return nil }
      id = child
    }
  }

  /// Inserts a new key at the end of a search path, and splits full nodes on the way up.
  private mutating func link(_ record: RecordID, at path: KeyTreePath) {
    var record = record
    var child: NodeID?
    var level = path.depth
    while level > 0 {
      level -= 1
      let step = path[level]
      guard nodes.count(of: step.node) == capacity else {
        return insert(record, child, into: step.node, at: Int(step.index))
      }
      (record, child) = split(step.node, inserting: record, child, at: Int(step.index))
    }
    growRoot(record, child)
  }

  /// Splits a full node, and inserts a key into one half.
  ///
  /// After a key that is added at the end, more keys are likely to follow; the left half then stays
  /// nearly full.
  ///
  /// - Returns: The key between the two halves, and the right half.
  private mutating func split(
    _ left: NodeID,
    inserting record: RecordID,
    _ child: NodeID?,
    at index: Int
  ) -> (RecordID, NodeID) {
    let isAppending = index == capacity
    let middle = isAppending ? min(capacity * 3 / 4, capacity - 1 - minimumCount) : capacity / 2
    let median = nodes.record(middle, of: left)
    let right = nodes.split(left, at: middle + 1)
    nodes.remove(at: middle, of: left)
    if index <= middle {
      insert(record, child, into: left, at: index)
    } else {
      insert(record, child, into: right, at: index - middle - 1)
    }
    lengthenPrefix(of: left)
    lengthenPrefix(of: right)
    return (median, right)
  }

  /// Adds a new root above the two halves of the old one.
  private mutating func growRoot(_ record: RecordID, _ right: NodeID?) {
    let left = root
    root = nodes.allocate(isLeaf: false)
    insert(record, right, into: root, at: 0)
    nodes.setChild(0, of: root, left)
  }

  /// Minimum number of keys in a node that is not the root.
  var minimumCount: Int { max(capacity / 4, 1) }
}

// MARK: - Keys of a node

extension KeyTree {
  /// Inserts a key into a node that is not full, and optionally the child after it.
  mutating func insert(_ record: RecordID, _ child: NodeID?, into id: NodeID, at index: Int) {
    admit(record, to: id)
    let head = head(of: record, in: id)
    nodes.insert(at: index, of: id, head: head, record: record)
    if let child { nodes.insertChild(child, at: index + 1, of: id) }
  }

  /// Replaces a key in a node.
  mutating func replace(_ index: Int, of id: NodeID, by record: RecordID) {
    admit(record, to: id)
    let head = head(of: record, in: id)
    nodes.set(index, of: id, head: head, record: record)
  }

  /// Shortens the prefix of a node to the part that a new key shares.
  private mutating func admit(_ record: RecordID, to id: NodeID) {
    if nodes.count(of: id) == 0 { return setPrefix(of: id, record, KeyTreeNodes.prefixCountMax) }
    let common = nodes.commonPrefix(
      of: id,
      with: records.bytes.rawSpan.extracting(records.keyRange(of: record))
    )
    guard common < nodes.prefixCount(of: id) else { return }
    setPrefix(of: id, nodes.record(0, of: id), common)
  }

  /// Extends the prefix to all bytes that the keys share, if it grows by two bytes or more.
  private mutating func lengthenPrefix(of id: NodeID) {
    guard nodes.count(of: id) > 1 else { return }
    let (first, last) = (nodes.record(0, of: id), nodes.record(nodes.count(of: id) - 1, of: id))
    // Bytes that the first and the last key share are shared by all keys between them.
    let common = records.bytes.rawSpan.extracting(records.keyRange(of: first)).commonPrefix(
      with: records.bytes.rawSpan.extracting(records.keyRange(of: last)),
      limit: KeyTreeNodes.prefixCountMax
    )
    if common >= nodes.prefixCount(of: id) + 2 { setPrefix(of: id, first, common) }
  }

  /// Sets the prefix of a node from one of its keys, and updates all heads.
  private mutating func setPrefix(of id: NodeID, _ record: RecordID, _ count: Int) {
    let key = records.keyRange(of: record)
    let count = min(count, key.count)
    let prefix = KeyTreeNodes.prefix(of: records.bytes.rawSpan.extracting(key), count: count)
    nodes.setPrefix(of: id, prefix, count: count)
    for index in 0..<nodes.count(of: id) {
      let record = nodes.record(index, of: id)
      nodes.set(index, of: id, head: head(of: record, in: id), record: record)
    }
  }

  /// Head of a key in a node.
  private func head(of record: RecordID, in id: NodeID) -> UInt32 {
    records.bytes.rawSpan.extracting(records.keyRange(of: record)).word(
      at: nodes.prefixCount(of: id)
    )
  }
}
