internal import ByteCoding
internal import EtcdMessages

/// Makes the changes of a history in the order of their revisions, and compares every answer.
///
/// A revision that no answer accounts for is a gap, which one of the open requests must fill. The
/// search goes back to an earlier gap when an answer is wrong. ``ObservedVersions`` tell in advance
/// which requests cannot fill a gap, so it rarely has to.
///
/// At first the search goes back only to gaps that have to do with the keys of the wrong answer. This
/// finds an order soon if there is one, but may miss it. Only a search that goes back to every gap
/// proves that there is none.
struct KeySpaceSearch {
  /// An open request that may fill a gap.
  private struct Candidate {
    /// Its place in ``Timeline/open``.
    var open: Int
    var fit: ObservedVersions.Fit
    /// The keys that it changes there.
    var keys: Set<Int>
  }

  /// What an open request does to one key, as far as clients can tell.
  private struct Effect: Hashable {
    var key: Int
    var exists: Bool
    /// The value, if a client saw it.
    var value: [UInt8]?
    var lease: Int64
  }

  private struct Gap {
    var place: Int
    var changeCount: Int
    /// The candidates that were not tried, the one that fits best last.
    var candidates: [Candidate]
    /// The request that fills the gap now.
    var chosen: Candidate?
    /// The keys of the wrong answers that led back to this gap.
    var wrongKeys: Set<Int> = []

    /// Whether the gap can change one of some keys, or does.
    func concerns(_ keys: Set<Int>) -> Bool {
      if let chosen, !chosen.keys.isDisjoint(with: keys) { return true }
      return candidates.contains { !$0.keys.isDisjoint(with: keys) }
    }
  }

  private let operations: [KeySpaceCheck.Action]
  private let timeline: Timeline
  private let workMax: Int
  private var work = 0
  private var space: KeySpace
  private var observed: ObservedVersions?
  /// Whether an answer may depend on values that it does not show.
  private let comparesValues: Bool
  private var gaps: [Gap] = []
  private var isUsed: [Bool]
  private var furthest: (place: Int, contradiction: Contradiction)?
  /// Whether the search goes back to every gap.
  private var isComplete = false
  /// The gap to go back to because its request is needed elsewhere, by its place in ``gaps``.
  private var rival: Int?
  /// Whether the search has left out something that it could have tried.
  private var hasSkipped = false
  /// The keys of the last wrong answer; empty if it may have to do with any key.
  private var wrongKeys: Set<Int> = []

  /// Prepares to check a history.
  init(_ operations: [KeySpaceCheck.Action], _ timeline: Timeline, workMax: Int) {
    self.operations = operations
    self.timeline = timeline
    self.workMax = workMax
    isUsed = Array(repeating: false, count: timeline.open.count)
    comparesValues = operations.contains { $0.request.comparesValues }
    var keys: Set<[UInt8]> = []
    for operation in operations { operation.request.visitPuts { keys.insert($0.key) } }
    space = KeySpace(keys: keys, revision: timeline.firstRevision)
  }

  /// Checks all answers.
  mutating func run() -> HistoryVerdict {
    if timeline.writes.contains(nil), let contradiction = unexplainedVersion() {
      return .notLinearizable(contradiction)
    }
    let verdict = search(workMax: workMax / 4)
    if verdict == .linearizable || gaps.isEmpty && !hasSkipped { return verdict }
    space.undo(toChange: 0, revision: timeline.firstRevision)
    isUsed = Array(repeating: false, count: isUsed.count)
    gaps = []
    isComplete = true
    return search(workMax: workMax)
  }

  /// Looks for a value that a client saw, although no request can have put it.
  private mutating func unexplainedVersion() -> Contradiction? {
    let observed = ObservedVersions(operations, space)
    self.observed = observed
    var values: [Int: Set<[UInt8]>] = [:]
    var keepsValue: Set<Int> = []
    for position in timeline.open {
      operations[position].request.visitPuts { put in
        guard let key = space.number(put.key) else { return }
        if put.ignoreValue { keepsValue.insert(key) }
        values[key, default: []].insert(put.value)
      }
    }
    let found = observed.unexplainedVersion { key, value in
      keepsValue.contains(key) || values[key]?.contains(value) == true
    }
    guard let found else { return nil }
    let witness = operations.firstIndex {
      $0.answer?.shows(space.keys[found.key], changedAt: found.revision) == true
    }
    return witness.map {
      Contradiction(
        operation: $0,
        core: [$0],
        reason: "no request put the value that \(printable(space.keys[found.key])) had at "
          + "revision \(found.revision)"
      )
    }
  }

