internal import ByteCoding
internal import EtcdMessages
internal import WALFormat

/// All that some WALs show of one log: its entries, and how each WAL ends.
///
/// A hole in one WAL is no end. Any WAL of the same history fills it, so the log ends only at the
/// first entry of which no copy is intact:
///
///     m1     1 ... 40   ////   46 ... 90   ////
///     m2     1 ........ 43 ///////// 80 ....... 95   ///   99
///     m3     1 ... 20   ////  44 ... 50
///     log    1 ................................ 95   hole
///
/// The planner, the comparison of members and the proof all ask this type. What a release of etcd
/// makes of one WAL at its start is another question: see `LogAtStart`.
///
/// > Source: Raft, section 5.3, Log Matching; Alagappan et al., "Protocol-Aware Recovery for
/// > Consensus-Based Storage", FAST 2018.
package struct ClusterLog: Sendable {
  /// The WALs, each with what the others prove of its entries, its end and its vote.
  package private(set) var wals: [LogFacts]

  /// Merges the WALs into one log; WALs of another history are ignored.
  ///
  /// - Throws: `FileError` if an entry cannot be read again.
  package init(_ wals: [LogFacts]) throws {
    self.wals = wals
    // The checksum of one entry may depend on another that is not verified yet.
    while try verifyUntestedEntries() {}

    for position in wals.indices { measureLastHoles(at: position) }
  }

  /// Returns the WAL with this path; nil if there is none.
  package func wal(at path: String?) -> LogFacts? { wals.first { $0.path == path } }

  // MARK: Entries

  /// Returns all entries that lead without a gap to one entry; none if the WAL lacks that.
  package func entries(endingAt last: UInt64, in path: String?) -> EntrySequence {
    EntrySequence(wal(at: path).map { pieces(endingAt: last, in: $0) } ?? [])
  }

  /// Returns the longest sequence that continues an index, and ends in one WAL; nil if none does.
  ///
  /// - Parameters:
  ///   - start: The index, such as the consistent index of a database.
  ///   - path: The WAL.
  ///   - limit: The first index that must not be used.
  /// - Returns: The sequence, which may begin before the index.
  package func entries(after start: UInt64, endingIn path: String?, before limit: UInt64 = .max)
    -> EntrySequence?
  {
    guard let wal = wal(at: path) else { return nil }
    var bound = limit
    for run in wal.runs.reversed() where run.lowerBound < bound {
      let last = min(run.upperBound, bound - 1)
      guard last > start else { break }
      let found = pieces(endingAt: last, in: wal)
      bound = found.first?.indexes.lowerBound ?? run.lowerBound
      if bound - 1 <= start { return EntrySequence(found) }
    }
    return nil
  }

  /// Returns the most up-to-date sequence that continues an index; nil if none does.
  ///
  /// It stops at the end of the log, or at the first hole that no WAL fills. On a tie, the
  /// first WAL is taken.
  ///
  /// > Source: Raft, section 5.4.1.
  package func entries(after start: UInt64, endingIn paths: [String]) -> EntrySequence? {
    let candidates = paths.compactMap(wal).filter { $0.reader != nil }
    return candidates.compactMap { wal -> EntrySequence? in
      guard let all = entries(after: start, endingIn: wal.path), let last = all.entries.last else {
        return nil
      }
      // Behind a hole, a later leader may have other entries in the place of uncommitted ones.
      let mayBeReplaced = candidates.contains { other in
        other.entries.last?.term ?? 0 > last.term && other.entry(at: last.index)?.term != last.term
      }
      let committed = min(wal.committed.last?.upperBound ?? 0, last.index)
      return mayBeReplaced ? entries(after: start, endingIn: wal.path, before: committed + 1) : all
    }.max { $1.isMoreUpToDate(than: $0) }
  }

  /// Walks back from an entry through all WALs; each step takes the WAL that reaches back furthest.
  private func pieces(endingAt last: UInt64, in wal: LogFacts) -> [EntrySequence.Piece] {
    guard let run = wal.run(at: last) else { return [] }
    var found = [EntrySequence.Piece(log: wal, indexes: run.lowerBound...last)]
    lazy var history = self.history(of: wal)
    var request: HashedEntry?
    while let piece = found.last, case let index = piece.indexes.lowerBound - 1, index > 0 {
      request = piece.log.entries[piece.indexes].first(where: \.isUnique) ?? request
      let earlier = wals.compactMap { other -> EntrySequence.Piece? in
        guard other.reader != nil, let run = other.run(at: index) else { return nil }
        // The id of a request is unique, so two logs that have it are the same up to there.
        let hasRequest = request.map { run.contains($0.index) && other.has($0) } == true
        let fits = hasRequest || other.precedes(piece) && history.contains(other.path)
        return fits ? EntrySequence.Piece(log: other, indexes: run.lowerBound...index) : nil
      }
      guard let longest = earlier.min(by: { $0.indexes.lowerBound < $1.indexes.lowerBound }) else {
        break
      }
      found.append(longest)
    }
    return found.reversed()
  }

  /// Returns the WALs that share a request with one, also by way of others, and conflict with none.
  ///
  /// Index and term alone are not enough, since every new cluster counts them alike.
  package func history(of wal: LogFacts) -> [String] {
    var found = [wal]
    while let next = wals.first(where: { other in
      !found.contains { $0.path == other.path || $0.conflicts(with: other) }
        && found.contains { known in known.entries.contains { $0.isUnique && other.has($0) } }
    }) {
      found.append(next)
    }
    return found.map(\.path)
  }

  // MARK: Holes

  /// Takes each untested entry whose checksum follows from copies of the entries before it.
  ///
  /// - Returns: Whether there was one.
  /// - Complexity: reads each WAL at most once
  private mutating func verifyUntestedEntries() throws -> Bool {
    func isKnown(_ entry: HashedEntry, to wal: LogFacts) -> Bool {
      wal.entry(at: entry.index) != nil || wals.contains { $0.has(entry) }
    }
    typealias Copies = [(HashedEntry, LogFacts)]
    var chains: [(position: Int, next: UntestedEntry, UntestedEntry.Chain, copies: Copies)] = []
    for (position, wal) in wals.enumerated() where !wal.untested.isEmpty {
      let history = history(of: wal).compactMap(self.wal)
      for next in wal.untested where !isKnown(next.entry, to: wal) {
        let before = (1..<max(next.entry.index, 1)).reversed()
        for chain in next.chains {
          if let copies = Self.copies(filling: chain.holeByteCount, at: before, in: history) {
            chains.append((position, next, chain, copies.reversed() + [(next.entry, wal)]))
          }
        }
      }
    }
    let wanted = Dictionary(grouping: chains.flatMap(\.copies), by: \.1.path)
    let entries = try wanted.mapValues { try $0[0].1.read($0.map(\.0)) }
    var hasNew = false
    for (position, next, chain, copies) in chains where !isKnown(next.entry, to: wals[position]) {
      guard chain.isMade(by: copies.compactMap { entries[$1.path]?[$0.index] }) else { continue }
      wals[position].insert(next.entry, next.writes)
      hasNew = true
    }
    return hasNew
  }

  /// Counts the entries in the last holes of a WAL, to recover its last index and its vote.
  private mutating func measureLastHoles(at position: Int) {
    let wal = wals[position]
    guard let holes = wal.lastHoles, wal.end == .afterHole || wal.end == .shown else { return }
    lazy var history = self.history(of: wal).compactMap(self.wal)
    func entryCount(in hole: LogHole, after index: UInt64) -> Int? {
      hole.entryCount
        ?? Self.copies(filling: hole.byteCount, at: index + 1..<WALReport.indexBound, in: history)?
        .count
    }
    var last = min(holes.lastIndex, WALReport.indexBound - 1)
    for hole in holes.afterEntry {
      guard let count = entryCount(in: hole, after: last) else {
        return wals[position].end = .afterHole
      }
      last = min(last + UInt64(count), WALReport.indexBound - 1)
    }
    wals[position].end = .shown
    if !holes.afterEntry.isEmpty { wals[position].lastIndex = max(wal.lastIndex, last) }
    let hidesVote = holes.afterState.contains { hole, index in
      entryCount(in: hole, after: min(index, WALReport.indexBound - 1)) ?? 0 == 0
    }
    wals[position].vote = wal.vote ?? (hidesVote ? nil : wal.lastState)
  }

  /// Returns the copies of consecutive entries whose frames fill a hole exactly; otherwise nil.
  private static func copies(
    filling byteCount: Int,
    at indexes: some Sequence<UInt64>,
    in wals: [LogFacts]
  ) -> [(HashedEntry, LogFacts)]? {
    var found: [(HashedEntry, LogFacts)] = []
    var room = byteCount
    for index in indexes {
      // The checksum in a frame varies in length, and with it the padding.
      guard room >= FrameHeader.frameByteCountMin else { break }
      let copies = wals.compactMap { wal in wal.entry(at: index).map { ($0, wal) } }
      guard let copy = copies.filter({ $0.0.frameByteCount > 0 }).max(by: { $0.0.term < $1.0.term })
      else { return nil }
      found.append(copy)
      room -= Int(copy.0.frameByteCount)
    }
    return abs(room) < FrameHeader.frameByteCountMin ? found : nil
  }
}

