internal import ByteCoding
internal import DataDirCheck
internal import DataDirWriting
internal import Environment
internal import EtcdMessages
internal import Histories
internal import ProtoWire
internal import SchemaFormat

/// The rows of a new database, chosen from all that is known of a history.
///
/// Up to the compact revision there is one row for each key that exists, and above it one for each
/// change. A row that no page has is made from its entry in the log.
///
/// > Source: formats.md §7.4.
struct JoinedRows: Sendable {
  /// A row, without its bytes.
  private struct Row {
    var at: RevisionKey
    var content: WrittenContent
    var numbers = VersionNumbers()
    /// Position of its copy among the known rows; nil if it is made from the log.
    var copy: Int?
    /// Position of the write that it is made from.
    var write: Int?
  }

  /// Whether the rows of some key have a gap that no compaction explains.
  private(set) var lacksHistory = false
  /// Where the rows come from.
  private(set) var counts = JoinedRowCounts()

  /// Up to this revision, each key has only its last row.
  let compacted: Int64
  private let known: KnownRows
  private var rows: [Row] = []
  /// For each key that exists, the revision of the row after the last gap in its versions.
  private var gapEnds: [UInt64: Revision] = [:]
  private var puts: [WrittenContent: KeyValue] = [:]
  private var names: [UInt64: [UInt8]] = [:]

  /// The main revision of the last row; 1 if there is none.
  var lastRevision: Int64 { rows.last?.at.revision.main ?? 1 }

  /// Chooses the rows.
  ///
  /// - Parameters:
  ///   - history: The history; where it is in doubt, each key gets its last certain version.
  ///   - related: The sources of the history.
  ///   - end: The moment that the rows lead to.
  ///   - compacted: The compact revision; nil for the keys of that moment alone.
  ///   - tree: A database whose rows stay if its compaction has not removed them yet; nil for none.
  /// - Throws: `FileError` if a file cannot be read.
  /// - Complexity: O(*n* log *n*) in the rows; keeps the values that only the log has
  init(
    _ history: KnownHistory,
    of related: RelatedSources,
    at end: KnownHistory.Moment,
    compacted: Int64? = nil,
    keeping tree: SourceReader? = nil
  ) throws {
    let last = end.revisions.upperBound
    (known, self.compacted) = (history.rows, compacted ?? last)
    let start = compacted.map { history.moment(atRevision: min($0, last)) } ?? end
    rows.reserveCapacity(known.count + known.count / 16)
    var made = try takeKeys(of: history, proven: try related.history(), at: start, keeping: tree)
    if self.compacted < last {
      let later = self.compacted + 1...last
      rows += known.positions(in: later).lazy.filter { !history.isReplaced($0) }.map(row(copying:))
      made += try lostChanges(in: later, history, related)
    }
    place(made)
    dropDeletedKeys(of: history, at: end)
    mendChains(history)
    puts = try SourceLookup(related).puts(
      Set(rows.lazy.filter { $0.copy == nil && !$0.at.isTombstone }.map(\.content))
    )
    for row in rows {
      guard let copy = row.copy else {
        counts.log += 1
        continue
      }
      if known.source(at: copy) !== tree ?? related.own {
        counts.others += 1
      } else if known[copy].isReached {
        counts.own += 1
      } else {
        counts.freePages += 1
      }
    }
  }

  private func row(copying position: Int) -> Row {
    let row = known[position]
    return Row(at: row.sum.at, content: row.content, numbers: row.numbers, copy: position)
  }

  /// Takes the row of each key at a moment, and returns those that must be made from the log.
  private mutating func takeKeys(
    of history: KnownHistory,
    proven: KnownHistory,
    at moment: KnownHistory.Moment,
    keeping tree: SourceReader?
  ) throws -> [Row] {
    let old = try tree?.rows().rows.prefix { $0.sum.main <= moment.revisions.upperBound } ?? []
    // For each key its last row in the tree, and for a row the one before it; most keys have one.
    var (newest, earlier) = ([UInt64: Int](), [Int: Int]())
    for position in known.positions(in: 0...moment.revisions.upperBound) {
      let row = known[position]
      let copies = old[old.partitioningIndex { $0.revision >= row.revision }...]
      guard copies.prefix(while: { $0.revision == row.revision }).contains(where: \.isReached),
        !history.isReplaced(position)
      else { continue }
      earlier[position] = newest.updateValue(position, forKey: row.content.key)
    }
    var lost: [Row] = []
    let shown = try tree?.rows().shown ?? []
    for key in history.keys.sorted() {
      guard let version = history.state(of: key, at: moment).lastCertain else { continue }
      if case .row(let position) = version.origin, newest[key] == position {
        rows += sequence(first: position) { earlier[$0] }.reversed().map(row(copying:))
      } else if case .row(let position) = version.origin, version.isLive {
        rows.append(row(copying: position))
      } else if case .write(let position) = version.origin, let content = version.content,
        history.write(at: position).kind == .put
      {
        let at = RevisionKey(revision: Revision(main: version.revisions.lowerBound))
        // Where the tree has no hole, a deletion that may have followed explains the missing row.
        let span = shown[shown.partitioningIndex { $0.upperBound > at.revision }...].first
        let state = proven.state(
          of: key,
          at: proven.moment(atRevision: moment.revisions.upperBound)
        )
        if state.mayBeDeleted(after: version), span?.contains(at.revision) == true { continue }
        lost.append(Row(at: at, content: content, write: position))
      }
    }
    return lost.ordered { $0.write ?? 0 < $1.write ?? 0 }
  }

