internal import ByteCoding
internal import DataDirCheck
internal import SchemaFormat

/// What the rows and entries of all sources prove about each key at each revision.
///
/// The log says what clients asked for, and the rows say what happened; either may have gaps. Each
/// fills those of the other. A row ties an entry to its revision. The number of revisions between
/// two ties shows how many entries have failed, and the state of a key shows which ones. That in
/// turn gives the state of further keys, until nothing new follows.
///
/// For each key the answer is a list of versions that it may have had. One version is a proof.
package struct KnownHistory: Sendable {
  /// A point in the history.
  package struct Moment: Sendable {
    /// Number of steps that were surely taken.
    let sureStepCount: Int
    /// Number of steps that may have been taken.
    let possibleStepCount: Int
    /// The revisions that the store may have had.
    package let revisions: ClosedRange<Int64>
  }

  /// The rows.
  package let rows: KnownRows
  private(set) var log: KnownLog
  let changes: KeyChanges
  var match: EntryMatch
  var unknown = UnknownChanges()
  /// For each lease, the last entry at which it is known to have existed.
  var leaseIndexes: [Int64: UInt64] = [:]
  /// For each step, what is likely if its outcome is not known.
  var likelyEffects: [Bool] = []
  /// Positions of the rows whose entries are not known yet.
  var looseRows: [Int] = []
  /// Number of keys that may still be looked at to decide the deletions of ranges and leases.
  var keyBudget = 1 << 22
  /// The numbers of the puts whose rows are lost, by their positions, as far as they are proven.
  private(set) var numbers: [Int: VersionNumbers] = [:]
  /// Whether the sources contradict each other, so that they prove nothing.
  package private(set) var isContradictory = false

  /// Each round lets facts travel further; real files need three or four.
  private static let roundCountMax = 12

  /// Reads the sources, and draws all conclusions.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  /// - Complexity: O(*n* log *n*) in the rows and writes
  init(_ related: RelatedSources) throws {
    let sources = related.sources()
    let log = try KnownLog(related.logs, sources, overwritten: related.firstOverwrittenIndex())
    (self.log, rows) = (log, try KnownRows(sources, log))
    match = EntryMatch(log, marks: sources.compactMap(\.appliedIndex))
    changes = try KeyChanges(rows, log, match, in: related)
    likelyEffects = match.steps.map { !$0.isGap && !deletesRangeOnCondition($0) }
    match.tie((0..<rows.count).lazy.map { [rows] in rows[$0] }, to: log)
    try takeMarks()
    looseRows = Array(0..<rows.count)
    conclude { $0.placeRows() }
    attempt { history in
      history.repeatUntilStable { $0.inferEffects(all: false) }
      // An entry that has a row and cannot have succeeded shows that a conclusion was wrong.
      history.inferEffects(all: true)
      history.match.propagate()
    }
    isContradictory = isContradictory || changes.lacksRanges
    unknown = UnknownChanges(match, rows)
    if !isContradictory { findNumbers() }
  }

  /// Applies some rules until nothing new follows, unless that ends in a contradiction.
  mutating func conclude(by rules: (inout Self) -> Void) { attempt { $0.repeatUntilStable(rules) } }

  /// Draws some conclusions, and takes them back if they contradict each other.
  private mutating func attempt(_ conclude: (inout Self) -> Void) {
    guard !isContradictory else { return }
    let before = match
    conclude(&self)
    if match.isContradictory { (match, isContradictory) = (before, true) }
  }

  private mutating func repeatUntilStable(_ round: (inout Self) -> Void) {
    for _ in 0..<Self.roundCountMax where !match.isContradictory {
      let count = match.changeCount
      round(&self)
      match.propagate()
      if match.changeCount == count { return }
    }
  }

  /// Takes the revisions that the databases have at their consistent indexes.
  ///
  /// An index that does not fit the rows is stale, or belongs to another log.
  private mutating func takeMarks() throws {
    func narrow(after index: UInt64, from first: Int64, to last: Int64) {
      let step = match.stepCount(through: index)
      guard first <= last, match.window(before: step).overlaps(first...last) else { return }
      match.narrow(before: step, from: first, to: last)
      match.propagate()
    }
    // Nothing was written before a log that no restore has begun.
    if !log.isRestored, log.runs.first?.contains(1...(log.writes.first?.index ?? 1)) == true {
      narrow(after: 0, from: 1, to: 1)
    }
    for source in rows.sources {
      guard let index = source.appliedIndex else { continue }
      let (database, isMixed) = (source.reader, source.reader.damage.isMixed)
      let first = isMixed ? database.compactRevision : try database.revision()
      let showsEnd = try !isMixed && database.rows().shown.last?.upperBound == HashedRows.end
      // An index beyond the log may be damaged, unless a row is from beyond it, too.
      let isCredible =
        try log.runs.last?.upperBound ?? .max >= index
        || database.lastPut().map { log.hasPut(of: $0.content) } != true
      // The revision of the last put counts even if its value is damaged.
      let last = max(first, try database.lastPut()?.sum.main ?? first)
      narrow(after: index, from: first, to: showsEnd && isCredible ? last : EntryMatch.unbounded)
      for lease in try database.pairs(of: .lease).pairs.keys {
        let id = Int64(bitPattern: lease.rawSpan.bigEndian(at: 0))
        leaseIndexes[id] = max(leaseIndexes[id] ?? 0, index)
      }
    }
    for step in match.steps where step.hasEffect == true {
      for write in log.writes[step.writes]
      where write.kind == .put && write.lease != 0 && write.condition != .branching {
        leaseIndexes[write.lease] = max(leaseIndexes[write.lease] ?? 0, write.index)
      }
    }
  }

  /// Counts `version` and `create_revision` on from the row before a put.
  private mutating func findNumbers() {
    func previous(of position: Int, _ step: Int) -> KeyVersion? {
      let state = state(of: log.writes[position].content.key, at: moment(before: step))
      let isKnown = state.versions.count == 1 || !state.versions.contains(where: \.isLive)
      return isKnown && !state.isOpen ? state.versions.first : nil
    }
    func known(_ version: KeyVersion) -> VersionNumbers? {
      switch version.origin {
      case .row(let position) where version.isLive:
        rows[position].isRefuted ? nil : rows[position].numbers
      case .write(let position) where version.isLive: numbers[position]
      // Among the pages of several commits, a leaf can seem to be compacted earlier than it was.
      case .hiddenDeletion where rows.sources.contains(where: \.reader.damage.isMixed): nil
      case _: VersionNumbers()
      }
    }

    for (number, step) in match.steps.enumerated() where step.hasEffect == true {
      let revisions = match.revisions(of: number)
      guard revisions.count == 1 else { continue }
      let made = rows.positions(in: revisions)
      for position in step.writes where log.writes[position].kind == .put {
        let write = log.writes[position]
        let row = made.first { rows[$0].content.key == write.content.key }

        if let row, !isReplaced(row) { continue }
        let isNew = write.expectedRevision == 0
        let before = isNew ? VersionNumbers() : previous(of: position, number).flatMap(known)
        // Damage to a value leaves the numbers of its row as they were.
        let damaged = row.flatMap { rows[$0].content == write.content ? nil : rows[$0].numbers }
        numbers[position] = before?.afterPut(at: revisions.lowerBound) ?? damaged
        // Where only the numbers of two rows disagree, either of them may be the damaged one.
        if let row, damaged == nil, rows[row].numbers != numbers[position], !isNew,
          case .row = previous(of: position, number)?.origin
        {
          numbers[position] = nil
        }
      }
    }
  }
}

