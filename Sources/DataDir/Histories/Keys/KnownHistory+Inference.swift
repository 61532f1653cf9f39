internal import ByteCoding
internal import DataDirCheck

/// The rules that decide which entries have made which revisions.
///
/// A step of the ``EntryMatch`` is an entry that asks for a write, or a gap in the WAL. The match has
/// the least and the greatest revision before each step, and these rules narrow them. Step 0 is all
/// that came before the WAL, so `lower[1]` is the least revision with which that begins.
extension KnownHistory {
  /// Greatest number of steps, revisions or versions that one rule looks at.
  static let searchCountMax = 64

  /// Each row was made by a step that can write it, and each entry can make only such rows.
  mutating func placeRows() {
    let known = match
    looseRows.removeAll { [rows] in
      rows[$0].isTouched || rows[$0].sum.main <= known.lower[1]
        || known.step(making: rows[$0].sum.main) != nil
    }
    for position in looseRows {
      let revision = rows[position].sum.main
      let steps = known.steps(around: revision)
      // At the limit of the search, a step counts as one that can have made the row.
      func find(in order: some Collection<Int>) -> Int? {
        order.enumerated().first { $0 == Self.searchCountMax || canMake($1, position) }?.element
      }
      guard let first = find(in: steps), let last = find(in: steps.reversed()), first <= last
      else { continue }
      match.narrow(before: first, to: revision - 1)
      match.narrow(before: last + 1, from: revision)
      if first == last, !known.steps[first].isGap { match.tie(first, to: revision) }
    }
    for (number, step) in known.steps.enumerated() where !step.isGap && step.hasEffect != false {
      let revisions = known.revisions(of: number)
      guard revisions.upperBound - revisions.lowerBound < Self.searchCountMax,
        revisions.count > 1 || step.hasEffect == nil
      else { continue }
      let possible = revisions.filter { revision in
        rows.positions(in: revision...revision).first { !rows[$0].isTouched }
          .map { canMake(number, $0) } ?? true
      }
      if possible.isEmpty { match.decide(number, hasEffect: false) }
      guard step.hasEffect == true, let first = possible.first, let last = possible.last else {
        continue
      }
      match.narrow(before: number + 1, from: first, to: last)
    }
  }

  /// Whether a step can have made a row; damage leaves either the key of a row or its value.
  private func canMake(_ number: Int, _ position: Int) -> Bool {
    let (step, row) = (match.steps[number], rows[position])
    guard !step.isGap, step.hasEffect != false else { return step.isGap }
    return log.writes[step.writes].contains { write in
      let hasKey = write.content.key == row.content.key
      return switch write.kind {
      case .put where rows.copies[position].isLogged: write.content == row.content
      case .put: !row.isTombstone && (hasKey || write.content.value == row.content.value)
      case .update: !row.isTombstone && hasKey
      case .deletion: row.isTombstone && hasKey
      case .range, .revocation: row.isTombstone
      }
    }
  }

  /// Decides each entry by the versions that its keys may have had before it.
  ///
  /// - Parameter all: Whether to check the entries, too, from which nothing new can follow.
  mutating func inferEffects(all: Bool) {
    placeRows()
    match.propagate()
    unknown = UnknownChanges(match, rows)
    for (number, step) in match.steps.enumerated() where !step.isGap && !match.isContradictory {
      let first = log.writes[step.writes.lowerBound]
      guard first.condition != .branching else { continue }
      guard all || step.hasEffect == nil else { continue }
      let holds = conditionHolds(number)
      var mayDelete = false
      let changesKeys = holds == false ? false : changesKeys(number, &mayDelete)
      likelyEffects[number] =
        (holds == true || !deletesRangeOnCondition(step) && !isOvertaken(number))
        && changesKeys ?? (!first.isWide || mayDelete)
      if changesKeys == false {
        match.decide(number, hasEffect: false)
      } else if holds == true, changesKeys == true, log.unrefused.holds(first.index) {
        match.decide(number, hasEffect: true)
      } else if step.hasEffect == nil,
        step.writes.contains(where: {
          isFailedDeletion($0, of: number)
        })
      {
        match.decide(number, hasEffect: false)
      }
    }
  }

  /// Whether an entry has a conditional range delete.
  ///
  /// If its outcome is unknown, assume it failed.
  func deletesRangeOnCondition(_ step: EntryMatch.Step) -> Bool {
    log.writes[step.writes].contains { $0.kind == .range && $0.condition != .always }
  }

  /// Whether the comparison of an entry has probably failed, because of the last put of its key.
  ///
  /// This is a guess from the WAL. A create fails after any put, and an update after another that
  /// expects the same `mod_revision`. Kubernetes answers with AlreadyExists and Conflict.
  private func isOvertaken(_ step: Int) -> Bool {
    let write = log.writes[match.steps[step].writes.lowerBound]
    guard let expected = write.expectedRevision, case let key = changes[write.content.key],
      let last = key.writes[..<key.writes.partitioningIndex { $0.step >= step }]
        .suffix(Self.searchCountMax)
        .last(where: { match.steps[$0.step].hasEffect ?? likelyEffects[$0.step] }),
      case let put = log.writes[last.position], put.kind == .put, put.condition != .branching,
      log.own?.hasAlarm(at: put.index) != true
    else { return false }
    guard expected == 0 else { return put.expectedRevision == expected }
    func between(_ steps: [Int]) -> ArraySlice<Int> {
      steps[steps.partitioningIndex { $0 >= last.step }..<steps.partitioningIndex { $0 >= step }]
    }
    // That put may have failed on an older version of the key, with a lease from before the WAL.
    let mayHaveExpired = between(changes.revocations(of: nil)).enumerated().contains {
      count,
      step in
      let lease = log.writes[match.steps[step].writes.lowerBound].lease
      return lease == put.lease || log.grants[lease] == nil || count == Self.searchCountMax
    }
    return !mayHaveExpired && between(changes.rangeSteps(of: key)).isEmpty
      && log.runs.covers(put.index...write.index)
  }

