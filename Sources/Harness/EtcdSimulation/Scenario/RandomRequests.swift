package import EtcdMessages
package import PropertyTesting
internal import ProtoWire

/// Makes requests about a few keys, with any of their options.
package struct RandomRequests {
  let dice: Dice
  /// The newest revision of the cluster.
  let revision: Int64
  /// The client's lease; 0 for none.
  let lease: Int64
  /// A value that no other request puts.
  let value: [UInt8]
  /// Whether transactions may read at past revisions.
  let hasPastReadsInTxns: Bool

  private static let keys = (0..<5).map { Array("k\($0)".utf8) }

  /// Prepares the requests of one step.
  package init(dice: Dice, revision: Int64, lease: Int64, value: [UInt8], hasPastReadsInTxns: Bool)
  {
    (self.dice, self.revision, self.lease, self.value) = (dice, revision, lease, value)
    self.hasPastReadsInTxns = hasPastReadsInTxns
  }

  /// A revision of the recent past, often the newest one.
  package func recentRevision() -> Int64 {
    dice.oneIn(3) ? revision : max(1, revision - Int64(dice.int(in: 1...20)))
  }

  /// A single key, some keys, or all.
  private func interval() -> (key: [UInt8], end: [UInt8]) {
    if dice.oneIn(3) { return ([0], [0]) }
    return (dice.element(of: Self.keys), dice.oneIn(3) ? Array("l".utf8) : [])
  }

  /// A put of a key, or of any.
  package func put(_ key: [UInt8]? = nil) -> PutRequest {
    var put = PutRequest()
    put.key = key ?? dice.element(of: Self.keys)
    (put.prevKV, put.ignoreValue, put.ignoreLease) = (dice.oneIn(4), dice.oneIn(30), dice.oneIn(30))
    // Large values make writes of several sectors, and trees of several pages.
    let padding = dice.oneIn(12) ? dice.int(in: 200...2_000) : 0
    if !put.ignoreValue { put.value = value + repeatElement(UInt8(ascii: "."), count: padding) }
    if !put.ignoreLease, dice.oneIn(4) { put.lease = lease }
    return put
  }

  /// A deletion of a key, or of any keys.
  package func delete(_ key: [UInt8]? = nil) -> DeleteRangeRequest {
    var delete = DeleteRangeRequest()
    delete.key = key ?? dice.element(of: Self.keys)
    if key == nil, dice.oneIn(2) { delete.rangeEnd = Array("l".utf8) }
    delete.prevKV = dice.oneIn(4)
    return delete
  }

  /// A read, perhaps at an earlier revision.
  package func range(mayBePast: Bool = true) -> RangeRequest {
    var range = RangeRequest()
    (range.key, range.rangeEnd) = interval()
    range.serializable = dice.oneIn(5)
    if mayBePast, dice.oneIn(5) { range.revision = recentRevision() }
    guard dice.oneIn(3) else { return range }
    range.limit = Int64(dice.int(in: 0...3))
    range.sortOrder = SortOrder(rawValue: Int32(dice.int(in: 0...2)))
    range.sortTarget = SortTarget(rawValue: Int32(dice.int(in: 0...4)))
    (range.keysOnly, range.countOnly) = (dice.oneIn(4), dice.oneIn(6))
    if dice.oneIn(5) { range.minModRevision = recentRevision() }
    if dice.oneIn(5) { range.maxModRevision = recentRevision() }
    if dice.oneIn(5) { range.minCreateRevision = recentRevision() }
    if dice.oneIn(5) { range.maxCreateRevision = recentRevision() }
    return range
  }

  /// A transaction, nested to any depth, in which no path changes a key twice.
  package func txn() -> TxnRequest { txn(on: Self.keys[...]) }

  private func txn(on keys: ArraySlice<[UInt8]>) -> TxnRequest {
    var txn = TxnRequest()
    txn.compare = (0..<dice.int(in: 0...2)).map { _ in comparison() }
    (txn.success, txn.failure) = (operations(on: keys), operations(on: keys))
    return txn
  }

  private func operations(on keys: ArraySlice<[UInt8]>) -> [RequestOp] {
    var operations: [RequestOp] = []
    var rest = keys
    while let key = rest.popFirst() {
      switch dice.int(in: 0...11) {
      case 0, 1: operations.append(RequestOp(.put(put(key))))
      case 2, 3: operations.append(RequestOp(.range(range(mayBePast: hasPastReadsInTxns))))
      case 4: operations.append(RequestOp(.deleteRange(delete(key))))
      case 5: return operations + [RequestOp(.txn(txn(on: rest)))]
      default: break
      }
    }
    return operations
  }

  private func comparison() -> Compare {
    var compare = Compare()
    (compare.key, compare.rangeEnd) = interval()
    compare.result = dice.element(of: [.equal, .greater, .less, .notEqual])
    switch dice.int(in: 0...4) {
    case 0: (compare.target, compare.targetUnion) = (.mod, .modRevision(recentRevision()))
    case 1: (compare.target, compare.targetUnion) = (.create, .createRevision(recentRevision()))
    case 2: (compare.target, compare.targetUnion) = (.version, .version(Int64(dice.int(in: 0...3))))
    case 3: (compare.target, compare.targetUnion) = (.lease, .lease(lease))
    default: (compare.target, compare.targetUnion) = (.value, .value(value))
    }
    return compare
  }

  /// A watch from now, the past, the future, or exactly from the compact revision.
  func watch(compactRevision: Int64) -> WatchCreateRequest {
    var watch = WatchCreateRequest()
    (watch.key, watch.rangeEnd) = interval()
    let future = revision + Int64(dice.int(in: 1...20))
    watch.startRevision = dice.element(of: [0, recentRevision(), future, compactRevision])
    (watch.prevKV, watch.progressNotify) = (dice.oneIn(3), dice.oneIn(2))
    watch.fragment = dice.oneIn(2)
    if dice.oneIn(6) { watch.filters = [dice.element(of: [.noPut, .noDelete])] }
    return watch
  }
}