extension KnownHistory {
  /// Returns the moment before a step.
  func moment(before step: Int) -> Moment {
    Moment(sureStepCount: step, possibleStepCount: step, revisions: match.window(before: step))
  }

  /// Returns the moment after an entry.
  package func moment(afterEntry index: UInt64) -> Moment {
    let step = min(match.stepCount(through: index), match.steps.count - 1)
    let isInGap = !log.runs.holds(index) && match.steps[step - 1].lastIndex < index
    guard isInGap else { return moment(before: step) }
    let revisions = match.lower[step]...max(match.lower[step], match.upper[step + 1])
    return Moment(sureStepCount: step, possibleStepCount: step + 1, revisions: revisions)
  }

  /// Returns the moment at which the store had a revision.
  package func moment(atRevision revision: Int64) -> Moment {
    let revision = max(revision, 1)
    let sure = match.upper.partitioningIndex { $0 > revision } - 1
    let possible = min(match.lower.partitioningIndex { $0 >= revision }, match.steps.count)
    return Moment(
      sureStepCount: sure,
      possibleStepCount: max(sure, possible),
      revisions: revision...revision
    )
  }

  /// Returns the part of a moment from a revision on.
  package func moment(_ whole: Moment, from revision: Int64) -> Moment {
    guard revision > whole.revisions.lowerBound, whole.revisions.contains(revision) else {
      return whole
    }
    let first = moment(atRevision: revision)
    return Moment(
      sureStepCount: max(whole.sureStepCount, first.sureStepCount),
      possibleStepCount: max(whole.possibleStepCount, first.possibleStepCount),
      revisions: revision...whole.revisions.upperBound
    )
  }