  /// Returns the rows of some revisions that only the log shows, in the order in which etcd writes.
  private mutating func lostChanges(
    in revisions: ClosedRange<Int64>,
    _ history: KnownHistory,
    _ related: RelatedSources
  ) throws -> [Row] {
    var lost: [Row] = []
    history.forEachLostChange(in: revisions) { main, position, keys in
      let write = history.write(at: position)
      let at = RevisionKey(revision: Revision(main: main), isTombstone: write.kind != .put)
      lost += keys.map { key in
        Row(at: at, content: at.isTombstone ? .init(keyHash: key) : write.content, write: position)
      }
    }
    names = try SourceLookup(related).keys(
      Set(lost.lazy.filter(\.at.isTombstone).map(\.content.key))
    )
    return lost.ordered { left, right in
      guard left.write == right.write else { return left.write ?? 0 < right.write ?? 0 }
      return (names[left.content.key] ?? []).lexicographicallyPrecedes(
        names[right.content.key] ?? []
      )
    }
  }

  /// Gives each row from the log the first sub revision that is free.
  private mutating func place(_ made: [Row]) {
    let mains = Set(made.lazy.map(\.at.revision.main))
    var taken = Set(rows.lazy.map(\.at.revision).filter { mains.contains($0.main) })
    var next = Revision(main: 0)
    for var row in made {
      if next.main != row.at.revision.main { next = row.at.revision }
      while !taken.insert(next).inserted { next = Revision(main: next.main, sub: next.sub + 1) }
      row.at = RevisionKey(revision: next, isTombstone: row.at.isTombstone)
      rows.append(row)
    }
    rows.sort { $0.at.revision < $1.at.revision }
  }

  /// Leaves out the keys that were deleted by a change of which no row can be made.
  private mutating func dropDeletedKeys(of history: KnownHistory, at end: KnownHistory.Moment) {
    let isLive = Dictionary(rows.lazy.map { ($0.content.key, !$0.at.isTombstone) }) { $1 }
    let deleted = Set(
      isLive.lazy.filter { $1 && history.state(of: $0, at: end).lastCertain?.isLive == false }
        .map(\.key)
    )
    rows.removeAll { deleted.contains($0.content.key) }
    lacksHistory = !deleted.isEmpty
  }

  /// Makes the rows of each key fit each other, as those that a compaction has partly removed do.
  ///
  /// Where no source proves the numbers of a row, they are a guess. The newest row of a key stays,
  /// and earlier ones give way.
  private mutating func mendChains(_ history: KnownHistory) {
    // For each key its last row so far, and for each row the one before it that stays.
    var (newest, before) = ([UInt64: Int](), [Int32?](repeating: nil, count: rows.count))
    var superseded: Set<Int> = []
    // A restore with `--bump-revision` writes a row without a key.
    for place in rows.indices where rows[place].content.key != WrittenContent.emptyKey {
      let (row, main) = (rows[place], rows[place].at.revision.main)
      var earlier = newest.updateValue(place, forKey: row.content.key)
      let last = earlier.flatMap { rows[$0].at.isTombstone ? nil : rows[$0].numbers } ?? .init()
      var numbers = row.numbers
      if let write = row.write, !row.at.isTombstone {
        let expected = history.write(at: write).expectedRevision ?? 0
        let guess =
          last.version > 0 || expected == 0 ? last : .init(createRevision: expected, version: 1)
        numbers = history.numbers(ofWrite: write) ?? guess.afterPut(at: main)
      }
      if !row.at.isTombstone, numbers != .init(createRevision: main, version: 1) {
        let isOlder = (1..<max(main, 1)).contains(numbers.createRevision)
        numbers.version = isOlder ? max(numbers.version, 2) : 1
        if !isOlder { numbers.createRevision = main }
      }
      let isNext = row.at.isTombstone ? last.version > 0 : numbers == last.afterPut(at: main)
      let isLater =
        numbers.createRevision == last.createRevision
        ? numbers.version > last.version
        : numbers.createRevision >= earlier.map { rows[$0].at.revision.main } ?? 0
      if main > compacted, !isNext { lacksHistory = true }
      // A compaction removes the rows of a key in order, so it leaves no gap between them.
      if !isNext, !row.at.isTombstone, main <= compacted || !isLater {
        while let old = earlier {
          superseded.insert(old)
          earlier = before[old].map(Int.init)
        }
      }
      if row.at.isTombstone || !isNext {
        gapEnds[row.content.key] = row.at.isTombstone ? nil : row.at.revision
      }
      rows[place].numbers = numbers
      before[place] = earlier.map(Int32.init)
    }
    if !superseded.isEmpty {
      rows = rows.indices.filter { !superseded.contains($0) }.map { rows[$0] }
    }
  }

