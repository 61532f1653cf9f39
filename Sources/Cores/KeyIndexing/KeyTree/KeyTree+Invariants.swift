internal import ByteCoding

extension KeyTree {
  /// Checks the invariants of the tree.
  ///
  /// - Throws: ``BrokenInvariant`` for the first violated invariant.
  /// - Complexity: O(*n*)
  func checkInvariants() throws(BrokenInvariant) {
    guard isOrdered else {
      for record in records.ids {
        let found = find(records.bytes.rawSpan.extracting(records.keyRange(of: record)))
        try BrokenInvariant.unless(found == record, "the table lacks record \(record.word)")
      }
      return try ordered.checkInvariants()
    }
    var walk = Walk()
    try check(root, depth: 0, &walk)
    try BrokenInvariant.unless(
      walk.keyCount == count,
      "\(walk.keyCount) keys in the nodes, counted \(count)"
    )
    try BrokenInvariant.unless(
      walk.byteCount + records.deadByteCount == records.bytes.count,
      "\(walk.byteCount) bytes and \(records.deadByteCount) dead ones of \(records.bytes.count)"
    )
    let rows = nodes.rowCounts
    try BrokenInvariant.unless(
      walk.nodeCount + rows.freeNodes == rows.nodes,
      "\(walk.nodeCount) nodes and \(rows.freeNodes) free ones of \(rows.nodes)"
    )
    try BrokenInvariant.unless(
      walk.branchCount + rows.freeChildRows == rows.childRows,
      "\(walk.branchCount) branches and \(rows.freeChildRows) free ones of \(rows.childRows)"
    )
  }

  /// Counts collected while visiting the tree.
  private struct Walk {
    var last: RecordID?
    var leafDepth: Int?
    var keyCount = 0
    var byteCount = 0
    var nodeCount = 0
    var branchCount = 0
  }

  /// Checks a subtree in key order; the recursion is as deep as the tree is high.
  private func check(_ id: NodeID, depth: Int, _ walk: inout Walk) throws(BrokenInvariant) {
    let count = nodes.count(of: id)
    walk.nodeCount += 1
    try BrokenInvariant.unless(
      walk.nodeCount <= nodes.rowCounts.nodes,
      "node \(id.index) is reached twice"
    )
    let isFilled = count >= (depth == 0 ? 0 : minimumCount) && count <= capacity
    try BrokenInvariant.unless(isFilled, "node \(id.index) has \(count) keys")
    if !nodes.isLeaf(id) {
      walk.branchCount += 1
      try BrokenInvariant.unless(count > 0, "branch \(id.index) has no key")
    } else {
      try BrokenInvariant.unless(
        walk.leafDepth ?? depth == depth,
        "leaf \(id.index) at depth \(depth), others at \(walk.leafDepth ?? 0)"
      )
      walk.leafDepth = depth
    }
    for index in 0...count {
      if let child = nodes.child(index, of: id) { try check(child, depth: depth + 1, &walk) }
      if index < count { try check(index, of: id, &walk) }
    }
  }

  /// Checks that a key is greater than the previous one, and that its head matches its bytes.
  private func check(
    _ index: Int,
    of node: NodeID,
    _ walk: inout Walk
  ) throws(BrokenInvariant) {
    let id = nodes.record(index, of: node)
    let range = records.keyRange(of: id)
    try BrokenInvariant.unless(
      range.upperBound <= records.bytes.count && !records.isGone(id),
      "removed record \(id.offset) is in a node"
    )
    let key = records.bytes.rawSpan.extracting(range)
    try BrokenInvariant.unless(
      nodes.commonPrefix(of: node, with: key) == nodes.prefixCount(of: node),
      "record \(id.offset) lacks the prefix of its node"
    )
    try BrokenInvariant.unless(
      key.word(at: nodes.prefixCount(of: node)) == nodes.head(index, of: node),
      "record \(id.offset) does not match its head in the node"
    )
    if let last = walk.last {
      let order = records.bytes.rawSpan.extracting(records.keyRange(of: last)).compare(key)
      try BrokenInvariant.unless(
        order < 0,
        "record \(id.offset) is not above record \(last.offset)"
      )
    }
    walk.last = id
    walk.keyCount += 1
    walk.byteCount += records.byteCount(of: id)
  }
}
