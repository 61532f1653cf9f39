internal import ByteCoding
internal import DataDirCheck
internal import Findings
internal import SchemaFormat

/// The first state is one that the cluster had.
///
/// It is the empty state of a log that shows a bootstrap, or a database whose every reachable page
/// and row passes. In a damaged database each revision needs a proof of its own: a page that shows
/// all its rows, or entries that account for it.
struct BaseClause {
  /// A database, and the last revision up to which it is of this history.
  private typealias Copy = (database: DatabaseFacts, shared: Int64)

  private let pool: Pool
  private var start: Claim.Start { pool.claim.start }

  init(_ pool: Pool) { self.pool = pool }

  func objections() -> [Objection] {
    if case .empty = pool.claim.base, pool.run.isFounding, isEmpty, reachesCompactions { return [] }
    guard let source = pool.claim.base.source, let database = source.database else {
      return [
        Objection(.mayBeLost, .unreadableRows([2 ... .max]), keys: unkeptKeys),
        Objection(.doubtful, .mixedTimes, keys: guessedKeys),
      ]
        + (Settings.buckets + [.members]).map {
          Objection(.mayBeLost, $0, names: unkeptNames(in: $0))
        } + unlinkedSources()
    }
    let copies = [(database, Int64.max)] + pool.sources.compactMap { copy($0, beside: source) }
    let isUnchanged = pool.isBaseUnchanged
    var found = isUnchanged ? [] : compactedRows(copies)
    if !isUnchanged { found += laterRows(copies, afterProvenRows: found.isEmpty) }
    if !isUnchanged, found.isEmpty { found = brokenChains() }
    found += contradictions(of: database)
    // In a tree with pages of different commits, only the rows show that the root is the right one.
    let hasLastRow = start.rows.last.map(database.hasIntact) ?? true
    found += buckets(
      of: database,
      found.isEmpty && hasLastRow || !database.spans.isEmpty ? copies : Array(copies.dropFirst())
    )
    found += overflowingRows(of: database, copies)
    return found.isEmpty ? [] : found + appliedWrites(after: found) + pendingWrites(after: found)
  }

  /// Whether the first state has applied no entry, and has no key, lease, user, role or alarm.
  private var isEmpty: Bool {
    let settings = Settings(start.buckets)
    return start.index == 0 && start.revision <= 1 && start.rows.isEmpty
      && Settings.buckets.allSatisfy { settings.differences(from: Settings([:]), in: $0).isEmpty }
  }

  /// Whether the entries reach each revision that they compact at.
  ///
  /// A client compacts at a revision that it has seen. If the entries never reach that, etcd has
  /// applied them to a database that had rows before, as after a restore that lost its WAL.
  private var reachesCompactions: Bool {
    pool.run.pieces.flatMap(\.log.compactions).allSatisfy {
      $0.index > pool.history.lastIndex || $0.revision <= pool.history.revision
    }
  }

  /// A source is of this history as far as it has a row of the base, or all along with an entry.
  private func copy(_ source: SourceFacts, beside base: SourceFacts) -> Copy? {
    guard source.path != base.path, let database = source.database, database.contradiction == nil
    else { return nil }
    if pool.sharesEntry(source.log), pool.conflict(of: source) == nil { return (database, .max) }
    guard source.commit > pool.repairedIndex else { return nil }
    let shared = database.rows.last { row in
      row.isPut && row.isIntact && row.isReached && start.rows.has(row)
        && (base.database?.rows.has(row) == true || pool.overlap.maker(of: row.sum.main) != nil)
    }
    return shared.map { (database, $0.sum.main) }
  }

  /// The keys of the member's writes that the result does not show.
  private var unkeptKeys: Set<UInt64> {
    let last = pool.claim.result.state == .latest ? pool.claim.lastIndex : .max
    return pool.served.lacking(pool.own.log?.writes[0...last] ?? [])
      .union(pool.served.lacking(pool.run.writes))
  }

