internal import ByteCoding
internal import DataDirCheck

/// Which revision each entry of a log has made, as far as that is known.
///
/// The history is a chain of steps. A step is an entry that asks for a write, or a gap: entries
/// that no log has. An entry makes one revision or none. The revision between two steps lies in a
/// window, which each new fact makes narrower:
///
///     step             gap       put A     txn B     put C     gap
///     revision    1        290       291     291…292     292       292…
///                                     │                   │
///     rows                           A at 291            C at 292     so B has failed
struct EntryMatch: Sendable {
  /// An entry with writes, or a gap.
  struct Step: Sendable {
    /// Index of the entry, or of the last entry in the gap.
    var lastIndex: UInt64
    /// Positions of its writes in the log; empty for a gap.
    var writes = 0..<0
    /// The greatest number of revisions that it can make.
    var capacity: Int64 = 1
    /// Whether it has made a revision; nil if that is not known, and for a gap.
    var hasEffect: Bool?

    var isGap: Bool { writes.isEmpty }
  }

  /// The revisions before and after an entry; lists of them are ascending.
  typealias Move = (before: Int64, after: Int64)

  /// The steps; the first and the last one are gaps of any length.
  private(set) var steps: [Step] = []
  /// The lowest possible revision before each step, and after the last one.
  private(set) var lower: [Int64]
  /// The highest possible revision at the same places.
  private(set) var upper: [Int64]
  /// Whether some facts exclude each other, so that the windows mean nothing.
  private(set) var isContradictory = false
  /// Number of times that a fact was new.
  private(set) var changeCount = 0

  /// The upper bound of a window that has none.
  static let unbounded = Int64.max / 2

  /// Makes the steps; a gap also ends at each of some indexes.
  init(_ log: KnownLog, marks: [UInt64]) {
    var all = [Step(lastIndex: 0, capacity: Self.unbounded)]
    for gap in (1...UInt64.max).subtracting(log.runs) {
      let ends = Set(marks.filter(gap.contains) + [gap.upperBound]).sorted()
      for (previous, end) in zip([gap.lowerBound - 1] + ends, ends) {
        all.append(
          Step(lastIndex: end, capacity: Int64(min(end - previous, UInt64(Self.unbounded))))
        )
      }
    }
    for (position, write) in log.writes.enumerated() where write.index > 0 {
      if let last = all.last, !last.isGap, last.lastIndex == write.index {
        all[all.count - 1].writes = last.writes.lowerBound..<position + 1
      } else {
        all.append(Step(lastIndex: write.index, writes: position..<position + 1))
      }
    }
    steps = all.ordered { $0.lastIndex < $1.lastIndex }
    lower = Array(repeating: 1, count: steps.count + 1)
    upper = [1] + Array(repeating: Self.unbounded, count: steps.count)
  }

  /// Returns the number of steps that end at an entry or before it.
  func stepCount(through index: UInt64) -> Int { steps.partitioningIndex { $0.lastIndex > index } }

  /// Returns the revisions that the store may have had before a step.
  func window(before step: Int) -> ClosedRange<Int64> { lower[step]...upper[step] }

  /// Returns the revisions that an entry can have made if it has made one.
  func revisions(of step: Int) -> ClosedRange<Int64> {
    let first = max(lower[step] + 1, lower[step + 1])
    return first...max(first, min(upper[step] + 1, upper[step + 1]))
  }

  /// Returns the steps that can have made a revision.
  func steps(around revision: Int64) -> Range<Int> {
    let first = max(upper.partitioningIndex { $0 >= revision } - 1, 0)
    return first..<max(first, min(lower.partitioningIndex { $0 >= revision }, steps.count))
  }

  /// Returns the entry that is known to have made a revision; nil if there is none.
  func step(making revision: Int64) -> Int? {
    let step = upper.partitioningIndex { $0 >= revision } - 1
    guard steps.indices.contains(step), steps[step].hasEffect == true else { return nil }
    return revisions(of: step) == revision...revision ? step : nil
  }

  /// Notes bounds of the revision before a step.
  mutating func narrow(before step: Int, from first: Int64 = 1, to last: Int64 = unbounded) {
    let (low, high) = (max(lower[step], first), min(upper[step], last))
    guard low <= high else { return isContradictory = true }
    if (low, high) != (lower[step], upper[step]) { changeCount += 1 }
    (lower[step], upper[step]) = (low, high)
  }

