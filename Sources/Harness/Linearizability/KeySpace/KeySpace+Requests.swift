internal import EtcdMessages

extension KeySpace {
  /// Carries out a request in the next revision, and compares the answer with the one that was
  /// given.
  ///
  /// - Parameters:
  ///   - request: The request.
  ///   - answer: The answer that a client got; nil if it got none, which is never wrong.
  /// - Returns: Whether the answer is right. If it is wrong, some changes may have been made.
  mutating func carryOut(_ request: KeySpaceRequest, answer: KeySpaceAnswer?) -> Bool {
    switch (request, answer) {
    case (.range(let request), .range(let response)): return matches(request, response)
    case (.range, nil): return true
    case (.put(let request), .put(let response)): return put(request, response)
    case (.put(let request), nil): return put(request, nil)
    case (.deleteRange(let request), .deleteRange(let response)): return delete(request, response)
    case (.deleteRange(let request), nil): return delete(request, nil)
    case (.txn(let request), .txn(let response)): return run(request, response)
    case (.txn(let request), nil): return run(request, nil)
    case (.revoke(let lease), nil):
      for key in keys.indices where current(key)?.lease == lease { _ = delete(key) }
      return true
    case (.revoke(let lease), .revoked):
      return keys.indices.allSatisfy { current($0)?.lease != lease }
    case (.range, _), (.put, _), (.deleteRange, _), (.txn, _), (.revoke, _): return false
    }
  }

  /// Puts a key; returns false if the request would have been refused or answered otherwise.
  private mutating func put(_ request: PutRequest, _ response: PutResponse?) -> Bool {
    guard let key = number(request.key) else { return false }
    let previous = current(key)
    if request.ignoreValue || request.ignoreLease,
      previous == nil || version(key, at: revision) == nil
    {
      return false
    }
    if let response, request.prevKV || response.prevKV != nil,
      !matches(request.prevKV ? previous : nil, key, response.prevKV)
    {
      return false
    }
    put(
      key,
      request.ignoreValue ? previous?.value ?? [] : request.value,
      lease: request.ignoreLease ? previous?.lease ?? 0 : request.lease
    )
    return isVisible(response?.header)
  }

  /// Whether a header has the revision that the request sees; the server need not fill it in.
  private func isVisible(_ header: ResponseHeader?) -> Bool {
    header?.revision ?? 0 == 0 || header?.revision == visibleRevision
  }

  private func matches(_ version: Version?, _ key: Int, _ pair: KeyValue?) -> Bool {
    guard let version, let pair else { return version == nil && pair == nil }
    return matches(version, key, pair, keysOnly: false)
  }

  /// Whether a pair shows a version of a key; it has no value if only keys were asked for.
  ///
  /// Since 3.7 etcd answers such a request from its index, which knows no leases.
  func matches(_ version: Version, _ key: Int, _ pair: KeyValue, keysOnly: Bool) -> Bool {
    version.modRevision == pair.modRevision && version.createRevision == pair.createRevision
      && version.version == pair.version && keys[key] == pair.key
      && (version.lease == pair.lease || keysOnly && pair.lease == 0)
      && (keysOnly ? pair.value.isEmpty : version.value == pair.value)
  }

  private mutating func delete(
    _ request: DeleteRangeRequest,
    _ response: DeleteRangeResponse?
  ) -> Bool {
    let range = keys(in: KeyInterval(key: request.key, rangeEnd: request.rangeEnd))
    var deleted = 0
    for key in range {
      guard let previous = current(key) else { continue }
      if let response, request.prevKV {
        guard deleted < response.prevKVs.count,
          matches(previous, key, response.prevKVs[deleted], keysOnly: false)
        else { return false }
      }
      _ = delete(key)
      deleted += 1
    }
    guard let response else { return true }
    return isVisible(response.header) && response.deleted == Int64(deleted)
      && response.prevKVs.count == (request.prevKV ? deleted : 0)
  }
}

// MARK: - Transactions

extension KeySpace {
  private mutating func run(_ request: TxnRequest, _ response: TxnResponse?) -> Bool {
    // All conditions are decided before anything is written.
    var decisions: [Bool] = []
    decide(request, &decisions)
    var next = decisions[...]
    return run(request, response, &next)
  }

  /// Appends whether a transaction succeeds, and then the same for each nested one that runs.
  private func decide(_ request: TxnRequest, _ decisions: inout [Bool]) {
    let succeeds = request.compare.allSatisfy(holds)
    decisions.append(succeeds)
    for operation in succeeds ? request.success : request.failure {
      if case .txn(let nested) = operation.request { decide(nested, &decisions) }
    }
  }

  private mutating func run(
    _ request: TxnRequest,
    _ response: TxnResponse?,
    _ decisions: inout ArraySlice<Bool>
  ) -> Bool {
    let succeeds = decisions.removeFirst()
    let operations = succeeds ? request.success : request.failure
    if let response {
      guard response.succeeded == succeeds, response.responses.count == operations.count else {
        return false
      }
    }
    for (position, operation) in operations.enumerated() {
      let answer = response?.responses[position].response
      let isRight =
        switch (operation.request, answer) {
        case (.range(let request), .range(let response)): matches(request, response)
        case (.put(let request), .put(let response)): put(request, response)
        case (.put(let request), nil): put(request, nil)
        case (.deleteRange(let request), .deleteRange(let response)): delete(request, response)
        case (.deleteRange(let request), nil): delete(request, nil)
        case (.txn(let request), .txn(let response)): run(request, response, &decisions)
        case (.txn(let request), nil): run(request, nil, &decisions)
        case (.range(let request), nil): request.revision <= revision
        case (nil, nil): true
        default: false
        }
      guard isRight, response == nil || answer != nil || operation.request == nil else {
        return false
      }
    }
    return true
  }