  /// Returns those of them that no row before or after some revisions accounts for.
  private func unkeptKeys(in gaps: [ClosedRange<Int64>]) -> Set<UInt64> {
    guard let first = gaps.first?.lowerBound, let last = gaps.last?.upperBound else { return [] }
    let keys = unkeptKeys.filter { pool.served[$0]?.sum.main ?? 0 <= last }
    guard let log = pool.own.log, log.isFounding, log.runs.count == 1 else { return keys }
    let indexes = Dictionary(log.writes.map { ($0.content, $0.index) }, uniquingKeysWith: min)
    let before = start.rows.last { $0.sum.main < first && $0.isPut && indexes[$0.content] != nil }
    let later = log.writes.after(before.flatMap { indexes[$0.content] } ?? 0)
    return keys.intersection((later + pool.run.writes.after(log.lastIndex)).map(\.content.key))
  }

  /// Returns the keys that a result without a base has only from sources that share no entry.
  private func unlinkedSources() -> [Objection] {
    pool.sources.filter { !$0.isOwn && !pool.sharesEntry($0.log) }.compactMap { source in
      let rows = pool.served.all.filter { row in
        source.database?.hasIntact(row) == true && pool.own.database?.hasIntact(row) != true
      }
      let keys = Set(rows.map(\.content.key))
      return keys.isEmpty ? nil : Objection(.doubtful, .unprovenSource(source.path), keys: keys)
    }
  }

  /// The keys of a salvage whose row no tree has, no entry has written, or the member has otherwise.
  private var guessedKeys: Set<UInt64> {
    let trees = pool.sources.compactMap(\.database)
    let loose = pool.served.all.filter { row in !trees.contains { $0.hasIntact(row) } }
    let stored = pool.own.database.flatMap { $0.isReadable ? $0.rows : nil } ?? []
    return unwrittenKeys.union(loose.map(\.content.key))
      .union(pool.served.changed(from: LiveKeys(stored, where: \.isReached)))
  }

  /// Returns the users or roles that an entry names, and the base has not.
  private func unkeptNames(in bucket: EtcdBucket) -> [[UInt8]] {
    guard bucket == .authUsers || bucket == .authRoles else { return [] }
    let logged = (pool.own.log?.changes ?? []).filter { $0.bucket == bucket }.compactMap(\.name)
    return Array(Set(logged).subtracting(Settings(start.buckets).names(in: bucket)))
  }

  /// If the member's WAL goes back to the first entry or to a restore, the keys that it has not put.
  private var unwrittenKeys: Set<UInt64> {
    guard let log = pool.own.log, log.runs.holds((log.restoreIndex ?? 0) + 1) else { return [] }
    let written = ContentTable(log.writes[...])
    let contents = pool.served.all.lazy.map(\.content)
    return Set(contents.filter { !pool.puts.contains($0) && !written.contains($0) }.map(\.key))
  }

  /// If `verify` has shown that a database is not what its WAL makes, any row may be foreign that no
  /// entry since the first, or since the restore, has written.
  private func contradictions(of database: DatabaseFacts) -> [Objection] {
    guard let problem = database.contradiction else { return [] }
    let keys = unkeptKeys.union(unwrittenKeys)
    return problem == .writeLost
      ? [Objection(.mayBeLost, .unreadableRows([2 ... .max]), keys: keys)]
      : [Objection(.doubtful, .database(problem), keys: keys)]
  }

  // MARK: Up to the compaction

