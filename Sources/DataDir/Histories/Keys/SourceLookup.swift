internal import ByteCoding
package import DataDirCheck
internal import DataDirReading
package import EtcdMessages
internal import Synchronization

/// Reads the sources again, to find the keys and values of which the facts have only hashes.
package struct SourceLookup: Sendable {
  /// The member.
  package let own: SourceReader
  private let sources: [SourceReader]
  private let logs: [SourceReader]

  /// Prepares to read some sources.
  package init(_ related: RelatedSources) {
    (own, logs) = (related.own, related.logs)
    sources = [related.own] + related.relatives.map(\.source)
  }

  /// Reads the sources again, and calls a body with the key of each row and write.
  ///
  /// After the body has returned false, no further file is read.
  package func forEachKey(_ body: (RawSpan) -> Bool) throws {
    var goesOn = true
    // Of another host, only the pages and segments with further keys are read.
    var seen: Set<UInt64>? = sources.contains(where: \.isFar) ? [] : nil
    func take(_ key: RawSpan) {
      seen?.insert(WrittenContent(key: key).key)
      goesOn = body(key)
    }
    for source in sources where goesOn && !source.isFar {
      try source.forEachRow { _, view, value in take(value.extracting(view.key)) }
      if goesOn { try source.forEachWrittenKey(until: { !goesOn }, take) }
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
    var isDone: Bool { names.count == hashes.count }
    func isMissing(_ hash: UInt64) -> Bool { hashes.contains(hash) && names[hash] == nil }
    func take(_ key: RawSpan) {
      let hash = WrittenContent(key: key).key
      if isMissing(hash), key.byteCount > 0 { names[hash] = key.array() }
    }
    // The facts tell which pages and segments have a key.
    for source in sources where !isDone && !source.isFar {
      for row in try source.rows().rows where isMissing(row.content.key) {
        for value in try source.values(beside: row).values {
          if let view = KeyValueView(ifValid: value.rawSpan) {
            take(value.rawSpan.extracting(view.key))
          }
        }
      }
      guard !isDone,
        let first = try source.log().writes.first(where: { isMissing($0.content.key) })
      else { continue }
      try source.forEachWrittenKey(from: first.index, until: { isDone }, take)
    }
    guard !isDone else { return names }
    try forEachKey { key in
      take(key)
      return !isDone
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
      try source.forEachWrite(from: first.index, until: { found.count == contents.count }) {
        write,
        data in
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