  /// Whether the comparison of an entry was true; nil if that is not known.
  private func conditionHolds(_ step: Int) -> Bool? {
    let write = log.writes[match.steps[step].writes.lowerBound]
    guard let expected = write.expectedRevision else {
      return write.condition == .always ? true : nil
    }
    let state = state(of: write.content.key, at: moment(before: step))
    let fitting = state.versions.filter {
      expected == 0 ? !$0.isLive : $0.isLive && $0.revisions.contains(expected)
    }
    let mayBeHidden =
      state.isCutShort || state.isOpen && (expected == 0 || unknown.overlaps(expected...expected))
    if fitting.isEmpty { return mayBeHidden ? nil : false }
    let isExact = expected == 0 || fitting.allSatisfy { $0.revisions == expected...expected }
    return fitting.count == state.versions.count && isExact && !state.isOpen ? true : nil
  }

  /// Whether the writes of an entry change some key if they are made; nil if that is not known.
  ///
  /// Sets `mayDelete` if they may delete an existing key.
  private mutating func changesKeys(_ step: Int, _ mayDelete: inout Bool) -> Bool? {
    let writes = log.writes[match.steps[step].writes]
    let leases = writes.filter { $0.kind == .put && $0.lease != 0 }.map { hasLease($0, at: step) }
    if leases.contains(false) { return false }
    if leases.contains(nil) || writes.contains(where: { $0.kind == .update }) { return nil }
    if writes.contains(where: { $0.kind == .put }) { return true }
    if writes.first?.kind == .deletion, writes.count == 1, writes.first?.expectedRevision == 0 {
      return false
    }
    let before = moment(before: step)
    var answer: Bool? = false
    for write in writes {
      if write.kind != .deletion {
        guard match.steps[step].hasEffect == nil, keyBudget > 0 else { return nil }
        if unknown.lastOpenPart(before: before) != nil { answer = nil }
      }
      let keys = changes.keys(deletedBy: write, of: step)
      if write.kind != .deletion { keyBudget -= keys.count }
      for key in keys {
        let state = state(of: key, at: before)
        let count = state.versions.count { isDeleted($0, by: write) }
        if count == state.versions.count, !state.isOpen { return true }
        if count > 0 { mayDelete = true }
        if count > 0 || state.isOpen || state.versions.contains(where: { $0.lease == nil }) {
          answer = nil
        }
      }
    }
    return answer
  }

  /// Whether a deletion that concerns a key removes a version of it.
  func isDeleted(_ version: KeyVersion, by write: HashedWrite) -> Bool {
    version.isLive && (write.kind != .revocation || version.lease == write.lease)
  }

  /// Whether the lease of a put existed; nil if that is not known.
  private func hasLease(_ put: HashedWrite, at step: Int) -> Bool? {
    let grants = log.grants[put.lease] ?? []
    let grant = grants.last { $0 < put.index }
    let revocation = changes.revocations(of: put.lease).last { $0 < step }
    if let index = revocation.map({ match.steps[$0].lastIndex }), index > grant ?? 0 {
      return log.unrefused.holds(index) && log.runs.covers(index...put.index) ? false : nil
    }
    if let grant, log.runs.covers(grant...put.index) { return true }
    return leaseIndexes[put.lease] ?? 0 >= put.index && grants.last == grant ? true : nil
  }

  /// Returns the revision by which a step's write to a key must have been overwritten, if it ran.
  ///
  /// That is so if the pages around its place do not have its row. Otherwise it returns `.max`.
  func replacedBy(_ key: UInt64, of step: Int) -> Int64 {
    let revisions = match.revisions(of: step)
    guard revisions.upperBound - revisions.lowerBound < Self.searchCountMax,
      !rows.positions(in: revisions).contains(where: {
        rows[$0].content.key == key || rows[$0].isTouched
      })
    else { return .max }
    return rows.compactions(in: revisions).map(\.1).max() ?? .max
  }

  /// Whether a delete provably failed: a key that it covers has no tombstone, or still exists.
  private mutating func isFailedDeletion(_ position: Int, of step: Int) -> Bool {
    let write = log.writes[position]
    guard keyBudget > 0 else { return false }
    let keys = changes.keys(deletedBy: write, of: step)
    keyBudget -= keys.count
    func version(of key: UInt64, before step: Int) -> KeyVersion? {
      let state = state(of: key, at: moment(before: step))
      return state.versions.count == 1 && !state.isOpen ? state.versions.first : nil
    }
    return keys.contains { key in
      guard let before = version(of: key, before: step), isDeleted(before, by: write) else {
        return false
      }
      return replacedBy(key, of: step) <= match.lower[step]
        || version(of: key, before: step + 1)?.origin == before.origin
    }
  }

}
