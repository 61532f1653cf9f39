internal import ByteCoding
internal import DataDirCheck
internal import RepairProof

/// Finds the keys whose last write in a WAL a result does not show.
struct UnservedWrites {
  private let result: ServedState
  /// For each key, the last entry of this history whose write the result shows.
  private var shownIndexes: [UInt64: UInt64] = [:]
  /// The served keys of each lease.
  private let leasedKeys: [Int64: [UInt64]]
  /// The rows of the result's history.
  private let stored: ContentTable

  init(_ result: ServedState, in sources: [SourceFacts]) {
    (self.result, stored) = (result, ContentTable(result.proof.rows, where: \.isPut))
    leasedKeys = Dictionary(
      grouping: result.newest.all.filter { $0.isPut && $0.lease != 0 },
      by: \.lease
    )
    .mapValues { $0.map(\.content.key) }
    // If the base may be from another history, its WAL's indexes cannot be compared with ours.
    let comparable = sources.filter {
      result.isTrusted($0) && ($0.isOwn || result.doubtedBases.isEmpty)
    }
    for write in comparable.compactMap(\.log).lazy.flatMap(\.writes)
    where isShown(write) {
      shownIndexes[write.content.key] = max(shownIndexes[write.content.key] ?? 0, write.index)
    }
  }

  /// Returns each such key of a source, with the index of the entry.
  func keys(of source: SourceFacts) -> [(key: UInt64, index: UInt64)] {
    let end = result.proof.overwrittenIndexes[source.path] ?? .max
    let logged = unshown(
      (source.log?.writes ?? []).prefix { $0.index < end },
      from: result.firstOpenIndex(of: source),
      damagedAt: source.database.flatMap { $0.isWhole ? nil : $0.index }
    )
    let isRival = result.isRival(source)
    // Find the last put of the WAL that has a row. A key with a higher revision was overwritten
    // later, so its earlier puts are not lost. This fails if the base may be of another history.
    let puts = result.doubtedBases.isEmpty ? source.log?.writes : nil
    let last = puts?.last { $0.kind == .put && stored[$0.content] != nil }
    let revision =
      last.flatMap { stored[$0.content] }.map { result.proof.rows[$0].sum.main } ?? .max
    return logged.filter { key, index in
      let isReplaced =
        index <= min(last?.index ?? 0, result.lastIndex)
        && result.newest[key]?.sum.main ?? 0 > revision
      return isRival || shownIndexes[key] ?? 0 < index && !isReplaced
    }
      + unshown(source.skippedWrites[...], from: 0)
  }

  private func isShown(_ write: HashedWrite) -> Bool {
    (write.kind == .put || write.kind == .deletion) && result.shows(write.content)
  }

  /// Returns the keys that the writes from an index on ask for, after the last that their row shows.
  ///
  /// Entries after `damagedAt` were compared with a database that may have lost the earlier write.
  private func unshown(
    _ writes: ArraySlice<HashedWrite>,
    from first: UInt64,
    damagedAt: UInt64? = nil
  ) -> [(key: UInt64, index: UInt64)] {
    // The lease is that of all missing writes of the key; 0 if they have none, or several.
    var missing: [UInt64: (index: UInt64, lease: Int64)] = [:]
    var (shown, leased) = ([UInt64: HashedWrite](), [Int64: [UInt64]]())
    for write in writes where write.kind != .range && (write.index >= first || isShown(write)) {
      let (key, lease) = (write.content.key, write.lease)
      let isForgotten =
        (shown[key]?.index ?? .max) <= damagedAt ?? 0 && damagedAt ?? 0 < write.index
      if write.kind == .revocation {
        for key in leased.removeValue(forKey: lease) ?? []
        where result[key] == nil && missing[key]?.lease == lease {
          missing[key] = nil
        }
        for key in leasedKeys[lease] ?? [] { missing[key] = (write.index, 0) }
      } else if isShown(write) {
        (shown[key], missing[key]) = (write, nil)
      } else if missing[key] != nil || !write.fails(after: isForgotten ? nil : shown[key]) {
        missing[key] = (write.index, missing[key]?.lease ?? lease == lease ? lease : 0)
        if lease != 0 { leased[lease, default: []].append(key) }
      }
    }
    return missing.map { ($0, $1.index) }.sorted { $0 < $1 }
  }
}

extension HashedWrite {
  /// Whether it cannot have taken effect after another write of its key, with none between them.
  ///
  /// It is the other branch of that transaction, or expects the same row as the other.
  fileprivate func fails(after other: HashedWrite?) -> Bool {
    // No key has revision 1.
    other?.index == index || expectedRevision == 1
      || expectedRevision ?? 0 > 0 && expectedRevision == other?.expectedRevision
  }
}