  /// The last revision that is known to have existed.
  package var lastRevision: Int64 {
    max(rows.count > 0 ? rows[rows.count - 1].sum.main : 1, match.lower[match.steps.count])
  }

  /// The hashes of all keys, in the order of their first rows.
  package var keys: [UInt64] { changes.keys }

  /// Returns the positions of the rows of a key, in order.
  package func rowPositions(of key: UInt64) -> ArraySlice<Int> { changes[key].rows }

  /// Returns the newest revision at which the sources prove the state of every key; nil for none.
  ///
  /// - Complexity: O(*n* log *n*) in the keys
  package func lastProvenRevision() -> Int64? {
    var revision = lastRevision
    for _ in 0..<64 where !isContradictory {
      for part in unknown.parts.sorted(by: { $0.revisions.lowerBound > $1.revisions.lowerBound })
      where part.revisions.lowerBound <= revision && revision < part.until {
        revision = part.revisions.lowerBound - 1
      }
      guard revision > 1 else { break }
      let moment = moment(atRevision: revision)
      let doubts = keys.lazy.map { state(of: $0, at: moment) }.filter { !isProven($0) }
      // Before its latest version, a key may be certain.
      guard let first = doubts.map({ $0.versions.map(\.revisions.lowerBound).max() ?? 1 }).min()
      else { return revision }
      revision = min(revision, first) - 1
    }
    return nil
  }

  /// Returns the most likely history that fits all facts, in which each key has one certain version.
  ///
  /// - Parameters:
  ///   - index: The entry after which a database had the rows that it can be read to have.
  ///   - database: That database, if it may be another one than the member's own.
  /// - Returns: The history.
  package func guessed(through index: UInt64?, in database: SourceReader? = nil) -> KnownHistory {
    guard log.unrefused != log.allCommitted, !isContradictory else {
      return settled(through: index, in: database)
    }
    // Assume that no request was refused, unless the rows contradict that. Otherwise no deletion
    // would be certain, and deleted keys would come back.
    var hope = self
    hope.log.unrefused = log.allCommitted
    hope.conclude { $0.inferEffects(all: true) }
    hope.log.unrefused = log.unrefused
    return (hope.isContradictory ? self : hope).settled(through: index, in: database)
  }

  /// Returns the keys whose last put or delete this guess applies, although it may have failed.
  ///
  /// - Parameters:
  ///   - end: A moment of the guess.
  ///   - proven: The history that it is made from.
  /// - Returns: The keys that may have another value in `proven` after the same entries.
  /// - Complexity: O(*n* log *n*) in the keys
  package func keys(guessedAt end: Moment, from proven: KnownHistory) -> Set<UInt64> {
    let (sure, possible) = (end.sureStepCount, end.possibleStepCount)
    // Contradictory sources can give an upper bound below the lower one, which would trap.
    let first = proven.match.lower[sure]
    let revisions = first...max(first, proven.match.upper[possible])
    let moment = Moment(sureStepCount: sure, possibleStepCount: possible, revisions: revisions)
    let guessed = keys.filter { key in
      guard let guess = state(of: key, at: end).lastCertain else { return false }
      return switch guess.origin {
      case .write, .wideDeletion:
        proven.state(of: key, at: moment).versions.contains { $0.content != guess.content }
      case .nothing, .row, .hiddenDeletion: false
      }
    }
    return Set(guessed)
  }

  /// Chooses the likely outcome of each entry that is still open.
  private func settled(through index: UInt64?, in database: SourceReader?) -> KnownHistory {
    var guess = self
    let end = index.map(match.stepCount(through:)) ?? match.steps.count
    let lastGap = match.steps[..<end].lastIndex { $0.isGap && $0.lastIndex < .max } ?? 0
    let own = (0..<rows.count).last {
      index == nil || rows.copies[$0].source == 0 || rows.source(at: $0) === database
        || rows.source(at: $0).consistentIndex ?? .max <= index ?? 0
    }
    let lastRow = own.map { rows[$0].sum.main } ?? 1
    // If a gap gets too few revisions, failed transactions after it would count as successful.
    let needed = match.revisionsNeeded(for: likelyEffects)
    guess.match.settle { step, before in
      guard match.steps[step].isGap else { return before + (likelyEffects[step] ? 1 : 0) }
      // Entries of which no page has a row are later than all rows.
      let isOpen = match.upper[step + 1] == EntryMatch.unbounded || step + 1 == end
      return max(needed[step + 1], step > lastGap || step == lastGap && isOpen ? lastRow : before)
    }
    guess.unknown = UnknownChanges(guess.match, rows)
    return guess
  }
}
