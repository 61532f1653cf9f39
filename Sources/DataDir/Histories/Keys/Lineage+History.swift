internal import ByteCoding
package import DataDirCheck
internal import DataDirReading
package import EtcdMessages
package import SchemaFormat
internal import Synchronization

/// A source, and how far it is of the history that is repaired.
package struct HistorySource: Sendable {
  /// Its rows and entries.
  package let witnesses: Witnesses
  /// Its rows count up to this revision.
  package var lastRevision = Int64.max
  /// The last entry of this history that its database has applied; nil if its log is another.
  package var appliedIndex: UInt64?
  /// Whether it has all keys, so that the absence of a row is a proof.
  package var hasAllKeys = true
  /// A SHA-256 proves its rows up to this revision to be those of this history.
  package var lastSealedRevision: Int64 = 0

  /// The revisions of its rows that an earlier repair of the member has given up; they do not count.
  package var givenUp: Set<Revision> = []

  /// Describes a database of the member itself.
  package init(_ witnesses: Witnesses) {
    (self.witnesses, appliedIndex) = (witnesses, witnesses.consistentIndex)
    if witnesses.isSealed { lastSealedRevision = .max }
  }
}

/// Keeps the history of a lineage once it is known.
final class HistoryCache: Sendable {
  fileprivate let history = Mutex<KnownHistory?>(nil)
}

/// The sources as parts of one history.
extension Lineage {
  /// The sources whose logs are of this history, the member itself first.
  package var logs: [Witnesses] { [own] + relatives.filter { $0.use == .everything }.map(\.source) }

  /// Returns what the sources prove; they are read when it is first asked for.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  package func history() throws -> KnownHistory {
    if let known = cache.history.withLock({ $0 }) { return known }
    let found = try KnownHistory(self)
    cache.history.withLock { $0 = found }
    return found
  }

  /// Returns the sources with rows of this history, the member itself first.
  func sources() throws -> [HistorySource] {
    try [HistorySource(own)]
      + relatives.filter { $0.lastRevision > 0 }.map { relative in
        var source = try source(relative)
        if relative.isUnproven { source.appliedIndex = nil }
        return source
      }
  }

  /// Describes how far a further source is of this history.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  package func source(_ relative: Relative) throws -> HistorySource {
    var source = HistorySource(relative.source)
    source.lastRevision = relative.lastRevision
    // After the last row that both have, the two may have gone on differently.
    if relative.source.isSealed {
      source.lastSealedRevision = relative.kinship.sharedRevision ?? .max
    }
    switch relative.use {
    case .everything, .unproven: break
    case .origin: source.appliedIndex = try own.log().restoreIndex
    case .someRows: (source.appliedIndex, source.hasAllKeys) = (nil, false)
    case .rowsBeforeRepair:
      (source.appliedIndex, source.hasAllKeys) = (nil, false)
      source.givenUp = try own.revisions(missingOf: relative.source)
    case .rows, .nothing: source.appliedIndex = nil
    }
    return source
  }

  /// Reads the sources again, and calls a body with the key of each row and write.
  ///
  /// After the body has returned false, no further file is read.
  package func forEachKey(_ body: (RawSpan) -> Bool) throws {
    var goesOn = true
    let sources = [own] + relatives.map(\.source)
    // Of another host, only the pages and segments with further keys are read.
    var seen: Set<UInt64>? = sources.contains(where: \.isFar) ? [] : nil
    func take(_ key: RawSpan) {
      seen?.insert(WrittenContent(key: key).key)
      goesOn = body(key)
    }
    for source in sources where goesOn && !source.isFar {
      try source.forEachRow { _, view, value in take(value.extracting(view.key)) }
      if goesOn { try source.forEachWrittenKey(take) }
    }
    for source in sources where source.isFar {
      for row in try source.rows().rows where goesOn && seen?.contains(row.content.key) == false {
        if let key = try source.pair(of: row)?.key { take(key.rawSpan) }
      }
      let first = try source.log().writes.first { write in
        !write.isWide && seen?.contains(write.content.key) == false
      }
      if goesOn, let first { try source.forEachWrittenKey(from: first.index, take) }
    }
  }

  /// Finds the keys that have some hashes.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  package func keys(_ hashes: Set<UInt64>) throws -> [UInt64: [UInt8]] {
    var names: [UInt64: [UInt8]] = [:]
    guard !hashes.isEmpty else { return names }
    try forEachKey { key in
      let hash = WrittenContent(key: key).key
      if hashes.contains(hash), names[hash] == nil, key.byteCount > 0 { names[hash] = key.array() }
      return names.count < hashes.count
    }
    return names
  }

  /// Finds the key and the value of the puts that have some contents.
  ///
  /// - Throws: `FileError` if a log cannot be read.
  package func puts(_ contents: Set<WrittenContent>) throws -> [WrittenContent: KeyValue] {
    var found: [WrittenContent: KeyValue] = [:]
    for source in logs where found.count < contents.count {
      let first = try source.log().writes.first {
        contents.contains($0.content) && found[$0.content] == nil
      }
      guard let first else { continue }
      try source.forEachWrite(from: first.index) { write, data in
        guard case .put(let key, let value, let lease) = write else { return }
        let content = WrittenContent(
          key: data.extracting(key),
          value: data.extracting(value),
          lease: lease
        )
        guard contents.contains(content), found[content] == nil else { return }
        var pair = KeyValue()
        (pair.key, pair.value, pair.lease) = (data.array(key), data.array(value), lease)
        found[content] = pair
      }
    }
    return found
  }
}
