internal import ByteCoding
package import DataDirCheck
internal import Findings

/// A value that a key may have had, or its absence.
package struct KeyVersion: Sendable {
  /// What shows it.
  package enum Origin: Equatable, Sendable {
    /// Nothing was ever written.
    case nothing
    /// A row, by its position.
    case row(Int)
    /// A write of the log whose row no page has, by its position.
    case write(Int)
    /// The deletion of a range or of a lease.
    case wideDeletion
    /// A deletion whose tombstone a compaction may have removed.
    case hiddenDeletion
  }

  /// What shows it.
  package var origin: Origin
  /// The revisions at which it may have begun.
  package var revisions: ClosedRange<Int64>
  /// Key and value; nil if the key does not exist.
  package var content: WrittenContent?
  /// The lease of the key; 0 for none, and nil if its entry does not show it.
  package var lease: Int64? = 0
  /// Whether the key had this version at some time up to the moment.
  var isCertain = false

  /// Whether the key exists.
  package var isLive: Bool { content != nil }
}

/// All versions that a key may have had at one moment.
package struct KeyState: Sendable {
  /// The versions, the latest first.
  package var versions: [KeyVersion] = []
  /// Whether it may have had yet another one, which no source shows.
  package var isOpen = false
  /// Whether there are so many versions that the earlier ones are left out.
  package var isCutShort = false

  /// The latest version that the key has surely had.
  package var lastCertain: KeyVersion? { versions.first(where: \.isCertain) }

  /// Whether the key may have been deleted after one of its versions.
  package func mayBeDeleted(after version: KeyVersion) -> Bool {
    versions.prefix { $0.origin != version.origin }.contains { !$0.isLive }
  }
}

/// The versions of a key.
extension KnownHistory {
  /// Returns the versions that a key may have had at a moment.
  ///
  /// - Complexity: O(log *n*) in the changes of the key
  package func state(of hash: UInt64, at moment: Moment) -> KeyState {
    let key = changes[hash]
    var (state, base) = (KeyState(), Int?.none)
    let end = key.rows.partitioningIndex { rows[$0].sum.main > moment.revisions.upperBound }
    for (count, position) in key.rows[..<end].reversed().enumerated() {
      state.isCutShort = count == Self.searchCountMax
      if state.isCutShort { break }
      if isReplaced(position) { continue }
      if rows[position].sum.main <= moment.revisions.lowerBound {
        base = position
        break
      }
      state.versions.append(version(ofRow: position))
    }
    let sureStep = appendWrites(of: key, after: base, at: moment, to: &state)
    let floor = base.map { rows[$0].sum.main } ?? 0
    let isReplaced = sureStep.map { match.lower[$0] >= floor } ?? false
    if !isReplaced {
      // A method as an argument of `map` would copy the whole history.
      var version = KeyVersion(origin: .nothing, revisions: 1...1)
      if let base { version = self.version(ofRow: base) }
      version.isCertain = true
      state.versions.append(version)
    }
    let hasOthers = state.versions.count > 1
    state.versions =
      state.versions.count == 1
      ? outcomes(of: state.versions[0], key, at: moment, hasOthers)
      : state.versions.flatMap { outcomes(of: $0, key, at: moment, hasOthers) }
    if let part = unknown.lastOpenPart(before: moment), part.step > sureStep ?? -1 {
      let alive = base.map { rows.copies[$0].lastAlive } ?? 0
      state.isOpen = part.revisions.upperBound > max(floor, alive)
    }
    state.isOpen = state.isOpen || state.isCutShort
    return state
  }

