internal import EtcdMessages
internal import PropertyTesting
internal import ProtoWire

/// Requests of one client, which still make sense if some of them are left out.
///
/// Keys lack the prefix of the trial. A revision counts backwards: 1 is the current one, 2 the one
/// before, and -1 lies in the future. A lease is a number, which means no lease until it is granted.
struct Script: Equatable {
  enum Step: Equatable {
    case keys(RequestOp.Request)
    case compact(Int64)
    case grant(Int64)
    case revoke(Int64)
    case timeToLive(Int64)
    case watch(WatchCreateRequest)
  }

  var steps: [Step]
}

// MARK: - Random scripts

extension Script {
  /// Draws a script, whose kinds of steps vary so that one broken law does not hide the others.
  init(_ dice: Dice, compacts: Bool) {
    let random = RandomOperations(dice: dice)
    var kinds: [() -> Step] = [{ .keys(.put(random.put(random.key()))) }]
    kinds += kinds
    func perhaps(_ group: () -> Step...) { if !dice.oneIn(3) { kinds += group } }
    perhaps({ .keys(.range(random.range())) }, { .keys(.range(random.range())) })
    perhaps({ .keys(.deleteRange(random.delete())) })
    perhaps({ .keys(.txn(random.txn())) }, { .keys(.txn(random.txn())) })
    perhaps({ .watch(random.watch()) })
    perhaps({ dice.element(of: [Step.grant, Step.revoke, Step.timeToLive])(random.number(1...2)) })
    if compacts, dice.oneIn(4) { kinds.append { .compact(random.revision()) } }
    steps = (dice.oneIn(2) ? [.grant(1)] : []) + (0..<30).map { _ in dice.element(of: kinds)() }
  }
}

/// Draws requests about five keys.
private struct RandomOperations {
  let dice: Dice

  private static let keys = ["a", "b", "b/1", "b/2", "c"].map { Array($0.utf8) }
  private static let ranges = [("a", "d"), ("a", "d"), ("a", "c"), ("b", "b/2"), ("b/", "b0")]

  func number(_ range: ClosedRange<Int>) -> Int64 { Int64(dice.int(in: range)) }
  func key() -> [UInt8] { dice.element(of: Self.keys) }
  func revision() -> Int64 { dice.oneIn(12) ? -1 : number(1...6) }
  private func value() -> [UInt8] { Array("v\(dice.int(in: 1...6))".utf8) }
  private func sometimes(_ count: Int, _ number: Int64) -> Int64 { dice.oneIn(count) ? number : 0 }

  private func keys() -> (key: [UInt8], end: [UInt8]) {
    let range = dice.element(of: Self.ranges)
    return dice.oneIn(3) ? (key(), []) : (Array(range.0.utf8), Array(range.1.utf8))
  }

  func put(_ key: [UInt8]) -> PutRequest {
    .with {
      ($0.key, $0.prevKV) = (key, dice.oneIn(3))
      if dice.oneIn(12) { $0.ignoreValue = true } else { $0.value = value() }
      if dice.oneIn(12) { $0.ignoreLease = true } else { $0.lease = sometimes(2, number(1...2)) }
      // With two reasons for a refusal, releases differ in which one they give.
      if $0.ignoreValue { $0.lease = 0 }
    }
  }

  func delete() -> DeleteRangeRequest {
    .with { (($0.key, $0.rangeEnd), $0.prevKV) = (keys(), dice.oneIn(2)) }
  }

  func range() -> RangeRequest {
    var range = plainRange()
    (range.revision, range.countOnly) = (sometimes(3, revision()), dice.oneIn(8))
    range.minModRevision = sometimes(10, revision())
    range.maxModRevision = sometimes(10, revision())
    range.minCreateRevision = sometimes(10, revision())
    range.maxCreateRevision = sometimes(10, revision())
    if range.sortOrder != .none { range.sortTarget = SortTarget(rawValue: Int32(number(0...4))) }
    return range
  }

  private func plainRange() -> RangeRequest {
    .with {
      (($0.key, $0.rangeEnd), $0.keysOnly) = (keys(), dice.oneIn(6))
      $0.limit = sometimes(2, number(1...3))
      $0.sortOrder = SortOrder(rawValue: Int32(number(0...2)))
    }
  }

  func watch() -> WatchCreateRequest {
    .with {
      (($0.key, $0.rangeEnd), $0.prevKV) = (keys(), dice.oneIn(3))
      $0.startRevision = sometimes(2, number(1...8))
      if dice.oneIn(5) { $0.filters = [dice.oneIn(2) ? .noPut : .noDelete] }
    }
  }

  /// Draws a transaction that writes each of some keys at most once.
  func txn(writing keys: [[UInt8]] = Self.keys) -> TxnRequest {
    .with {
      $0.compare = (0..<dice.int(in: 0...2)).map { _ in condition() }
      ($0.success, $0.failure) = (branch(writing: keys), branch(writing: keys))
    }
  }