  /// Notes whether an entry has made a revision.
  mutating func decide(_ step: Int, hasEffect: Bool) {
    guard steps[step].hasEffect != !hasEffect else { return isContradictory = true }
    if steps[step].hasEffect == nil { changeCount += 1 }
    steps[step].hasEffect = hasEffect
  }

  /// Notes that an entry has made a revision.
  mutating func tie(_ step: Int, to revision: Int64) {
    decide(step, hasEffect: true)
    narrow(before: step, from: revision - 1, to: revision - 1)
    narrow(before: step + 1, from: revision, to: revision)
  }

  /// Ties each row whose content only one entry writes, and no other row has.
  mutating func tie(_ rows: some Sequence<HashedRow>, to log: KnownLog) {
    // A gap counts as many entries as it can make revisions.
    let numbers = steps.reduce(into: [0 as Int64]) {
      $0.append($0[$0.count - 1] + min($1.capacity, 1 << 32))
    }
    let ties = Ties(rows, log.writes) { numbers[stepCount(through: $0)] }
    for (revision, entry) in ties.all.reversed() {
      tie(numbers.partitioningIndex { $0 >= entry } - 1, to: revision)
    }
    propagate()
  }

  /// Notes that an entry has done one of some things.
  mutating func allow(_ moves: [Move], at step: Int) {
    let left = moves.filter { move in
      steps[step].hasEffect != (move.before == move.after)
        && window(before: step).contains(move.before)
        && window(before: step + 1).contains(move.after)
    }
    guard let first = left.first, let last = left.last else { return isContradictory = true }
    narrow(before: step, from: first.before, to: last.before)
    narrow(before: step + 1, from: first.after, to: last.after)
    let madeCount = left.count { $0.before < $0.after }
    if madeCount == 0 || madeCount == left.count { decide(step, hasEffect: madeCount > 0) }
  }

  /// Narrows each window by its neighbors, and decides the entries that have no choice left.
  ///
  /// - Complexity: O(*n*) in the steps
  mutating func propagate() {
    func growth(_ step: Step) -> (least: Int64, most: Int64) {
      (step.hasEffect == true ? 1 : 0, step.hasEffect == false ? 0 : step.capacity)
    }
    for step in steps.indices {
      let (least, most) = growth(steps[step])
      narrow(before: step + 1, from: lower[step] + least, to: upper[step] + most)
    }
    for step in steps.indices.reversed() {
      let (least, most) = growth(steps[step])
      let last = upper[step + 1] == Self.unbounded ? Self.unbounded : upper[step + 1] - least
      narrow(before: step, from: lower[step + 1] - most, to: last)
    }
    for step in steps.indices where !steps[step].isGap {
      if lower[step + 1] > upper[step] { decide(step, hasEffect: true) }
      if upper[step + 1] <= lower[step] { decide(step, hasEffect: false) }
    }
  }

  /// Returns the lowest revision before each step that lets later entries have their likely outcome.
  ///
  /// - Parameter likelyEffects: For each step, whether it has probably made a revision.
  /// - Returns: One revision for each window.
  func revisionsNeeded(for likelyEffects: [Bool]) -> [Int64] {
    var needed = lower
    for step in steps.indices.reversed() where !steps[step].isGap {
      let made: Int64 = steps[step].hasEffect ?? likelyEffects[step] ? 1 : 0
      needed[step] = min(max(lower[step], needed[step + 1] - made), upper[step])
    }
    return needed
  }

  /// Chooses one revision in each window, from the first step on.
  ///
  /// - Parameter wanted: Returns the revision after a step that is most likely, given the one before.
  mutating func settle(_ wanted: (_ step: Int, _ before: Int64) -> Int64) {
    for step in steps.indices {
      let before = lower[step]
      let least = max(lower[step + 1], before + (steps[step].hasEffect == true ? 1 : 0))
      let most = before + (steps[step].hasEffect == false ? 0 : steps[step].capacity)
      let after = max(least, min(wanted(step, before), upper[step + 1], most))
      (lower[step + 1], upper[step + 1]) = (after, after)
      if !steps[step].isGap { steps[step].hasEffect = after > before }
    }
  }
}
