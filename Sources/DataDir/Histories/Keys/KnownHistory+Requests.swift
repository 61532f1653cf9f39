internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import EtcdMessages

/// Decides by the whole request what its hashes leave open: any comparison, and nested branches.
///
/// That needs the exact state of each key, so it works only where no row is missing.
///
/// > Source: formats.md §7.1, §7.3; `server/etcdserver/apply.go`, `applierV3backend`, release-3.5.
extension KnownHistory {
  /// The operations that a request carries out for one outcome of its comparisons.
  private typealias Path = [RequestOp.Request]

  /// Returns what the entry of a step can have done; nil if there are too many ways to try.
  ///
  /// - Parameters:
  ///   - request: Its request.
  ///   - step: The step.
  ///   - floor: The first revision at which the rows show the state of every key.
  /// - Returns: The moves, ascending.
  func moves(of request: InternalRaftRequest, at step: Int, from floor: Int64) -> [EntryMatch.Move]?
  {
    let window = match.window(before: step + 1)
    guard window.upperBound - window.lowerBound < Self.searchCountMax else { return nil }
    var moves: [EntryMatch.Move] = []
    for before in window.lowerBound - 1...window.upperBound
    where match.window(before: step).contains(before) {
      let paths = before < floor ? nil : paths(of: request.operation.map { [$0] } ?? [], at: before)
      let mayStay =
        paths?.contains { mayChangeNothing($0, step, at: before) } != false
        || !log.unrefused.holds(match.steps[step].lastIndex)
      if mayStay { moves.append((before, before)) }
      if paths?.contains(where: { makes(before + 1, by: $0, step) }) != false {
        moves.append((before, before + 1))
      }
    }
    return moves
  }

  /// Returns the row of a key at a revision; nil if the key did not exist.
  private func row(of key: UInt64, at revision: Int64) -> HashedRow? {
    let own = changes[key].rows
    let last = own[..<own.partitioningIndex { rows[$0].sum.main > revision }].last
    return last.flatMap { rows[$0].isTombstone ? nil : rows[$0] }
  }

  /// All comparisons see the state before the outermost transaction; nil for too many paths.
  private func paths(of operations: Path, at revision: Int64) -> [Path]? {
    var all: [Path] = [[]]
    for operation in operations {
      guard case .txn(let txn) = operation else {
        for position in all.indices { all[position].append(operation) }
        continue
      }
      let verdicts = txn.compare.map { holds($0, at: revision) }
      var branches = verdicts.contains(false) ? [] : [txn.success]
      if verdicts.contains(where: { $0 != true }) { branches.append(txn.failure) }
      var inner: [Path] = []
      for branch in branches {
        guard let more = paths(of: branch.compactMap(\.request), at: revision) else { return nil }
        inner += more
      }
      guard all.count * inner.count <= Self.searchCountMax else { return nil }
      all = all.flatMap { path in inner.map { path + $0 } }
    }
    return all
  }

  /// Whether a comparison is true; nil if it is about a range, or about the order of values.
  private func holds(_ compare: Compare, at revision: Int64) -> Bool? {
    guard compare.rangeEnd.isEmpty else { return nil }
    let row = row(of: hash(compare.key), at: revision)
    let numbers: (found: Int64?, given: Int64)
    switch (compare.target, compare.targetUnion) {
    case (.version, .version(let given)): numbers = (row?.numbers.version, given)
    case (.create, .createRevision(let given)): numbers = (row?.numbers.createRevision, given)
    case (.mod, .modRevision(let given)): numbers = (row?.sum.main, given)
    case (.lease, .lease(let given)): numbers = (row?.lease, given)
    case (.value, .value(let given)):
      guard let row else { return false }
      let isEqual = row.has(compare.key, given)
      guard isEqual || compare.result == .equal || compare.result == .notEqual else { return nil }
      numbers = (0, isEqual ? 0 : 1)
    case (_, _): return nil
    }
    let (found, given) = (numbers.found ?? 0, numbers.given)
    return switch compare.result {
    case .equal: found == given
    case .notEqual: found != given
    case .greater: found > given
    case .less: found < given
    case _: nil
    }
  }

  /// Returns the keys that a path deletes; nil for unknown, if the entry has several ranges.
  private func deletedKeys(_ path: Path, _ step: Int, at revision: Int64) -> Set<UInt64>? {
    let writes = log.writes[match.steps[step].writes]
    var (keys, wide) = ([UInt64](), writes.filter { $0.kind == .revocation })
    for case .deleteRange(let range) in path {
      if range.rangeEnd.isEmpty {
        keys.append(hash(range.key))
      } else {
        wide = writes.filter { $0.kind == .range }
      }
    }
    guard wide.count <= 1 else { return nil }
    keys += wide.flatMap { changes.keys(deletedBy: $0, of: step) }
    let lease = wide.first { $0.kind == .revocation }?.lease
    return Set(
      keys.filter { row(of: $0, at: revision).map { $0.lease == lease ?? $0.lease } == true }
    )
  }

  /// Whether a path finds nothing to change, or may fail as a whole.
  private func mayChangeNothing(_ path: Path, _ step: Int, at revision: Int64) -> Bool {
    var hasPut = false
    for operation in path {
      if case .range(let range) = operation, range.revision > 0 { return true }
      guard case .put(let put) = operation else { continue }
      if put.lease != 0 || lacksKey(put, at: revision) { return true }
      hasPut = true
    }
    return !hasPut && deletedKeys(path, step, at: revision)?.isEmpty != false
  }

  /// Whether a put fails, because it keeps the value or the lease of a key that does not exist.
  private func lacksKey(_ put: PutRequest, at revision: Int64) -> Bool {
    (put.ignoreValue || put.ignoreLease) && row(of: hash(put.key), at: revision) == nil
  }

  /// Whether a path writes exactly the rows of a revision.
  private func makes(_ revision: Int64, by path: Path, _ step: Int) -> Bool {
    let made = rows.positions(in: revision...revision).map { rows[$0] }
    var written = made.filter { !$0.isTombstone }[...]
    for case .put(let put) in path {
      guard let row = written.popFirst(), row.content.key == hash(put.key),
        !lacksKey(put, at: revision - 1)
      else { return false }
      let old = self.row(of: row.content.key, at: revision - 1)
      let hasValue =
        put.ignoreValue
        ? old?.lease != row.lease || old?.content == row.content : row.has(put.key, put.value)
      guard hasValue, row.lease == (put.ignoreLease ? old?.lease : put.lease) else { return false }
    }
    let deleted = Set(made.filter(\.isTombstone).map(\.content.key))
    return !made.isEmpty && written.isEmpty
      && deletedKeys(path, step, at: revision - 1) ?? deleted == deleted
  }

  private func hash(_ key: [UInt8]) -> UInt64 { WrittenContent(key: key.rawSpan).key }
}

extension HashedRow {
  fileprivate func has(_ key: [UInt8], _ value: [UInt8]) -> Bool {
    content == WrittenContent(key: key.rawSpan, value: value.rawSpan, lease: lease)
  }
}
