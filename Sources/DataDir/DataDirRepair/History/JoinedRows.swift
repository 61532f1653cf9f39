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
  private typealias Row = ChosenRows.Row

  /// Whether the rows of some key have a gap that no compaction explains.
  private(set) var lacksHistory = false
  /// Where the rows come from.
  private(set) var counts = JoinedRowCounts()

  /// Up to this revision, each key has only its last row.
  let compacted: Int64
  private var rows: ChosenRows
  private var known: KnownRows { rows.known }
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
    (rows, self.compacted) = (ChosenRows(from: history.rows), compacted ?? last)
    let start = compacted.map { history.moment(atRevision: min($0, last)) } ?? end
    var made = try takeKeys(of: history, proven: try related.history(), at: start, keeping: tree)
    if self.compacted < last {
      let later = self.compacted + 1...last
      for position in known.positions(in: later) where !history.isReplaced(position) {
        rows.append(copying: position)
      }
      made += try lostChanges(in: later, history, related)
    }
    place(made)
    if compacted != nil { dropDeletedKeys(of: history, at: end) }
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

  /// Takes the row of each key at a moment, and returns those that must be made from the log.
  private mutating func takeKeys(
    of history: KnownHistory,
    proven: KnownHistory,
    at moment: KnownHistory.Moment,
    keeping tree: SourceReader?
  ) throws -> [Row] {
    let (old, known) = (try tree?.rows().rows ?? [], known)
    func isInTree(_ position: Int) -> Bool {
      let row = known[position]
      guard row.sum.main <= moment.revisions.upperBound, !history.isReplaced(position) else {
        return false
      }
      return row.isReached && known.source(at: position) === tree
        || old[old.partitioningIndex { $0.revision >= row.revision }...]
          .prefix { $0.revision == row.revision }.contains(where: \.isReached)
    }
    var lost: [Row] = []
    let shown = try tree?.rows().shown ?? []
    for key in history.keys {
      guard let version = history.state(of: key, at: moment).lastCertain else { continue }
      let all = history.rowPositions(of: key)
      if case .row(let position) = version.origin, all.last(where: isInTree) == position {
        for position in all where isInTree(position) { rows.append(copying: position) }
      } else if case .row(let position) = version.origin, version.isLive {
        rows.append(copying: position)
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
    rows.sort()
  }

  /// Leaves out the keys that were deleted by a change of which no row can be made.
  private mutating func dropDeletedKeys(of history: KnownHistory, at end: KnownHistory.Moment) {
    let chosen = rows
    var deleted: Set<UInt64> = []
    for position in chosen.newestPositions() where !chosen[position].at.isTombstone {
      let key = chosen[position].content.key
      if history.state(of: key, at: end).lastCertain?.isLive == false { deleted.insert(key) }
    }
    rows.removeAll { deleted.contains(chosen[$0].content.key) }
    lacksHistory = !deleted.isEmpty
  }

  /// Makes the rows of each key fit each other, as those that a compaction has partly removed do.
  ///
  /// Where no source proves the numbers of a row, they are a guess. The newest row of a key stays,
  /// and earlier ones give way.
  private mutating func mendChains(_ history: KnownHistory) {
    // For each key its last row so far, and for each row the one before it that stays.
    var (newest, before) = (rows.keyTable(), [Int32?](repeating: nil, count: rows.count))
    var superseded: Set<Int> = []
    // A restore with `--bump-revision` writes a row without a key.
    for place in rows.indices where rows[place].content.key != WrittenContent.emptyKey {
      let (row, main) = (rows[place], rows[place].at.revision.main)
      var earlier = newest.insert(place)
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
      rows.setNumbers(numbers, at: place)
      before[place] = earlier.map(Int32.init)
    }
    rows.removeAll(at: superseded.contains)
  }

  /// Leaves out the rows of each key that come before a gap in its versions.
  ///
  /// At its start, etcd counts the versions of a key from its first row. With a gap, the next put
  /// would get a wrong `version` or `create_revision`, also after a compaction.
  ///
  /// > Source: `restoreIntoIndex` in `server/storage/mvcc/kvstore.go`.
  mutating func dropRowsBeforeGaps() {
    rows.removeAll { [gapEnds, rows] position in
      gapEnds[rows[position].content.key].map { rows[position].at.revision < $0 } ?? false
    }
  }

  /// Calls a body with each row and its encoded value, in revision order.
  ///
  /// - Returns: False if the body has stopped that, by returning false.
  /// - Throws: `FileError` if a source cannot be read, or has changed.
  /// - Complexity: O(*n*) in the bytes of the rows
  @discardableResult
  func forEachRow(_ body: (RevisionKey, RawSpan) throws -> Bool) throws -> Bool {
    var reader = KnownRowReader(known)
    return try rows.allSatisfy { row in
      let value = try value(of: row, &reader)
      return try body(row.at, value.rawSpan)
    }
  }

  /// Returns the hashes of all rows; only rows that are not copied unchanged are read.
  ///
  /// - Throws: `FileError` if a source cannot be read, or has changed.
  func hashedRows() throws -> RowList {
    var (list, reader) = (known.emptyList(), KnownRowReader(known))
    for row in rows {
      if let copy = row.copy, row.numbers == known[copy].numbers {
        known.append(copy, to: &list)
        continue
      }
      let value = try value(of: row, &reader)
      list.append(HashedRow(row.at, try KeyValueView(decoding: value.rawSpan), in: value.rawSpan))
    }
    return list
  }

  /// Returns the IDs of the leases that are attached to live keys.
  ///
  /// - Throws: `FileError` if a source cannot be read, or has changed.
  func leases() throws -> Set<Int64> {
    let hashed = try hashedRows()
    return Set(rows.newestPositions().lazy.map { hashed[$0].lease }.filter { $0 != 0 })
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
      return true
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