  private mutating func search(workMax: Int) -> HistoryVerdict {
    var place = 0
    var isRight = checkReads(at: place)
    while true {
      if work > workMax { return .undecided }
      if isRight {
        guard place < timeline.writes.count else { return .linearizable }
        isRight = makeRevision(place) && checkReads(at: place + 1)
        place += 1
      } else {
        guard let gap = reopenGap() else { break }
        place = gap + 1
        isRight = checkReads(at: place)
      }
    }
    return furthest.map { .notLinearizable($0.contradiction) } ?? .undecided
  }

  /// Makes the change that leads to the next revision; returns whether its answer is right.
  private mutating func makeRevision(_ place: Int) -> Bool {
    guard let write = timeline.writes[place] else { return openGap(place) }
    let operation = operations[write]
    work += 1
    let changeCount = space.changes.count
    guard space.carryOut(operation.request, answer: operation.answer),
      space.changes.count > changeCount
    else {
      fail(place, write, "it does not follow from the requests before it")
      return false
    }
    space.advance()
    return true
  }

  /// Compares the answers to all reads at the current revision.
  private mutating func checkReads(at place: Int) -> Bool {
    for read in timeline.reads[place] {
      let operation = operations[read]
      work += cost(of: operation.request)
      let changeCount = space.changes.count
      guard space.carryOut(operation.request, answer: operation.answer),
        space.changes.count == changeCount
      else {
        fail(place, read, "the keys were different at revision \(space.revision)")
        return false
      }
    }
    return true
  }

  /// Returns the work of a read, which is more if it looks at a range of keys.
  private func cost(of request: KeySpaceRequest) -> Int {
    if case .range(let range) = request, range.rangeEnd.isEmpty { return 1 }
    return 1 + space.keys.count / 8
  }

  /// Notes a wrong answer if it is the furthest one.
  private mutating func fail(_ place: Int, _ operation: Int, _ reason: String) {
    wrongKeys = space.wrongKeys(operations[operation])
    guard place >= furthest?.place ?? 0 else { return }
    furthest = (
      place,
      Contradiction(
        operation: operation,
        core: writers(of: operations[operation].request) + [operation],
        reason: reason
      )
    )
  }

  /// Returns the operations that last changed the keys of a request, the newest few.
  private func writers(of request: KeySpaceRequest) -> [Int] {
    let countMax = 3
    var revisions: Set<Int64> = []
    request.visitRanges { range in
      for key in space.keys(in: range) {
        if let revision = space.lastChange(of: key) { revisions.insert(revision) }
      }
    }
    return revisions.filter { $0 <= space.revision }.sorted().suffix(countMax).compactMap {
      let place = Int($0 - timeline.firstRevision) - 1
      let filled = gaps.last { $0.place == place }?.chosen.map { timeline.open[$0.open] }
      return timeline.writes[place] ?? filled
    }
  }
}

// MARK: - Gaps

extension KeySpaceSearch {
  /// Fills a gap with the open request that fits best; returns whether there is one.
  private mutating func openGap(_ place: Int) -> Bool {
    let observed = self.observed ?? ObservedVersions(operations, space)
    self.observed = observed
    let proof = timeline.proofs[place]
    let latestStart = proof.flatMap { operations[$0].end } ?? .max
    let changeCount = space.changes.count
    var candidates: [Candidate] = []
    var effects: Set<Effect> = []
    for (open, position) in timeline.open.enumerated() where !isUsed[open] {
      let operation = operations[position]
      guard operation.start <= latestStart else { break }
      // A revocation that was answered came before its answer.
      if let revision = operation.answer?.revision, revision <= space.revision { continue }
      work += 1
      if space.carryOut(operation.request, answer: nil), space.changes.count > changeCount {
        let fit = observed.fit(of: space.changes[changeCount...], in: space)
        let effect = effect(of: operation.request, space.changes[changeCount...], observed)
        // Of requests with equal effects, one is enough.
        if let fit, effect.map({ effects.insert($0).inserted }) ?? true {
          let keys = Set(space.changes[changeCount...])
          candidates.append(Candidate(open: open, fit: fit, keys: keys))
        }
      }
      space.undo(toChange: changeCount, revision: space.revision)
    }
    if !isComplete, candidates.allSatisfy({ $0.fit.rank < 0 }) {
      rival = lastRival(latestStart, observed)
      if rival != nil {
        hasSkipped = true
        return false
      }
    }
    guard !candidates.isEmpty else {
      if let proof {
        fail(place, proof, "no request explains revision \(space.revision + 1)")
      }
      wrongKeys = Set(observed.keys(changedAt: space.revision + 1))
      return false
    }
    // The last one is tried first: the one that fits best, and of these the oldest.
    candidates.sort { ($0.fit, $1.open) < ($1.fit, $0.open) }
    gaps.append(
      Gap(place: place, changeCount: changeCount, candidates: candidates)
    )
    return fillLastGap() != nil
  }

