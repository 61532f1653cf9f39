internal import ByteCoding

/// An ordered map from byte strings to small values, stored as a B-tree in a few arrays.
///
/// Nodes and records refer to each other by number, so a million keys need only a few allocations
/// and no reference counting. A copy shares the arrays until one of the copies changes.
///
/// Removed keys leave gaps between the records. When the gaps take more than half of the space, the
/// tree should be rebuilt.
///
/// A tree can begin without order. A hash table then finds its keys, which is three times as fast,
/// until ``order()`` puts them into the nodes. Only an ordered tree has cursors.
///
/// - Invariant: every node except the root has at least a quarter of `capacity` keys.
///
/// > Source: features.md KI-8; upstream `server/storage/mvcc/index.go`, where google/btree of degree
/// > 32 does this.
struct KeyTree<Value: BitwiseCopyable & Sendable>: Sendable {
  /// Position of a key in a node, or where it would be inserted.
  struct Place: Equatable, Sendable {
    /// Index among the node's keys.
    var index: Int
    /// Whether the node contains the key.
    var isFound: Bool
  }

  /// Maximum number of keys in a node.
  let capacity: Int
  /// Bytes of removed records that may stay, however few records are left.
  let deadByteCountMax: Int

  /// Records with keys and values.
  var records = KeyRecords<Value>()
  /// Nodes.
  var nodes = KeyTreeNodes()
  /// Root node.
  var root: NodeID
  /// Finds the keys in place of the nodes; nil if the tree is ordered.
  var table: NumberTable?

  /// Creates an empty tree.
  init(
    capacity: Int = KeyTreeNodes.capacityMax,
    deadByteCountMax: Int = 4096,
    isOrdered: Bool = true
  ) {
    precondition(
      (3...KeyTreeNodes.capacityMax).contains(capacity),
      "a node cannot hold \(capacity) keys"
    )
    self.capacity = capacity
    self.deadByteCountMax = deadByteCountMax
    root = nodes.allocate(isLeaf: true)
    table = isOrdered ? nil : NumberTable()
  }

  /// Whether the nodes have the keys.
  var isOrdered: Bool { table == nil }

  /// An ordered copy of this tree, with the same keys and record ids.
  ///
  /// - Complexity: O(1) if it is ordered, and otherwise O(*n* log *n*)
  var ordered: KeyTree {
    var tree = self
    tree.order()
    return tree
  }

  /// Number of keys in the tree.
  var count: Int { records.count }

  /// The value of a key.
  subscript(record: RecordID) -> Value {
    @inline(__always) get { records[record] }
    @inline(__always) set { records[record] = newValue }
  }

  /// The bytes of a key.
  func key(of record: RecordID) -> [UInt8] {
    records.bytes.rawSpan.array(records.keyRange(of: record))
  }

  /// Allocated memory in bytes, including unused capacity.
  var byteCount: Int { nodes.byteCount + records.bytes.capacity + (table?.byteCount ?? 0) }
}

// MARK: - Searching

extension KeyTree {
  /// Record of a key; nil if the key is not in the tree.
  ///
  /// - Complexity: O(log *n*)
  func find(_ key: RawSpan) -> RecordID? {
    guard isOrdered else { return find(key, key.tableHash) }
    var id = root
    while true {
      let place = place(of: key, in: id)
      if place.isFound { return nodes.record(place.index, of: id) }
      guard let child = nodes.child(place.index, of: id) else { return nil }
      id = child
    }
  }

  /// Record of a key in the hash table.
  @inline(__always)
  func find(_ key: RawSpan, _ hash: UInt64) -> RecordID? {
    table?.find(hash) { word in
      key.isEqual(to: records.bytes.rawSpan.extracting(records.keyRange(of: RecordID(word: word))))
    }.map(RecordID.init(word:))
  }

  /// Returns the position of a key in a node, or where it would be inserted.
  @inline(__always)
  func place(of key: RawSpan, in id: NodeID) -> Place {
    let candidates = nodes.candidates(for: key, in: id)
    var low = candidates.lowerBound
    var high = candidates.upperBound
    while low < high {
      let middle = (low &+ high) / 2
      let range = records.keyRange(of: nodes.record(middle, of: id))
      let order = key.compare(records.bytes.rawSpan.extracting(range))
      if order == 0 { return Place(index: middle, isFound: true) }
      if order > 0 { low = middle &+ 1 } else { high = middle }
    }
    return Place(index: low, isFound: false)
  }
}

// MARK: - Gaps

extension KeyTree {
  /// Whether removed records take more than half of the space.
  var isSparse: Bool {
    records.deadByteCount > max(records.bytes.count / 2, deadByteCountMax)
  }

  /// Copies all keys into new arrays without gaps; in key order if the tree has one.
  ///
  /// All record ids change.
  ///
  /// - Complexity: O(*n* log *n*)
  mutating func rebuild() {
    var fresh = KeyTree(
      capacity: capacity,
      deadByteCountMax: deadByteCountMax,
      isOrdered: isOrdered
    )
    fresh.records.reserveCapacity(records.bytes.count - records.deadByteCount)
    func copy(_ record: RecordID) {
      let key = records.bytes.rawSpan.extracting(records.keyRange(of: record))
      _ = fresh.insert(key, records[record])
    }
    if isOrdered {
      visit(from: first(), to: KeyTreePath()) { record in
        copy(record)
        return true
      }
    } else {
      records.ids.forEach(copy)
    }
    self = fresh
  }
}
