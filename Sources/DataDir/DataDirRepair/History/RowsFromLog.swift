internal import ByteCoding
internal import DataDirReading
internal import Environment
internal import EtcdMessages
internal import ProtoWire
internal import Replay
internal import SchemaFormat

/// Makes the rows that a history lacks or has wrong from a log that need not begin with entry 1.
struct RowsFromLog {
  /// The history, with the rows so far.
  private(set) var history: RowHistory
  /// Main revisions of which the log has shown every change; `.max` for all after the last row.
  private var logged: [ClosedRange<Int64>] = []
  /// Main revisions whose rows are known to be wrong.
  private var refuted: Set<Int64>
  /// Rows of the keys that the windows touch, in revision order.
  private var versions: [[UInt8]: [(revision: Revision, change: KeyStates.Change)]] = [:]
  /// The rows that the history has inside of the windows.
  private var known: [Revision: (change: KeyStates.Change, isTrusted: Bool)] = [:]

  /// Begins with a history, and the revisions in it that `verify` has refuted.
  init(_ history: RowHistory, refuted: Set<Int64>) {
    self.history = history
    self.refuted = refuted
  }

  /// Takes the rows that entries without a gap have made.
  ///
  /// - Parameters:
  ///   - run: The log, and the entries.
  ///   - last: Index of the last entry that the history includes.
  /// - Throws: `FileError` if a file cannot be read.
  /// - Complexity: O(*n*) in the bytes of the rows and of the log
  mutating func take(_ run: (log: EntryLog, survey: LogSurvey), through last: UInt64) throws {
    guard run.survey.baseIndex < last else { return }
    var (rows, revision) = (LogTies.Rows(), max(history.compactRevision, 1))
    try history.forEachRow { at, view, value, _ in
      rows.append(at, view, in: value)
      revision = max(revision, at.revision.main)
    }
    let gaps = history.tree.gaps.map { $0.lower.main...$0.upper.main }
    let lacksEnd = gaps.last?.upperBound == .max
    let ties = try LogTies(
      rows,
      run.log,
      run.survey,
      through: last,
      revision: lacksEnd ? nil : revision
    )
    refuted.formUnion(ties.contradicted)
    let wanted = (gaps + refuted.map { $0...$0 }).filter { !isLogged($0) }
    let windows = try LogWindow.all(around: wanted, ties, in: run)
    guard !windows.isEmpty else { return }
    try readRows(for: windows)
    for window in windows { apply(window, reachesEnd: run.survey.lastIndex >= last) }
    (versions, known) = ([:], [:])
  }

  private func isLogged(_ range: ClosedRange<Int64>) -> Bool {
    logged.contains {
      $0.lowerBound <= max(range.lowerBound, 2) && range.upperBound <= $0.upperBound
    }
  }

  private mutating func readRows(for windows: [LogWindow]) throws {
    var touched = TouchedKeys()
    for request in windows.lazy.flatMap(\.requests) { touched.add(request) }
    var windows = windows[...]
    let history = history
    try history.forEachRow { at, view, value, origin in
      let main = at.revision.main
      while let end = windows.first?.last, end < main { windows.removeFirst() }
      let (key, isInside) = (value.array(view.key), windows.first.map { main > $0.base } ?? false)
      let isTouched = touched.takes(key, lease: view.lease)
      guard isInside || isTouched else { return }
      var pair = KeyValue()
      (pair.key, pair.lease, pair.version) = (key, view.lease, view.version)
      (pair.createRevision, pair.modRevision) = (view.createRevision, view.modRevision)
      if isInside || touched.needsValues { pair.value = value.array(view.value) }
      let isTrusted = origin >= .olderSource && !refuted.contains(main)
      if isInside { known[at.revision] = ((pair, at.isTombstone), isTrusted) }
      if isTouched, !refuted.contains(main) {
        versions[key, default: []].append((at.revision, (pair, at.isTombstone)))
      }
    }
  }

  // MARK: - Applying a window