extension EntrySequence {
  /// Whether its last entry has a later term than that of another, or the same and a later index.
  package func isMoreUpToDate(than other: EntrySequence?) -> Bool {
    let (own, theirs) = (entries.last, other?.entries.last)
    return (own?.term ?? 0, own?.index ?? 0) > (theirs?.term ?? 0, theirs?.index ?? 0)
  }
}

extension LogFacts {
  fileprivate func has(_ other: HashedEntry) -> Bool {
    entry(at: other.index)?.isSame(as: other) == true
  }

  /// Whether this WAL has the entry that directly precedes a piece of the same history.
  fileprivate func precedes(_ piece: EntrySequence.Piece) -> Bool {
    let index = piece.indexes.lowerBound
    guard let own = entry(at: index - 1), let next = piece.log.entry(at: index) else {
      return false
    }
    let hasNext = has(next) && run(at: index)?.contains(own.index) == true
    let isCommitted = committed.holds(own.index) && piece.log.commit >= own.index
    // Either one leader wrote both entries, or the first is committed.
    return hasNext || own.term == next.term || own.term < next.term && isCommitted
  }

  /// Whether two WALs differ where a cluster can have only one entry.
  fileprivate func conflicts(with other: LogFacts) -> Bool {
    entries.contains { own in
      guard let theirs = other.entry(at: own.index), !own.isSame(as: theirs) else { return false }
      return own.term == theirs.term
        || committed.holds(own.index) && other.committed.holds(own.index)
    }
  }