  /// Appends the writes that may be later than a row, and returns the step of the last sure one.
  private func appendWrites(
    of key: KeyChanges.Key,
    after base: Int?,
    at moment: Moment,
    to state: inout KeyState
  ) -> Int? {
    let (floor, alive) = base.map { (rows[$0].sum.main, rows.copies[$0].lastAlive) } ?? (0, 0)
    let end = key.writes.partitioningIndex { $0.step >= moment.possibleStepCount }
    for (count, (position, step)) in key.writes[..<end].reversed().enumerated() {
      guard match.upper[step] >= floor else { break }
      guard count < 4 * Self.searchCountMax, state.versions.count < Self.searchCountMax else {
        state.isCutShort = true
        break
      }
      let write = log.writes[position]
      let isDeletion = write.kind == .deletion
      let (isSure, lease) = (isMade(write, by: step), write.kind == .update ? nil : write.lease)
      if !isSure {
        // A put that is replaced by now still matters if it has let a lease delete the key.
        let mayBeRevoked = lease != 0 && changes.revocations(of: lease).last ?? 0 > step
        guard match.steps[step].hasEffect != false, match.upper[step + 1] > alive,
          isDeletion || mayBeRevoked
            || replacedBy(write.content.key, of: step) > moment.revisions.lowerBound
        else { continue }
      }
      let version = KeyVersion(
        origin: .write(position),
        revisions: isDeletion ? match.window(before: step + 1) : match.revisions(of: step),
        content: isDeletion ? nil : write.content,
        lease: lease,
        isCertain: isSure && step < moment.sureStepCount
      )
      state.versions.append(version)
      if version.isCertain { return step }
    }
    return nil
  }

  /// Whether a write was surely carried out; a deletion then may have found nothing to delete.
  private func isMade(_ write: HashedWrite, by step: Int) -> Bool {
    if match.steps[step].hasEffect == true { return write.condition != .branching }
    // A put that fails takes the deletions of its transaction with it.
    return write.kind != .put && write.condition == .always && log.unrefused.holds(write.index)
      && !log.writes[match.steps[step].writes].contains {
        $0.kind == .update || $0.kind == .put && $0.lease != 0
      }
  }

  private func version(ofRow position: Int) -> KeyVersion {
    let row = rows[position]
    return KeyVersion(
      origin: .row(position),
      revisions: row.sum.main...row.sum.main,
      content: row.isTombstone ? nil : row.content,
      lease: row.lease
    )
  }

  /// Returns what may have become of a version by the deletions that do not name its key.
  private func outcomes(
    of version: KeyVersion,
    _ key: KeyChanges.Key,
    at moment: Moment,
    _ hasOthers: Bool
  ) -> [KeyVersion] {
    guard version.isLive else { return [version] }
    let first = version.revisions.lowerBound
    var (alive, removedBy, own) = (first, Int64.max, Int?.none)
    if case .row(let position) = version.origin {
      (alive, removedBy) = (
        max(first, rows.copies[position].lastAlive), rows.copies[position].removedBy
      )
    } else if case .write(let position) = version.origin {
      own = match.stepCount(through: log.writes[position].index) - 1

    }
    var deletion: KeyVersion?
    for steps in [changes.rangeSteps(of: key), changes.revocations(of: version.lease)] {
      let start = steps.partitioningIndex { step in
        own.map { step > $0 } ?? (match.upper[step] >= first)
      }
      for step in steps[start...].prefix(Self.searchCountMax) where step < moment.possibleStepCount
      {
        let write = log.writes[match.steps[step].writes.upperBound - 1]
        let isSure = isMade(write, by: step) && isDeleted(version, by: write)
        guard isSure || match.steps[step].hasEffect != false && match.upper[step + 1] > alive else {
          continue
        }
        var found = KeyVersion(origin: .wideDeletion, revisions: match.window(before: step + 1))
        deletion = deletion ?? found
        guard isSure, step < moment.sureStepCount, own != nil || match.lower[step] >= first else {
          continue
        }
        found.isCertain = version.isCertain
        return [found]
      }
    }
    let hidden = unknown.lastHiddenDeletion(before: moment)
    if hidden > alive {
      deletion = deletion ?? KeyVersion(origin: .hiddenDeletion, revisions: hidden...hidden)
    }
    guard removedBy <= moment.revisions.lowerBound else {
      return deletion.map { [$0, version] } ?? [version]
    }
    // A compaction has removed the row, so another version has followed it.
    var gone =
      deletion ?? KeyVersion(origin: .hiddenDeletion, revisions: first...max(first, removedBy))
    if deletion == nil, hasOthers, !unknown.overlaps(gone.revisions) { return [] }
    guard gone.origin != .hiddenDeletion || rows.mayHideDeletion(after: alive, upTo: removedBy)
    else { return [gone, version] }
    gone.isCertain = version.isCertain
    return [gone]
  }