  /// A compaction leaves gaps, so only an unbroken tree shows that no row is missing there.
  private func compactedRows(_ copies: [Copy]) -> [Objection] {
    let (last, base) = (start.compaction, copies[0].database)
    guard last > 1 else { return [] }
    let claimed = LiveKeys(start.rows, at: last)
    let isInSoundCopy = copies.contains { copy, shared in
      copy.isWhole && copy.index != nil && copy.compaction.scheduled <= last
        && last <= min(copy.revision, shared)
        && LiveKeys(copy.rows, at: last).differences(from: claimed).isEmpty
    }
    guard !isInSoundCopy else { return [] }
    // Of two trees in the middle of a compaction, one may have a put and the other no tombstone.
    let trees = copies.filter { copy, shared in
      copy.compaction.scheduled == last && shared >= last
        && (copy.path == base.path
          || min(copy.compaction.finished, base.compaction.finished) == last)
    }.map(\.database).filter { !$0.spans.isEmpty }
    let rows = RowList(
      joining: trees.map { $0.rows.keeping { $0.sum.main <= last && $0.isReached } }
    )
    .inOrder { ($0.revision, $0.isIntact ? 1 : 0) < ($1.revision, $1.isIntact ? 1 : 0) }
    let known = LiveKeys(rows)
    let doubtful = known.differences(from: claimed).filter { key in
      guard let old = known[key], let new = claimed[key], !old.isIntact else {
        // A broken tree has it, and the gaps are objected to anyway.
        return known[key] != nil || claimed[key].map { $0.isReached && base.hasIntact($0) } != true
      }
      // Only the value of a row is damaged, and an entry has the right one.
      return old.revision != new.revision || old.numbers != new.numbers
        || !pool.puts.contains(new.content)
    }.union(
      known.all.filter { !$0.isIntact && $0.isSame(as: claimed[$0.content.key]) }.map(\.content.key)
    )
    let gaps = Self.gaps(between: trees.flatMap(\.spans), upTo: last)
    let hidden = base.rows.filter { row in
      row.isPut && gaps.holds(row.sum.main)
        && pool.served[row.content.key]?.sum.main ?? 0 < row.sum.main
    }
    let keys = unkeptKeys(in: gaps).union(hidden.map(\.content.key))
    return (gaps.isEmpty ? [] : [Objection(.mayBeLost, .unreadableRows(gaps), keys: keys)])
      + (doubtful.isEmpty ? [] : [doubt(about: doubtful, in: copies)])
  }

  /// Returns the revisions up to `last` that may have rows outside of some spans.
  ///
  /// The revision at which a span ends is among them: a transaction may go on in the next leaf.
  private static func gaps(between spans: [ClosedRange<Revision>], upTo last: Int64)
    -> [ClosedRange<Int64>]
  {
    var (gaps, end) = ([ClosedRange<Int64>](), Revision(main: 0))
    let after = Revision(main: .max, sub: .max)
    for span in spans.sorted(by: { $0.lowerBound < $1.lowerBound }) + [after...after]
    where end.main <= last {
      if span.lowerBound > end {
        let high = max(min(span.lowerBound.main - (span.lowerBound.sub > 0 ? 0 : 1), last), 2)
        gaps.append(min(max(end.main, 2), high)...high)
      }
      end = max(end, span.upperBound)
    }
    return gaps.merged()
  }

  // MARK: After the compaction

  /// Every later revision has rows, which never change.
  ///
  /// So any page that has them proves them.
  private func laterRows(_ copies: [Copy], afterProvenRows: Bool) -> [Objection] {
    let first = max(start.compaction, 1)
    var (missing, open, last) = ([ClosedRange<Int64>](), [ClosedRange<Int64>](), first)
    for main in start.rows.after(first).lazy.map(\.sum.main) where main > last {
      if main - last > 1 { missing.append(last + 1...main - 1) }
      if start.rows.at(main).enumerated().contains(where: { $1.revision.sub != $0 }) {
        missing.append(main...main)
      } else if !copies.contains(where: { isShown(main, by: $0) }) {
        open.append(main...main)
      }
      last = main
    }
    if last < start.revision { missing.append(last + 1...start.revision) }
    let showsEnd =
      pool.claim.result.state != .latest && last == start.revision
      || copies.contains { copy, shared in
        copy.showsEnd && copy.index == start.index && copy.revision == last && shared >= last
      }
    if !showsEnd { open.append(min(last, .max - 1) + 1 ... .max) }
    // What an entry makes depends on all rows before it.
    let bound = afterProvenRows ? missing.first?.lowerBound ?? .max : 0
    open = Array(open.merged().drop { $0.lowerBound < bound && isAccountedFor($0) })
    guard !missing.isEmpty || !open.isEmpty else { return [] }
    missing = missing.merged()
    let keys = unkeptKeys(in: (missing + open).merged())
    let olderCount = pool.served.all.count { $0.sum.main <= missing.last?.upperBound ?? 0 }
    let guessed = start.rows.after(first).filter { row in
      let served = pool.served[row.content.key]
      return open.holds(row.sum.main) && (row.isTombstone ? served == nil : row.isSame(as: served))
        && !copies.contains { $0.database.hasIntact(row) }
    }
    return [
      Objection(.lost, .revisions(missing, olderKeyCount: olderCount), keys: keys),
      Objection(.mayBeLost, .unreadableRows(open), keys: missing.isEmpty ? keys : []),
      doubt(about: Set(guessed.map(\.content.key)), in: copies),
    ].enumerated().filter { ![missing.isEmpty, open.isEmpty, guessed.isEmpty][$0.offset] }
      .map(\.element)
  }