  /// Reads some entries again, and returns those that are still there, by index.
  fileprivate func read(_ list: [HashedEntry]) throws -> [UInt64: Entry] {
    let wanted = Dictionary(list.map { ($0.index, $0) }) { first, _ in first }
    var found: [UInt64: Entry] = [:]
    try reader?(wanted.keys.min() ?? 0) { entry, data in
      guard wanted[entry.index]?.isSame(as: HashedEntry(entry, data)) == true else { return }
      let bytes = entry.data == nil ? nil : data.array()
      found[entry.index] = Entry(
        type: entry.type,
        term: entry.term,
        index: entry.index,
        data: bytes
      )
    }
    return found
  }

  /// Adds an entry; it joins the entries after it, if the next one is of its term.
  fileprivate mutating func insert(_ entry: HashedEntry, _ asked: [HashedWrite]) {
    let (index, next) = (entry.index, self.entry(at: entry.index + 1))
    let position = runs.partitioningIndex { $0.lowerBound > index }
    if next?.term == entry.term {
      runs[position] = index...runs[position].upperBound
    } else {
      runs.insert(index...index, at: position)
    }
    entries.insert(entry, at: entries.partitioningIndex { $0.index > index })
    writes.insert(contentsOf: asked, at: writes.partitioningIndex { $0.index > index })
  }
}