  /// Whether a row is damaged, and the log has the entry that made its revision.
  package func isReplaced(_ position: Int) -> Bool {
    let (row, copy) = (rows[position], rows.copies[position])
    guard !row.isTombstone, !copy.isLogged || !copy.isSound,
      let step = match.step(making: row.sum.main)
    else { return false }
    return !log.writes[match.steps[step].writes].contains {
      $0.condition == .branching || $0.kind == .update && $0.content.key == row.content.key
    }
  }

  /// Whether an entry writes a row, or may do so without showing it.
  package func isWritten(_ row: HashedRow) -> Bool {
    row.isTombstone || log.hasPut(of: row.content) || log.updatedKeys.contains(row.content.key)
  }

  /// Whether the logs have the entry that must have written a row, and none does.
  package func isUnlogged(_ row: HashedRow) -> Bool {
    guard !isWritten(row) else { return false }
    let steps = match.steps(around: row.sum.main)
    return steps.count <= Self.searchCountMax && !steps.contains { match.steps[$0].isGap }
  }

  /// Whether a key is known not to exist, or has one version whose value and revision are known.
  func isProven(_ state: KeyState) -> Bool {
    guard !state.isOpen else { return false }
    guard let version = state.versions.first(where: \.isLive) else { return true }
    guard state.versions.count == 1, version.revisions.count == 1 else { return false }
    return switch version.origin {
    case .row(let position): rows.copies[position].isSound && !isUnlogged(rows[position])
    case .write(let position): log.writes[position].kind == .put
    case .nothing, .wideDeletion, .hiddenDeletion: true
    }
  }

  /// Returns the `create_revision` and `version` of a put; nil if no source proves them.
  package func numbers(ofWrite position: Int) -> VersionNumbers? { numbers[position] }
}

/// What the entries of a history have changed, if each has one revision.
extension KnownHistory {
  /// Returns a write by its position.
  package func write(at position: Int) -> HashedWrite { log.writes[position] }

  /// Calls a body with each change in some revisions that an entry has made and no page has.
  ///
  /// - Parameters:
  ///   - revisions: The revisions.
  ///   - body: Receives the revision, the position of the write, and the keys that it has changed.
  package func forEachLostChange(
    in revisions: ClosedRange<Int64>,
    _ body: (_ revision: Int64, _ write: Int, _ keys: [UInt64]) -> Void
  ) {
    var budget = keyBudget
    for (number, step) in match.steps.enumerated() where step.hasEffect == true {
      guard case let revision = match.lower[number + 1], revisions.contains(revision) else {
        continue
      }
      let found = rows.positions(in: revision...revision)
      let kept = found.filter { !isReplaced($0) }
      let isShown = rows.compactions(in: revision...revision).allSatisfy { $1 < revision }
      if isShown, kept.count == found.count, !rows.missing.holds(revision) { continue }
      var known = Set(kept.map { rows[$0].content.key })
      for position in step.writes where log.writes[position].condition != .branching {
        let write = log.writes[position]
        guard budget > 0 || write.kind == .put || write.kind == .deletion else { continue }
        let concerned = changes.keys(deletedBy: write, of: number)
        budget -= concerned.count
        let deleted = concerned.filter { key in
          state(of: key, at: moment(before: number)).lastCertain.map { isDeleted($0, by: write) }
            == true
        }
        let keys = write.kind == .put ? [write.content.key] : deleted
        body(revision, position, keys.filter { known.insert($0).inserted })
      }
    }
  }
}
