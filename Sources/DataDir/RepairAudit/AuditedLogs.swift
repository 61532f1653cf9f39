internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import Environment
internal import EtcdMessages
internal import ProtoWire
internal import WALFormat

/// Hashes of what a put writes, or of the key that a deletion names.
struct WrittenContent {
  /// Hash of the key.
  let key: UInt64
  /// Hash of the value.
  let value: UInt64
  /// Hash of key, value and lease.
  let whole: UInt64

  init(key: RawSpan, value: RawSpan, lease: Int64) {
    self.key = key.tableHash
    self.value = ~value.tableHash
    let mixed = (self.key ^ self.key &>> 31) &* 0x9e37_79b9_7f4a_7c15 &+ self.value
    whole = (mixed ^ mixed &>> 29) &* 0xbf58_476d_1ce4_e5b9 &+ UInt64(bitPattern: lease)
  }

  /// Hashes an encoded row.
  init(_ view: KeyValueView, in row: RawSpan) {
    self.init(key: row.extracting(view.key), value: row.extracting(view.value), lease: view.lease)
  }
}

/// Every entry of the sources' logs whose checksum is right, also behind damage.
struct AuditedLogs {
  let reports: [TargetReport]
  let fileSystem: any FileSystem
  let progress: any ProgressSink

  /// What the logs write.
  struct Writes {
    /// Index of the last entry with each content, by ``WrittenContent/whole``.
    var indexes: [UInt64: UInt64] = [:]
    /// Hashes of keys and of values, if they were asked for.
    var parts: Set<UInt64> = []
    /// Hashes of keys with puts that keep the old value or lease, which the log does not show.
    var updatedKeys: Set<UInt64> = []
  }

  /// Reads the puts.
  ///
  /// - Parameter wanted: The hashes of interest; nil for those of all contents.
  /// - Returns: Where each content was written.
  /// - Throws: `FileError` if a log cannot be read.
  func writes(only wanted: Set<UInt64>?) throws(FileError) -> Writes {
    var writes = Writes()
    try forEachEntry { index, data in
      LoggedWrite.visit(data) { write in
        switch write {
        case .put(let key, let value, let lease):
          let content = WrittenContent(
            key: data.extracting(key),
            value: data.extracting(value),
            lease: lease
          )
          if wanted?.contains(content.whole) ?? true { writes.indexes[content.whole] = index }
          if wanted?.contains(content.key) == true { writes.parts.insert(content.key) }
          if wanted?.contains(content.value) == true { writes.parts.insert(content.value) }
        case .update(let key): writes.updatedKeys.insert(data.extracting(key).tableHash)
        case .deletion, .deletions: break
        }
      }
    }
    return writes
  }

  /// Returns the keys that the entries of some ranges name in their writes.
  func keys(writtenBy ranges: [ClosedRange<UInt64>], inTransactions: Bool = false) throws(FileError)
    -> Set<[UInt8]>
  {
    var keys: Set<[UInt8]> = []
    guard !ranges.isEmpty else { return keys }
    try forEachEntry { index, data in
      guard ranges.contains(where: { $0.contains(index) }) else { return }
      guard !inTransactions || LoggedWrite.requestField(of: data) == 6 else { return }
      LoggedWrite.visit(data) { write in
        switch write {
        case .put(let key, _, _), .update(let key), .deletion(let key): keys.insert(data.array(key))
        case .deletions: break
        }
      }
    }
    return keys
  }

  /// Returns the number of entries in a range that may have made a revision.
  func writeCount(after first: UInt64, through last: UInt64) throws(FileError) -> Int {
    var indexes: Set<UInt64> = []
    guard first < last else { return 0 }
    try forEachEntry { index, data in
      guard index > first, index <= last else { return }
      LoggedWrite.visit(data) { _ in indexes.insert(index) }
    }
    return indexes.count
  }

  private func forEachEntry(_ body: (UInt64, RawSpan) -> Void) throws(FileError) {
    for parts in reports.compactMap(\.parts) where parts.wal != nil {
      guard let path = parts.layout.wal?.path else { continue }
      let directory = try WALDirectory(fileSystem: fileSystem, path: path)
      _ = try WALWalk(fileSystem, directory).forEach(progress: progress) { _, step, window in
        guard case .record(let record) = step, record.kind == .entry else { return true }
        let bytes = window.extracting(record.data ?? 0..<0)
        do throws(ProtoError) {
          let entry = try EntryView(decoding: bytes)
          if entry.type == .normal, entry.isProven(by: record) {
            body(entry.index, bytes.extracting(entry.data ?? 0..<0))
          }
        } catch {
          return true
        }
        return true
      }
    }
  }
}