  /// Returns the effect of a request that has just changed one key; nil if it is not that simple.
  private func effect(
    of request: KeySpaceRequest,
    _ changes: ArraySlice<Int>,
    _ observed: ObservedVersions
  ) -> Effect? {
    guard changes.count == 1, let key = changes.first, !comparesValues else { return nil }
    switch request {
    case .put(let put) where !put.ignoreValue && !put.ignoreLease:
      let value = observed.isSeen(put.value, key) ? put.value : nil
      return Effect(key: key, exists: true, value: value, lease: put.lease)
    case .deleteRange(let delete) where delete.rangeEnd.isEmpty:
      return Effect(key: key, exists: false, lease: 0)
    case .put, .deleteRange, .range, .txn, .revoke: return nil
    }
  }

  /// Returns the last gap whose request fits the next revision too, if another request fits the gap
  /// as well.
  private mutating func lastRival(_ latestStart: Int, _ observed: ObservedVersions) -> Int? {
    let changeCount = space.changes.count
    for place in gaps.indices.reversed() {
      guard let chosen = gaps[place].chosen, let other = gaps[place].candidates.last,
        other.fit.rank >= min(chosen.fit.rank, 1)
      else { continue }
      let operation = operations[timeline.open[chosen.open]]
      guard operation.start <= latestStart else { continue }
      work += 1
      let isChange =
        space.carryOut(operation.request, answer: nil) && space.changes.count > changeCount
      let fit = isChange ? observed.fit(of: space.changes[changeCount...], in: space) : nil
      space.undo(toChange: changeCount, revision: space.revision)
      if let fit, fit.rank >= 0 { return place }
    }
    return nil
  }

  /// Goes back to the last gap that can be filled otherwise, fills it, and returns its place.
  private mutating func reopenGap() -> Int? {
    while let gap = gaps.last {
      if let chosen = gap.chosen { isUsed[chosen.open] = false }
      if let rival, gaps.count - 1 > rival {
        gaps.removeLast()
        continue
      }
      space.undo(
        toChange: gap.changeCount,
        revision: timeline.firstRevision + Int64(gap.place)
      )
      if isComplete || wrongKeys.isEmpty || rival != nil || gap.concerns(wrongKeys) {
        if rival == nil { gaps[gaps.count - 1].wrongKeys.formUnion(wrongKeys) }
        rival = nil
        if let place = fillLastGap() { return place }
        wrongKeys = gaps[gaps.count - 1].wrongKeys
      } else {
        hasSkipped = true
      }
      gaps.removeLast()
    }
    return nil
  }

  /// Fills the last gap with its next candidate; returns nil if there is none.
  private mutating func fillLastGap() -> Int? {
    let last = gaps.count - 1
    guard let next = gaps[last].candidates.popLast() else {
      gaps[last].chosen = nil
      return nil
    }
    work += 1
    gaps[last].chosen = next
    isUsed[next.open] = true
    _ = space.carryOut(operations[timeline.open[next.open]].request, answer: nil)
    space.advance()
    return gaps[last].place
  }
}

extension KeySpace {
  /// Returns the keys because of which an answer may be wrong.
  fileprivate func wrongKeys(_ operation: KeySpaceCheck.Action) -> Set<Int> {
    var keys: Set<Int> = []
    operation.request.visitRanges { keys.formUnion(self.keys(in: $0)) }
    guard case .range(let request) = operation.request, request.isPlain,
      case .range(let response) = operation.answer
    else { return keys }
    var pairs: [Int: KeyValue] = [:]
    for pair in response.kvs {
      if let key = number(pair.key) { pairs[key] = pair }
    }
    let wrong = keys.filter {
      guard let pair = pairs[$0], let version = current($0) else {
        return pairs[$0] != nil || current($0) != nil
      }
      return !matches(version, $0, pair, keysOnly: request.keysOnly)
    }
    return wrong.isEmpty ? keys : wrong
  }
}