  /// Each put counts on from the row of its key before it, unless etcd has run without that row.
  private func brokenChains() -> [Objection] {
    let rows = start.rows
    var newest = ContentTable(for: rows.indices, key: { rows[$0].content.key })
    var keys = Set<UInt64>()
    for (position, row) in rows.enumerated() {
      let last = newest.insert(position).flatMap { rows[$0].isPut ? rows[$0].numbers : nil }
      let next = (last ?? VersionNumbers()).afterPut(at: row.sum.main)
      if row.isPut, row.sum.main > start.compaction, row.numbers != next {
        keys.insert(row.content.key)
      }
    }
    return keys.isEmpty ? [] : [Objection(.doubtful, .keptRows(.contradicted), keys: keys)]
  }

  /// Whether a database has the rows of a revision, and it or the entry shows that these are all.
  private func isShown(_ main: Int64, by copy: Copy) -> Bool {
    let (database, rows) = (copy.database, start.rows.at(main))
    guard main <= copy.shared, rows.allSatisfy(database.hasIntact)
    else { return false }
    let spans = database.neighbors
    let span = spans[spans.partitioningIndex { $0.upperBound.main > main }...].first
    return span.map { $0.lowerBound <= Revision(main: main) } == true
      && database.compaction.scheduled < main || pool.overlap.maker(of: main)?.isExact == true
  }

  /// Whether the entries between two proven revisions can have made only these rows.
  ///
  /// The revisions are as many as the entries that are taken to have made them, and the keys show
  /// that each other entry changed nothing. That could be otherwise only if one of the first was
  /// refused, and one of the others then met another row of its key. After the last proven
  /// revision there is no count, so none may have been refused.
  private func isAccountedFor(_ revisions: ClosedRange<Int64>) -> Bool {
    let (overlap, before) = (pool.overlap, revisions.lowerBound - 1)
    let isFirst = before == 1 && pool.run.isFounding && pool.run.entry(at: start.index) != nil
    guard let low = isFirst ? 0 : overlap.maker(of: before)?.index,
      before > start.compaction || isFirst
    else { return false }
    let last = min(revisions.upperBound, start.revision)
    let makers = stride(from: revisions.lowerBound, through: last, by: 1).map(overlap.maker)
    guard makers.allSatisfy({ $0?.isExact == true }) else { return false }
    let high = overlap.maker(of: last + 1)?.index ?? .max
    let idlers = overlap.idlers.filter { low < $0.index && $0.index < high }
    let writes = makers.flatMap { $0?.writes ?? [] }
    let keys = Set(writes.map(\.content.key))
    // Each put has made a revision, so none is left for another entry.
    if revisions.upperBound < .max,
      writes.allSatisfy({ $0.kind == .put && !overlap.mayBeRefused($0) })
    {
      return true
    }
    guard idlers.allSatisfy({ $0.isExplained == true }) else { return false }
    return !writes.contains(where: overlap.mayBeRefused)
      || revisions.upperBound < .max
        && idlers.flatMap(\.writes).allSatisfy { !$0.isWide && !keys.contains($0.content.key) }
  }

  // MARK: Doubts

