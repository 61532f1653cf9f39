internal import ByteCoding
package import EtcdMessages

extension ReadView {
  /// Reads keys for a client: filters the pairs, sorts them and applies the limit.
  ///
  /// - Throws: The errors of ``range(_:_:)``.
  /// - Complexity: O(log *n* + *m* log *m*) in the keys of the interval
  ///
  /// > Source: wire.md §4.2; `server/etcdserver/txn/range.go`, in etcd.
  package func answer(_ request: RangeRequest) throws(KVError) -> RangeResponse {
    store.counts.ranges += 1
    let interval = KeyInterval(key: request.key, rangeEnd: request.rangeEnd)
    let found = try range(interval, Self.options(for: request))
    store.counts.readCost += found.readCost
    return Self.response(to: request, found)
  }

  /// Returns which pairs must be read for a request.
  static func options(for request: RangeRequest) -> RangeOptions {
    var options = RangeOptions()
    options.revision = request.revision
    options.countOnly = request.countOnly
    // One pair more than the limit shows whether there are more. Filters and a sort order need all
    // pairs.
    options.limit = request.limit > 0 && request.limit < .max ? request.limit + 1 : 0
    let isInKeyOrder = request.sortOrder == .ascend && request.sortTarget == .key
    if request.sortOrder != .none && !isInKeyOrder || request.hasFilter { options.limit = 0 }
    return options
  }

  /// Makes the response from the pairs that were read.
  static func response(to request: RangeRequest, _ found: RangeResult) -> RangeResponse {
    var pairs = found.pairs
    if request.hasFilter { pairs.removeAll { !request.admits($0) } }
    request.sort(&pairs)
    var response = RangeResponse()
    if request.limit > 0, pairs.count > request.limit {
      pairs.removeSubrange(Int(request.limit)...)
      response.more = true
    }
    if request.keysOnly {
      for index in pairs.indices { pairs[index].value = [] }
    }
    response.header = ResponseHeader(revision: found.revision)
    response.kvs = pairs
    response.count = Int64(found.count)
    return response
  }
}

extension RangeRequest {
  /// Whether the request limits the modification or create revision.
  var hasFilter: Bool {
    minModRevision != 0 || maxModRevision != 0 || minCreateRevision != 0 || maxCreateRevision != 0
  }

  /// Whether a pair is within all of these limits.
  func admits(_ pair: KeyValue) -> Bool {
    (maxModRevision == 0 || pair.modRevision <= maxModRevision)
      && (minModRevision == 0 || pair.modRevision >= minModRevision)
      && (maxCreateRevision == 0 || pair.createRevision <= maxCreateRevision)
      && (minCreateRevision == 0 || pair.createRevision >= minCreateRevision)
  }

  /// Sorts pairs that are in key order.
  ///
  /// Without a sort order, pairs stay in key order, or ascend by the sort target if that is not the
  /// key. Equal pairs stay in key order, which upstream does not guarantee. Unknown orders and
  /// targets change nothing.
  ///
  /// > Deviation: Upstream panics at an unknown target, unless the check of 3.6 has rejected the
  /// > request.
  func sort(_ pairs: inout [KeyValue]) {
    let order = sortTarget != .key && sortOrder == .none ? SortOrder.ascend : sortOrder
    switch order {
    case .ascend where sortTarget != .key:
      pairs.sort { left, right in comesBefore(left, right) }
    case .descend where sortTarget == .key: pairs.reverse()
    case .descend: pairs.sort { left, right in comesBefore(right, left) }
    default: break
    }
  }

  private func comesBefore(_ left: KeyValue, _ right: KeyValue) -> Bool {
    switch sortTarget {
    case .version: left.version < right.version
    case .create: left.createRevision < right.createRevision
    case .mod: left.modRevision < right.modRevision
    case .value: left.value.rawSpan.compare(right.value.rawSpan) < 0
    default: false
    }
  }
}