  private mutating func apply(_ window: LogWindow, reachesEnd: Bool) {
    guard let made = rows(of: window, guesses: false) ?? rows(of: window, guesses: true) else {
      return
    }
    let isCounted = window.isTiedBelow && window.last != nil
    let isKnown = knowsKeys(at: window.base)
    let isProven = isCounted || !window.isRefusable && isKnown
    var lives = NumberedLives(isKnown: isKnown)
    let byKey = Dictionary(grouping: made, by: \.change.pair.key)
    for (revision, change) in made {
      var change = change
      let next = versions[change.pair.key]?.first { $0.revision > revision }
      let own = byKey[change.pair.key] ?? []
      let between =
        own.partitioningIndex { $0.revision >= next?.revision ?? revision }
        - own.partitioningIndex { $0.revision > revision }
      // The version that the next row would have if it followed at once.
      var later = next?.change
      later?.pair.version &-= Int64(max(between, 0))
      let existed = versions[change.pair.key]?.contains { $0.revision.main <= window.base } ?? false
      let isNumbered = lives.number(
        &change,
        hint: known[revision]?.change,
        later: later,
        existed: existed
      )
      guard known[revision]?.isTrusted != true else { continue }
      let at = RevisionKey(revision: revision, isTombstone: change.isTombstone)
      history.additions[revision] = RowHistory.Addition(
        place: .made(at, change.pair.encoded(as: .gogo)),
        origin: isProven && isNumbered ? .log : .inferred
      )
      var rows = versions[change.pair.key]?.filter { $0.revision != revision } ?? []
      rows.insert((revision, change), at: rows.partitioningIndex { $0.revision > revision })
      versions[change.pair.key] = rows
    }
    let end = window.last ?? (reachesEnd ? .max : made.last?.revision.main ?? window.base)
    // Pages of later commits have rows that a server writes again when it applies their entries.
    if end == .max, window.isTiedBelow {
      history.lastRevision = made.last?.revision.main ?? window.base
    }
    refuted = refuted.filter { $0 <= window.base || $0 > end }
    guard isProven, end > window.base else { return }
    let first =
      logged.last?.upperBound == window.base ? logged.removeLast().lowerBound : window.base + 1
    logged.append(first...end)
  }

  /// Whether the history has the state of every key at a revision.
  private func knowsKeys(at revision: Int64) -> Bool {
    revision >= history.compactRevision
      && history.tree.gaps.allSatisfy {
        $0.lower.main >= revision || isLogged($0.lower.main...$0.upper.main)
      }
  }

  /// Returns the rows that the requests of a window make; nil if they do not fit what is known.
  ///
  /// With guesses, a transaction succeeds if it expects a revision of its key that no row shows.
  private func rows(of window: LogWindow, guesses: Bool) -> [(
    revision: Revision, change: KeyStates.Change
  )]? {
    var (keys, touched) = (KeyStates(), TouchedKeys())
    for request in window.requests { touched.add(request) }
    for key in touched.onlyKeys.map(Array.init) ?? Array(versions.keys) {
      let rows = versions[key] ?? []
      let change = rows.last { $0.revision.main <= window.base }?.change
      if let change, !change.isTombstone { keys.pairs[key] = change.pair }
    }
    var made: [(revision: Revision, change: KeyStates.Change)] = []
    var main = window.base
    for request in window.requests {
      let isGuessed = guesses && keys.expectsLater(request)
      let changes = keys.apply(request, at: main + 1, isForced: window.isForced || isGuessed)
      if case .leaseGrant = request { continue }
      // A deletion of keys that were compacted leaves nothing to show.
      guard !changes.isEmpty || window.isForced && main < history.compactRevision else { continue }
      main += 1
      made += changes.enumerated().map { (Revision(main: main, sub: Int64($0)), $1) }
    }
    guard main == window.last ?? main else { return nil }
    let fits = made.allSatisfy { revision, change in
      guard let (old, isTrusted) = known[revision], !refuted.contains(revision.main) else {
        return true
      }
      // The value on a free page may go on in a page that was used again.
      return old.isTombstone == change.isTombstone && old.pair.key == change.pair.key
        && (!isTrusted || old.pair.value == change.pair.value)
    }
    return fits ? made : nil
  }
}

/// Gives rows their version and create revision where the state before a window is not known.
private struct NumberedLives {
  /// Whether the state of all keys is known, so that the rows have the right numbers already.
  let isKnown: Bool
  /// The last row of each key so far, and whether its numbers are proven.
  var last: [[UInt8]: (change: KeyStates.Change, isProven: Bool)] = [:]

  /// Corrects the numbers of a row.
  ///
  /// - Parameters:
  ///   - change: The row.
  ///   - hint: What the history has at the same revision, although it may be damaged.
  ///   - later: The next row of the same key that the history has.
  ///   - existed: Whether the history has a row of the key from before the window.
  /// - Returns: Whether the numbers are proven.
  mutating func number(
    _ change: inout KeyStates.Change,
    hint: KeyStates.Change?,
    later: KeyStates.Change?,
    existed: Bool
  ) -> Bool {
    guard !isKnown else { return true }
    let (key, main) = (change.pair.key, change.pair.modRevision)
    var isProven = true
    if change.isTombstone {
      last[key] = (change, true)
      return true
    } else if let hint, !hint.isTombstone,
      hint.pair.key == key || hint.pair.value == change.pair.value
    {
      (change.pair.createRevision, change.pair.version) = (
        hint.pair.createRevision, hint.pair.version
      )
    } else if let (previous, wasProven) = last[key] {
      change.pair.createRevision = previous.isTombstone ? main : previous.pair.createRevision
      change.pair.version = previous.isTombstone ? 1 : previous.pair.version &+ 1
      isProven = wasProven
    } else if let later, !later.isTombstone, later.pair.createRevision <= main,
      later.pair.version > 1
    {
      change.pair.createRevision = later.pair.createRevision
      isProven = later.pair.createRevision == main
      change.pair.version = isProven ? 1 : later.pair.version - 1
    } else {
      isProven = existed
    }
    last[key] = (change, isProven)
    return isProven
  }
}
