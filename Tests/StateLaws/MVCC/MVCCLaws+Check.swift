import EtcdMessages
import MVCCStore
package import PropertyTesting
import ProtoWire

extension MVCCLaws {
  /// Returns the law that a transaction is accepted exactly if no path changes a key twice (KV-11).
  ///
  /// A path may not put a key twice, nor both put and delete it.
  package static func validation() -> Law {
    Law(
      "a transaction is accepted exactly if no path through it changes a key twice",
      cases: 1_500,
      reaching: ["accepted with a put and a deletion", "refused for what is nested"]
    ) { choices in
      let request = writes(choices, depth: 0)
      choices.note(request.describe())
      let branches = [request.success, request.failure]
      let isDuplicate = branches.contains { branch in
        paths(branch).contains { changesTwice($0) }
      }
      let found: KVRefusal?
      do throws(KVRefusal) {
        try RequestCheck(rules: rules).check(request)
        found = nil
      } catch {
        found = error
      }
      let writes = branches.flatMap(paths)
      choices.sometimes(
        "accepted with a put and a deletion",
        if: found == nil && writes.contains { Set($0.map(\.isPut)).count == 2 }
      )
      choices.sometimes(
        "refused for what is nested",
        if: found != nil && !branches.contains { changesTwice(flat($0)) }
      )
      try choices.equal(found, isDuplicate ? .duplicateKey : nil, "refusal")
    }
  }

  /// Returns the law that nested transactions share one limit on their operations (KV-2).
  package static func limits() -> Law {
    Law(
      "a transaction is accepted exactly if the sizes of its levels fit the limit together",
      cases: 500
    ) { choices in
      let read = RequestOp(.range(.with { $0.key = [1] }))
      var request = TxnRequest()
      var total = 0
      try choices.steps(1...4) { _ in
        let (comparisons, reads, others) = (
          choices.int(in: 0...3), choices.int(in: 0...2), choices.int(in: 0...3)
        )
        let nesting = [RequestOp(.txn(request))] + repeatElement(read, count: reads)
        let other = Array(repeating: read, count: others)
        request.compare = Array(repeating: .with { $0.key = [1] }, count: comparisons)
        (request.success, request.failure) = choices.bool() ? (other, nesting) : (nesting, other)
        total += max(comparisons, 1 + reads, others)
        choices.note(request.describe())
        var check = RequestCheck(rules: rules)
        check.operationCountMax = total
        try check.check(request)
        check.operationCountMax = total - 1
        try choices.hold((try? check.check(request)) == nil, "a limit of \(total - 1) accepts it")
      }
    }
  }

  /// A put of a key, or a deletion of a range.
  private struct Write {
    var key: [UInt8]
    var end: [UInt8]
    var isPut: Bool
  }

  /// Draws a transaction that contains only writes.
  private static func writes(_ choices: Choices, depth: Int) -> TxnRequest {
    var request = TxnRequest()
    request.success = choices.array(count: 0...3) { operation($0, depth) }
    request.failure = choices.array(count: 0...2) { operation($0, depth) }
    return request
  }

  private static func operation(_ choices: Choices, _ depth: Int) -> RequestOp {
    switch choices.int(in: 0...(depth < 2 ? 3 : 2)) {
    case 0, 1: return RequestOp(.put(PutRequest.with { $0.key = choices.key() }))
    case 2:
      var request = DeleteRangeRequest()
      (request.key, request.rangeEnd) = choices.keyRange()
      return RequestOp(.deleteRange(request))
    default: return RequestOp(.txn(writes(choices, depth: depth + 1)))
    }
  }

  /// Returns the writes on each path through some operations.
  private static func paths(_ operations: [RequestOp]) -> [[Write]] {
    operations.reduce([[]]) { paths, operation in
      let more: [[Write]] =
        switch operation.request {
        case .txn(let request): self.paths(request.success) + self.paths(request.failure)
        default: [flat([operation])]
        }
      return paths.flatMap { path in more.map { path + $0 } }
    }
  }

  /// Returns the writes outside nested transactions.
  private static func flat(_ operations: [RequestOp]) -> [Write] {
    operations.compactMap { operation in
      switch operation.request {
      case .put(let request): Write(key: request.key, end: [], isPut: true)
      case .deleteRange(let request):
        Write(key: request.key, end: request.rangeEnd, isPut: false)
      default: nil
      }
    }
  }

  /// Whether a path puts a key twice, or both puts and deletes it.
  private static func changesTwice(_ path: [Write]) -> Bool {
    let keys = path.filter(\.isPut).map(\.key)
    return keys.contains { key in
      let puts = keys.filter { $0 == key }.count
      return puts > 1 || path.contains { !$0.isPut && isIn(key, $0.key, $0.end) }
    }
  }
}