  /// Returns the objection to some keys whose rows no sound page proves.
  private func doubt(about keys: Set<UInt64>, in copies: [Copy]) -> Objection {
    let rows = keys.compactMap { pool.served[$0] }
    let stored = rows.flatMap { row in
      copies.flatMap { $0.database.rows.at(row.sum.main).filter { $0.isSame(as: row) } }
    }
    let doubt: DataLoss.Doubt =
      stored.contains { !$0.isIntact }
      ? .damagedPage
      : stored.isEmpty ? .inferred : stored.contains(where: \.isReached) ? .olderSource : .freePage
    return Objection(.doubtful, .keptRows(doubt), keys: keys)
  }

  /// An overflow page has no header, so after lost writes only an entry or a copy proves it.
  private func overflowingRows(of database: DatabaseFacts, _ copies: [Copy]) -> [Objection] {
    guard database.hasLostWrites else { return [] }
    let logged = ContentTable(pool.own.log?.writes[...] ?? [])
    let rows = database.rows.filter { row in
      row.overflows && row.isSame(as: pool.served[row.content.key])
        && !pool.puts.contains(row.content)
        && !logged.contains(row.content)
        && !copies.dropFirst().contains { $0.database.hasIntact(row) }
    }
    return rows.isEmpty
      ? [] : [Objection(.doubtful, .keptRows(.unwritten), keys: Set(rows.map(\.content.key)))]
  }

  /// The other buckets have no history, so each must be whole in a database after the same entry.
  private func buckets(of base: DatabaseFacts, _ copies: [Copy]) -> [Objection] {
    guard start.index > 0 || base.isWhole || pool.claim.result.state == .latest else { return [] }
    let settings = Settings(start.buckets)
    return (Settings.buckets + [.members]).filter { bucket in
      !copies.contains { copy, shared in
        (copy.path == base.path || copy.index == start.index && shared >= start.revision)
          && !copy.damagedBuckets.contains(bucket)
          && (bucket == .members
            || Settings(copy.buckets).differences(from: settings, in: bucket).isEmpty)
      }
    }.map { bucket in
      let names = Settings(base.buckets).names(in: bucket).subtracting(settings.names(in: bucket))
      return Objection(.mayBeLost, bucket, names: bucket == .members ? [] : Array(names))
    }
  }

  /// Rows that are in doubt cannot show that an applied write was refused, or overwritten later.
  private func appliedWrites(after found: [Objection]) -> [Objection] {
    guard found.contains(where: { if case .keptRows = $0.subject { true } else { false } }) else {
      return []
    }
    let keys = unkeptKeys.subtracting(found.flatMap(\.keys))
    let puts = pool.run.writes[0...start.index].filter {
      !$0.isWide && keys.contains($0.content.key)
    }
    guard let first = puts.first, let last = puts.last else { return [] }
    return [
      Objection(.mayBeLost, .entries(first.index...last.index), keys: Set(puts.map(\.content.key)))
    ]
  }

  /// On a base that may be wrong, the entries may come out otherwise than clients were told.
  private func pendingWrites(after found: [Objection]) -> [Objection] {
    let mayRefuse = found.contains {
      if case .bucket(let bucket) = $0.subject { bucket != .members } else { false }
    }
    let open = pool.run.writes.after(start.index).filter { write in
      !write.isWide
        && (mayRefuse || write.condition != .always || pool.history.isWithoutEffect(write.index))
    }
    let keys = Set(open.map(\.content.key))
    let doubtsAuth = found.contains {
      [.bucket(.authUsers), .bucket(.authRoles)].contains($0.subject)
    }
    let changes = pool.run.pieces.flatMap(\.log.changes).filter { $0.index > start.index }
    let buckets = [EtcdBucket.authUsers, .authRoles].filter { bucket in
      doubtsAuth && changes.contains { $0.bucket == bucket }
    }.map { Objection(.mayBeLost, $0) }
    guard let first = open.first, let last = open.last else { return buckets }
    return buckets + [Objection(.mayBeLost, .entries(first.index...last.index), keys: keys)]
  }
}

extension DatabaseFacts {
  /// Whether it has a row, and nothing speaks against the bytes of that copy.
  fileprivate func hasIntact(_ row: HashedRow) -> Bool {
    rows[rows.firstIndex(from: row.revision)...]
      .prefix { $0.revision == row.revision }.contains { $0.isIntact && $0.isSame(as: row) }
  }
}