  private func branch(writing keys: [[UInt8]]) -> [RequestOp] {
    var free = keys
    return (0..<dice.int(in: 1...3)).map { _ in
      guard !free.isEmpty, !dice.oneIn(3) else { return RequestOp(.range(plainRange())) }
      let key = free.remove(at: dice.int(in: 0...free.count - 1))
      if keys.count > 1, dice.oneIn(8) { return RequestOp(.txn(txn(writing: [key]))) }
      guard dice.oneIn(3) else { return RequestOp(.put(put(key))) }
      return RequestOp(.deleteRange(.with { ($0.key, $0.prevKV) = (key, dice.oneIn(2)) }))
    }
  }

  private func condition() -> Compare {
    let targets: [(CompareTarget, Compare.TargetUnion)] = [
      (.version, .version(number(0...3))), (.value, .value(value())),
      (.create, .createRevision(number(0...6))), (.mod, .modRevision(number(0...4))),
      (.lease, .lease(number(0...2))),
    ]
    let (target, given) = dice.element(of: targets)
    return .with {
      ($0.key, $0.rangeEnd) = dice.oneIn(5) ? keys() : (key(), [])
      ($0.target, $0.targetUnion) = (target, given)
      $0.result = CompareResult(rawValue: Int32(number(0...3)))
    }
  }
}

// MARK: - Shrinking

extension Script {
  /// Returns a script that still fails, and from which no single step or option can be removed.
  func shrunk(
    _ fails: (Script) throws(ConformanceError) -> Bool
  ) throws(ConformanceError) -> Script {
    var best = self
    func accept(_ range: Range<Int>, _ replacement: [Step]) throws(ConformanceError) -> Bool {
      var smaller = best
      smaller.steps.replaceSubrange(range.clamped(to: best.steps.indices), with: replacement)
      guard smaller != best, try fails(smaller) else { return false }
      best = smaller
      return true
    }
    var before: Script
    repeat {
      before = best
      for size in [16, 8, 4, 2, 1] {
        for start in stride(from: 0, to: best.steps.count, by: size).reversed() {
          _ = try accept(start..<start + size, [])
        }
      }
      for index in best.steps.indices {
        var choices = best.steps[index].simpler[...]
        while let step = choices.popFirst() {
          if try accept(index..<index + 1, [step]) { choices = step.simpler[...] }
        }
      }
    } while best != before
    return best
  }
}

extension Script.Step {
  fileprivate var simpler: [Self] {
    switch self {
    case .keys(let request): request.simpler.map(Self.keys)
    case .watch(let watch):
      watch.variants([
        { $0.filters = [] }, { $0.prevKV = false }, { $0.rangeEnd = [] }, { $0.startRevision /= 2 },
      ]).map(Self.watch)
    case .compact(let revision): revision > 1 ? [.compact(revision - 1)] : []
    case .grant, .revoke, .timeToLive: []
    }
  }
}

extension RequestOp.Request {
  fileprivate var simpler: [Self] {
    switch self {
    case .range(let range):
      range.variants([
        { $0.rangeEnd = [] }, { $0.limit /= 2 }, { $0.revision /= 2 }, { $0.keysOnly = false },
        { $0.countOnly = false }, { ($0.sortOrder, $0.sortTarget) = (.none, .key) },
        { $0.minModRevision /= 2 }, { $0.maxModRevision /= 2 }, { $0.minCreateRevision /= 2 },
        { $0.maxCreateRevision /= 2 }, { $0.limit = 0 }, { $0.revision = 0 },
      ]).map(Self.range)
    case .put(let put):
      put.variants([
        { $0.prevKV = false }, { ($0.lease, $0.ignoreLease) = (0, false) },
        { ($0.value, $0.ignoreValue) = (Array("v1".utf8), false) },
      ]).map(Self.put)
    case .deleteRange(let delete):
      delete.variants([{ $0.prevKV = false }, { $0.rangeEnd = [] }]).map(Self.deleteRange)
    case .txn(let txn):
      (txn.success + txn.failure).compactMap(\.request) + txn.simpler.map(Self.txn)
    }
  }
}

extension TxnRequest {
  /// Each keeps an operation, because a transaction without any is a serializable read.
  fileprivate var simpler: [Self] {
    var changes: [(inout Self) -> Void] = [
      { ($0.compare, $0.success, $0.failure) = ([], failure, []) }
    ]
    for index in compare.indices {
      changes += [{ $0.compare.remove(at: index) }, { $0.compare[index].rangeEnd = [] }]
    }
    for branch in [\Self.success, \.failure] {
      for (index, operation) in self[keyPath: branch].enumerated() {
        changes.append { $0[keyPath: branch].remove(at: index) }
        for request in operation.request?.simpler ?? [] {
          changes.append { $0[keyPath: branch][index].request = request }
        }
      }
    }
    return variants(changes).filter { !$0.success.isEmpty || !$0.failure.isEmpty }
  }
}

extension ProtoMessage {
  /// Applies each change to its own copy, and returns the copies that differ from the original.
  fileprivate func variants(_ changes: [(inout Self) -> Void]) -> [Self] {
    changes.compactMap { change in
      var copy = self
      change(&copy)
      return copy == self ? nil : copy
    }
  }
}
