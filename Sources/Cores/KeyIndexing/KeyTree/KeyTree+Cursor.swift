internal import ByteCoding

/// A path from the root of a tree to a node, with an index in each node on the path.
struct KeyTreePath: Sendable {
  /// A node, and the index of a key or child in it.
  struct Step: Equatable, Sendable {
    /// The node.
    var node: NodeID
    /// Index of a key or child.
    var index: UInt32

    /// Creates a step.
    init(_ node: NodeID, _ index: Int) {
      self.node = node
      self.index = UInt32(index)
    }
  }

  /// No tree that fits into memory has more than 32 levels, even with three keys per node.
  private var steps = InlineArray<32, Step>(repeating: Step(NodeID(0), 0))
  /// Number of steps.
  private(set) var depth = 0

  /// Creates an empty path; as a cursor, it is the end of the tree.
  init() {}

  /// The last step; nil at the end of the tree.
  var last: Step? { depth == 0 ? nil : steps[depth &- 1] }

  /// A step, counted from the root.
  subscript(level: Int) -> Step {
    get { steps[level] }
    set { steps[level] = newValue }
  }

  /// Appends a step to a child.
  mutating func append(_ node: NodeID, _ index: Int) {
    steps[depth] = Step(node, index)
    depth &+= 1
  }

  /// Removes the last step.
  mutating func removeLast() { depth &-= 1 }

  /// Whether two cursors of the same tree are at the same key, or both at the end.
  func isSamePlace(as other: KeyTreePath) -> Bool { last == other.last }
}

// MARK: - Cursors

/// A cursor is a path whose last step is a key. It is valid until the tree changes.
extension KeyTree {
  /// Returns a cursor at the first key.
  ///
  /// - Complexity: O(log *n*)
  func first() -> KeyTreePath {
    precondition(isOrdered, "a cursor needs an ordered tree")
    var cursor = KeyTreePath()
    descend(&cursor, from: root)
    skipEnds(&cursor)
    return cursor
  }

  /// Returns a cursor at the first key that is not less than a given key.
  ///
  /// - Complexity: O(log *n*)
  func seek(_ key: RawSpan) -> KeyTreePath {
    precondition(isOrdered, "a cursor needs an ordered tree")
    var cursor = KeyTreePath()
    var id = root
    while true {
      let place = place(of: key, in: id)
      cursor.append(id, place.index)
      if place.isFound { return cursor }
      guard let child = nodes.child(place.index, of: id) else { break }
      id = child
    }
    skipEnds(&cursor)
    return cursor
  }

  /// The record at a cursor; nil at the end.
  @inline(__always)
  func record(at cursor: KeyTreePath) -> RecordID? {
    guard let step = cursor.last else { return nil }
    return nodes.record(Int(step.index), of: step.node)
  }

  /// Moves a cursor to the next key.
  ///
  /// - Complexity: O(1) amortized
  @inline(__always)
  func advance(_ cursor: inout KeyTreePath) {
    guard let step = cursor.last else { return }
    let level = cursor.depth &- 1
    cursor[level] = KeyTreePath.Step(step.node, Int(step.index) &+ 1)
    if let child = nodes.child(Int(step.index) &+ 1, of: step.node) {
      descend(&cursor, from: child)
    }
    skipEnds(&cursor)
  }

  /// Visits the keys between two cursors in key order, until `body` returns false.
  ///
  /// - Parameters:
  ///   - start: Cursor at the first key to visit.
  ///   - end: Cursor after the last key to visit.
  ///   - body: Receives a record, and returns whether to continue.
  /// - Complexity: O(*n*) in the visited keys
  @inline(__always)
  func visit(from start: KeyTreePath, to end: KeyTreePath, _ body: (RecordID) -> Bool) {
    var cursor = start
    while let step = cursor.last, !cursor.isSamePlace(as: end) {
      guard nodes.isLeaf(step.node) else {
        guard body(nodes.record(Int(step.index), of: step.node)) else { return }
        advance(&cursor)
        continue
      }
      // Visits a whole leaf at once, which is faster than moving the cursor for each key.
      let isLast = end.last?.node == step.node
      let stop = isLast ? Int(end.last?.index ?? 0) : nodes.count(of: step.node)
      for index in Int(step.index)..<stop {
        guard body(nodes.record(index, of: step.node)) else { return }
      }
      if isLast { return }
      cursor[cursor.depth &- 1] = KeyTreePath.Step(step.node, stop &- 1)
      advance(&cursor)
    }
  }

  /// Moves the cursor to the first key in a subtree.
  private func descend(_ cursor: inout KeyTreePath, from node: NodeID) {
    var id = node
    cursor.append(id, 0)
    while let child = nodes.child(0, of: id) {
      id = child
      cursor.append(id, 0)
    }
  }

  /// Moves the cursor up while it is after the last key of its node.
  @inline(__always)
  private func skipEnds(_ cursor: inout KeyTreePath) {
    while let step = cursor.last, Int(step.index) == nodes.count(of: step.node) {
      cursor.removeLast()
    }
  }
}
