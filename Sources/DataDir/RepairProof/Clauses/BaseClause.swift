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

  func objections() -> [Objection] { firstState() + touchedRows() + changedValues() }

  private func firstState() -> [Objection] {
    if case .empty = pool.claim.base, pool.run.isFounding, isEmpty, reachesNamedRevisions {
      return []
    }
    guard let source = pool.claim.base.source, let database = source.database else {
      return [.anything]
    }
    let copies = [(database, Int64.max)] + pool.sources.compactMap { copy($0, beside: source) }
    var found = pool.isBaseUnchanged ? [] : rows(copies)
    found += contradiction(of: database)
    let isRootRight = !database.spans.isEmpty || found.isEmpty && hasLastRoot(database)
    found += buckets(of: database, isRootRight ? copies : Array(copies.dropFirst()))
    return found + overflowingRows(of: database, copies)
      + (found.isEmpty ? oldLeaves(of: database, copies) : [])
  }

  /// Whether the rows show that the root page of a broken tree is the last one that etcd wrote.
  ///
  /// If the disk of a restored member has lost writes, the root page may still be from the backup.
  private func hasLastRoot(_ database: DatabaseFacts) -> Bool {
    start.rows.last.map(database.hasIntact) == true
      && !(database.hasLostWrites && (pool.own.isRestored || database.isAfterRestore))
  }

  /// Returns what is not proven of the rows of a damaged database.
  private func rows(_ copies: [Copy]) -> [Objection] {
    let compacted = compactedRows(copies)
    let found = compacted + laterRows(copies, afterProvenRows: compacted.isEmpty)
    return found.isEmpty ? brokenChains() : found
  }

  /// Whether the first state has applied no entry, and has no key, lease, user, role or alarm.
  private var isEmpty: Bool {
    let settings = Settings(start.buckets)
    return start.index == 0 && start.revision <= 1 && start.rows.isEmpty
      && Settings.buckets.allSatisfy { settings.differences(from: Settings([:]), in: $0).isEmpty }
  }

  /// Whether the entries reach each revision that they compact at or compare with.
  ///
  /// A client names a revision that it has seen. If the entries never reach that, etcd has applied
  /// them to another database, as after a restore that lost its WAL or raised the revision.
  private var reachesNamedRevisions: Bool {
    let (last, revision) = (pool.history.lastIndex, pool.history.revision)
    return pool.run.pieces.flatMap(\.log.compactions).allSatisfy {
      $0.index > last || $0.revision <= revision
    }
      && pool.run.writes[0...last].allSatisfy { $0.expectedRevision ?? 0 <= revision }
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

  /// Returns the objection to a database that is not what its WAL makes.
  private func contradiction(of database: DatabaseFacts) -> [Objection] {
    var problem = database.contradiction
    if case .restored = pool.claim.base {
      guard reachesNamedRevisions else { return [.anything] }
      // That it is from before the restore is what the claim says, too.
      if problem == .databaseUnrestored { problem = nil }
    }
    guard let problem = problem ?? database.warning else { return [] }
    return problem == .writeLost ? [.anything] : [Objection(.doubtful, .database(problem))]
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
    let gaps = Self.gaps(between: trees.flatMap(\.spans), upTo: last)
    guard gaps.isEmpty else { return [Objection(.mayBeLost, .unreadableRows(gaps))] }
    let rows = RowList(
      joining: trees.map { $0.rows.keeping { $0.sum.main <= last && $0.isReached } }
    )
    .inOrder { ($0.revision, $0.isIntact ? 1 : 0) < ($1.revision, $1.isIntact ? 1 : 0) }
    let known = LiveKeys(rows)
    let doubtful = Set([known, claimed].flatMap { $0.all.map(\.content.key) }).filter { key in
      guard let old = known[key], let new = claimed[key] else { return true }
      guard !old.isIntact else { return !old.isSame(as: new) }
      // Only the value of a row is damaged, and an entry has the right one.
      return old.revision != new.revision || old.numbers != new.numbers || old.isSame(as: new)
        || !pool.puts.contains(new.content)
    }
    return doubtful.isEmpty ? [] : [Objection(.contradicted, about: doubtful)]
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
    let showsEnd = copies.contains { copy, shared in
      copy.showsEnd && copy.index == start.index && copy.revision == last && shared >= last
    }
    if !showsEnd { open.append(min(last, .max - 1) + 1 ... .max) }
    // What an entry makes depends on all rows before it.
    let bound = afterProvenRows ? missing.first?.lowerBound ?? .max : 0
    open = Array(open.merged().drop { $0.lowerBound < bound && isAccountedFor($0) })
    return (missing.isEmpty ? [] : [Objection(.lost, .revisions(missing.merged()))])
      + (open.isEmpty ? [] : [Objection(.mayBeLost, .unreadableRows(open))])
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
    return keys.isEmpty ? [] : [Objection(.contradicted, about: keys)]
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
    guard before > start.compaction, let low = overlap.maker(of: before)?.index else {
      return false
    }
    let last = min(revisions.upperBound, start.revision)
    let makers = stride(from: revisions.lowerBound, through: last, by: 1).map(overlap.maker)
    guard makers.allSatisfy({ $0?.isExact == true }) else { return false }
    let high = overlap.maker(of: last + 1)?.index ?? .max
    let noOps = overlap.noOps.filter { low < $0.index && $0.index < high }
    let writes = makers.flatMap { $0?.writes ?? [] }
    let keys = Set(writes.map(\.content.key))
    // Each put has made a revision, so none is left for another entry.
    if revisions.upperBound < .max,
      writes.allSatisfy({ $0.kind == .put && !overlap.mayBeRefused($0) })
    {
      return true
    }
    guard noOps.allSatisfy({ $0.isExplained == true }) else { return false }
    return !writes.contains(where: overlap.mayBeRefused)
      || revisions.upperBound < .max
        && noOps.flatMap(\.writes).allSatisfy { !$0.isWide && !keys.contains($0.content.key) }
  }

  // MARK: Doubts

  /// A row that any source shows as damaged needs a second copy, also if the base passes its check.
  private func touchedRows() -> [Objection] {
    let databases = pool.sources.compactMap(\.database)
    let rows = databases.flatMap { $0.rows.filter { !$0.isIntact } + $0.zeroedRows }
    return doubt(.damagedPage, about: rows, unlessIn: databases)
  }

  /// `verify` has compared the member's rows with its WAL only if that leads to them without a hole.
  private func changedValues() -> [Objection] {
    guard pool.claim.base.source?.path == pool.own.path, let log = pool.own.log,
      !pool.claim.setsLogAside, !start.rows.isEmpty,
      log.runs.count > 1 || log.run(at: start.index) == nil
    else { return [] }
    let keys = ChangedValues(pool, log).keys()
    return keys.isEmpty ? [] : [Objection(.contradicted, about: keys)]
  }

  /// An overflow page has no header, so after lost writes only an entry or a copy proves it.
  private func overflowingRows(of database: DatabaseFacts, _ copies: [Copy]) -> [Objection] {
    let rows = database.hasLostWrites ? database.rows.filter(\.overflows) : []
    return doubt(.unwritten, about: rows, unlessIn: copies.dropFirst().map(\.database))
  }

  /// Objects to the rows that the result serves, unless an entry or an intact copy has their bytes.
  private func doubt(
    _ kind: DataLoss.Doubt,
    about rows: [HashedRow],
    unlessIn copies: [DatabaseFacts]
  )
    -> [Objection]
  {
    lazy var logged = ContentTable(pool.own.log?.writes[...] ?? [], onlyPuts: true)
    let unproven = rows.filter { row in
      row.isSame(as: pool.served[row.content.key]) && !pool.puts.contains(row.content)
        && !logged.contains(row.content) && !copies.contains { $0.hasIntact(row) }
    }
    return unproven.isEmpty ? [] : [Objection(kind, about: Set(unproven.map(\.content.key)))]
  }

  /// After lost writes, a stale leaf page looks compacted; only a second database rules it out.
  private func oldLeaves(of database: DatabaseFacts, _ copies: [Copy]) -> [Objection] {
    let isConfirmed = copies.dropFirst().contains { copy, shared in
      copy.isWhole && !copy.mayHaveOldLeaf && min(copy.revision, shared) >= start.compaction
    }
    let doubt = "single earlier writes: the disk has lost writes, and a compaction would hide that"
    return database.mayHaveOldLeaf && !isConfirmed ? [Objection(.mayBeLost, .told(doubt))] : []
  }

  /// The other buckets have no history, so each must be whole in a database after the same entry.
  private func buckets(of base: DatabaseFacts, _ copies: [Copy]) -> [Objection] {
    let settings = Settings(start.buckets)
    // A copy may have inherited what the WAL contradicts.
    let refuted = base.refutedBuckets.filter {
      Settings(base.buckets).differences(from: settings, in: $0).isEmpty
    }
    return (Settings.buckets + [.members]).filter { bucket in
      refuted.contains(bucket) && bucket != .members
        || !copies.contains { copy, shared in
          (copy.path == base.path || copy.index == start.index && shared >= start.revision)
            && !copy.damagedBuckets.contains(bucket)
            && (bucket == .members
              || Settings(copy.buckets).differences(from: settings, in: bucket).isEmpty)
        }
    }.map { Objection(.mayBeLost, .bucket($0)) }
  }
}