  /// Leaves out the rows of each key that come before a gap in its versions.
  ///
  /// At its start, etcd counts the versions of a key from its first row. With a gap, the next put
  /// would get a wrong `version` or `create_revision`, also after a compaction.
  ///
  /// > Source: `restoreIntoIndex` in `server/storage/mvcc/kvstore.go`.
  mutating func dropRowsBeforeGaps() {
    rows.removeAll { [gapEnds] row in
      gapEnds[row.content.key].map { row.at.revision < $0 } ?? false
    }
  }

  /// Calls a body with each row and its encoded value, in revision order.
  ///
  /// - Throws: `FileError` if a source cannot be read, or has changed.
  /// - Complexity: O(*n*) in the bytes of the rows
  func forEachRow(_ body: (RevisionKey, RawSpan) throws -> Void) throws {
    var reader = KnownRowReader(known)
    for row in rows {
      let value = try value(of: row, &reader)
      try body(row.at, value.rawSpan)
    }
  }

  /// Returns the hashes of all rows; only rows that are not copied unchanged are read.
  ///
  /// - Throws: `FileError` if a source cannot be read, or has changed.
  func hashedRows() throws -> [HashedRow] {
    var reader = KnownRowReader(known)
    return try rows.map { row in
      if let copy = row.copy, row.numbers == known[copy].numbers { return known[copy] }
      let value = try value(of: row, &reader)
      return HashedRow(row.at, try KeyValueView(decoding: value.rawSpan), in: value.rawSpan)
    }
  }

  /// Returns the keys whose newest row is not that of the member's own tree.
  ///
  /// - Throws: `FileError` if a source cannot be read, or has changed.
  func renewedKeys() throws -> [(key: [UInt8], revision: Int64)] {
    var (renewed, reader) = ([UInt64: Row](), KnownRowReader(known))
    for row in rows {
      let isOwn = row.copy.map { known.isOfOwnTree($0) && row.numbers == known[$0].numbers }
      renewed[row.content.key] = isOwn == true || row.at.isTombstone ? nil : row
    }
    return try renewed.values.ordered { $0.at.revision < $1.at.revision }.map { row in
      let value = try value(of: row, &reader)
      return (try KeyValue(decoding: value.rawSpan).key, row.at.revision.main)
    }
  }

  private func value(of row: Row, _ reader: inout KnownRowReader) throws -> [UInt8] {
    var pair = KeyValue()
    if let copy = row.copy {
      let value = try reader.value(at: copy)
      guard row.numbers != known[copy].numbers else { return value }
      pair = try KeyValue(decoding: value.rawSpan)
    } else if row.at.isTombstone, let name = names[row.content.key] {
      pair.key = name
    } else if let put = puts[row.content] {
      (pair, pair.modRevision) = (put, row.at.revision.main)
    } else {
      throw RepairError.logChanged
    }
    (pair.createRevision, pair.version) = (row.numbers.createRevision, row.numbers.version)
    return pair.encoded(as: .gogo)
  }

  /// Returns the keys of rows that were chosen for one moment, with the other buckets.
  ///
  /// - Throws: `FileError` if a source cannot be read.
  /// - Complexity: O(*n*) in the bytes of the rows; values are read again when they are asked for
  func keys(buckets: [EtcdBucket: [[UInt8]: [UInt8]]]) throws -> ExportedKeys {
    var keys: [(key: [UInt8], modified: Revision)] = []
    try forEachRow { at, value in
      let key = value.array(try KeyValueView(decoding: value).key)
      if !key.isEmpty { keys.append((key, at.revision)) }
    }
    var reader = KnownRowReader(known)
    return ExportedKeys(keys, at: compacted, buckets: buckets) { revision in
      let bytes = try value(
        of: rows[rows.partitioningIndex { $0.at.revision >= revision }],
        &reader
      )
      return try KeyValue(decoding: bytes.rawSpan)
    }
  }
}
