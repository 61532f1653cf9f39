/// Decides whether a history of one object is linearizable.
///
///     let verdict = HistoryCheck<Register>().verdict(on: operations)
///
/// Objects that share nothing, such as the keys of a map, are checked one by one: a history is
/// linearizable if that of each object is.
///
/// > Source: Herlihy & Wing, "Linearizability: A Correctness Condition for Concurrent Objects"
/// > (1990), theorem 1, for the check by object.
package struct HistoryCheck<Model: SequentialModel>: Sendable {
  /// An operation on the object.
  package typealias Action = Operation<Model.Request, Model.Answer>

  /// Steps of the search after which the verdict is ``HistoryVerdict/undecided``; a second or a few.
  package static var defaultWorkMax: Int { 50_000_000 }

  private let workMax: Int

  /// Creates a check that gives up after a number of steps.
  package init(workMax: Int = Self.defaultWorkMax) { self.workMax = workMax }

  /// Returns the verdict on a history.
  ///
  /// - Parameter operations: The history, in any order.
  /// - Returns: The verdict, with an explanation if the history is not linearizable.
  /// - Complexity: O(answers × configurations of the operations that are pending at a time)
  package func verdict(on operations: [Action]) -> HistoryVerdict {
    let search = search(operations, workMax: workMax)
    switch search.outcome {
    case .found: return .linearizable
    case .limitReached: return .undecided
    case .none(let blocked):
      return .notLinearizable(contradiction(in: operations, after: blocked))
    }
  }

  /// Explains a history that is not linearizable.
  ///
  /// The search ends at an answer that no order explains. Other requests were pending then, and
  /// their answers were already taken into account. So the first answer that completes the
  /// contradiction may be one of these.
  private func contradiction(in operations: [Action], after blocked: Int) -> Contradiction {
    let earliest = operations[blocked].end ?? 0
    let ends = operations.indices.filter { operations[$0].end ?? 0 >= earliest }
      .sorted { (operations[$0].end ?? 0, $0) < (operations[$1].end ?? 0, $1) }
    var (low, high) = (0, ends.count - 1)
    while low < high {
      // Most often it is the first one.
      let middle = low == 0 ? 0 : (low + high) / 2
      let known = known(operations, through: operations[ends[middle]].end ?? 0)
      if case .none = search(known, workMax: workMax / 10).outcome {
        high = middle
      } else {
        low = middle + 1
      }
    }
    let failed = ends[low]
    let known = known(operations, through: operations[failed].end ?? 0)
    return Contradiction(
      operation: failed,
      core: core(of: operations, failed: failed),
      reason: reason(known, failed: failed)
    )
  }

  /// Tells what was possible instead of an answer.
  private func reason(_ operations: [Action], failed: Int) -> String {
    for keepsAllWrites in [true, false] {
      let result = search(operations, workMax: workMax / 10, keepsAllWrites: keepsAllWrites)
      guard result.outcome == .none(operation: failed) else { continue }
      let states = result.search.describedStates()
      let shown = states.prefix(4).joined(separator: " or ")
      let more = states.count > 4 ? " or one of \(states.count - 4) others" : ""
      return "only \(shown)\(more) was possible"
    }
    return "no order explains it together with earlier answers"
  }

  /// Returns a history as it was known at a time: later answers are left out.
  private func known(_ operations: [Action], through time: Int) -> [Action] {
    operations.map { $0.end ?? 0 <= time ? $0 : $0.withoutAnswer }
  }

  private func search(
    _ operations: [Action],
    workMax: Int,
    keepsAllWrites: Bool = false
  ) -> (outcome: OrderSearch<Model>.Outcome, search: OrderSearch<Model>) {
    let model = Model(for: operations, keepsAllWrites: keepsAllWrites)
    var search = OrderSearch(model, operations, workMax: workMax)
    return (search.run(), search)
  }

  /// Returns few operations whose answers contradict each other.
  ///
  /// Answers are left out as long as the rest contradicts itself: many at a time at first, then one
  /// by one. An operation without an answer may have taken effect or not, so leaving out an answer
  /// never makes a contradiction.
  private func core(of operations: [Action], failed: Int) -> [Int] {
    let time = operations[failed].end ?? 0
    let begun = operations.indices.filter { operations[$0].start <= time }
      .sorted { operations[$0].start < operations[$1].start }
    var core = begun.filter { $0 != failed && operations[$0].end.map { $0 <= time } ?? false }
    var workLeft = workMax / 4
    var count = (core.count + 1) / 2
    while count > 0 {
      var position = 0
      while position < core.count, workLeft > 0 {
        var rest = core
        rest.removeSubrange(position..<min(position + count, core.count))
        var answered = Array(repeating: false, count: operations.count)
        for kept in rest + [failed] { answered[kept] = true }
        let weaker = begun.map { answered[$0] ? operations[$0] : operations[$0].withoutAnswer }
        let result = search(weaker, workMax: workLeft)
        if case .none = result.outcome { core = rest } else { position += count }
        workLeft -= result.search.work + weaker.count
      }
      count = count == 1 ? 0 : (count + 1) / 2
    }
    return (core + [failed]).sorted { operations[$0].start < operations[$1].start }
  }
}