  /// Whether a condition holds: for all keys of its range, or for an absent one if there is none.
  private func holds(_ condition: Compare) -> Bool {
    let range = keys(in: KeyInterval(key: condition.key, rangeEnd: condition.rangeEnd))
    var isEmpty = true
    for key in range {
      guard let version = current(key) else { continue }
      isEmpty = false
      if !condition.holds(for: version) { return false }
    }
    guard isEmpty else { return true }
    let absent = Version(modRevision: 0, createRevision: 0, version: 0, value: [], lease: 0)
    return condition.target != .value && condition.holds(for: absent)
  }
}

extension Compare {
  /// Whether the condition holds for a version of a key.
  fileprivate func holds(for found: KeySpace.Version) -> Bool {
    let order: Int
    switch target {
    case .version: order = Self.order(found.version, number)
    case .create: order = Self.order(found.createRevision, number)
    case .mod: order = Self.order(found.modRevision, number)
    case .lease: order = Self.order(found.lease, number)
    case .value:
      var given: [UInt8] = []
      if case .value(let value) = targetUnion { given = value }
      order = found.value == given ? 0 : found.value.lexicographicallyPrecedes(given) ? -1 : 1
    default: order = 0
    }
    return switch result {
    case .equal: order == 0
    case .notEqual: order != 0
    case .greater: order > 0
    case .less: order < 0
    default: true
    }
  }

  private static func order(_ found: Int64, _ given: Int64) -> Int {
    found == given ? 0 : found < given ? -1 : 1
  }

  /// The number of the condition; zero if it belongs to another target.
  private var number: Int64 {
    switch (targetUnion, target) {
    case (.version(let number), .version), (.createRevision(let number), .create),
      (.modRevision(let number), .mod), (.lease(let number), .lease):
      number
    default: 0
    }
  }
}

// MARK: - Reads

extension KeySpace {
  /// Whether a response is right for the current state, or for that of the requested revision.
  ///
  /// Keys that are equal in what they are sorted by may come in any order, as in etcd.
  private func matches(_ request: RangeRequest, _ response: RangeResponse) -> Bool {
    guard request.revision <= revision, isVisible(response.header) else { return false }
    let interval = keys(in: KeyInterval(key: request.key, rangeEnd: request.rangeEnd))
    var count = 0
    var found: [(key: Int, version: Version)] = []
    for key in interval {
      let version = request.revision > 0 ? version(key, at: request.revision) : current(key)
      guard let version else { continue }
      count += 1
      if !request.countOnly, request.admits(version) { found.append((key, version)) }
    }
    guard response.count == Int64(count) else { return false }
    if request.sortTarget != .key, request.sortOrder == .none, !request.hasFilter,
      request.limit > 0, request.limit < found.count
    {
      // Like etcd, which reads one key more than the limit before it sorts.
      found.removeSubrange((Int(request.limit) + 1)...)
    }
    let total = found.count
    let limit = request.limit > 0 ? Int(min(request.limit, Int64(total))) : total
    guard response.kvs.count == limit, response.more == (limit < total) else { return false }
    let isDescending = request.sortOrder == .descend
    guard request.sortTarget != .key else {
      if isDescending { found.reverse() }
      return (0..<limit).allSatisfy {
        matches(found[$0].version, found[$0].key, response.kvs[$0], keysOnly: request.keysOnly)
      }
    }
    found.sort {
      isDescending
        ? request.sorts($1.version, before: $0.version)
        : request.sorts($0.version, before: $1.version)
    }
    var left: [[UInt8]: Version] = [:]
    for (key, version) in found { left[keys[key]] = version }
    return (0..<limit).allSatisfy { place in
      let pair = response.kvs[place]
      guard let version = left.removeValue(forKey: pair.key), let key = number(pair.key) else {
        return false
      }
      let expected = found[place].version
      return matches(version, key, pair, keysOnly: request.keysOnly)
        && !request.sorts(expected, before: version) && !request.sorts(version, before: expected)
    }
  }
}

extension RangeRequest {
  /// Whether the request limits the revisions of the keys.
  fileprivate var hasFilter: Bool {
    minModRevision != 0 || maxModRevision != 0 || minCreateRevision != 0 || maxCreateRevision != 0
  }

  /// Whether a version is within the limits of the request.
  fileprivate func admits(_ version: KeySpace.Version) -> Bool {
    (maxModRevision == 0 || version.modRevision <= maxModRevision)
      && (minModRevision == 0 || version.modRevision >= minModRevision)
      && (maxCreateRevision == 0 || version.createRevision <= maxCreateRevision)
      && (minCreateRevision == 0 || version.createRevision >= minCreateRevision)
  }

  /// Whether a version comes before another in ascending order.
  fileprivate func sorts(_ left: KeySpace.Version, before right: KeySpace.Version) -> Bool {
    switch sortTarget {
    case .version: left.version < right.version
    case .create: left.createRevision < right.createRevision
    case .mod: left.modRevision < right.modRevision
    case .value: left.value.lexicographicallyPrecedes(right.value)
    default: false
    }
  }
}
