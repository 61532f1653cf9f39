internal import EtcdMessages

/// One pass over a log that begins later than its database: what each entry has left there.
final class OriginSearch {
  /// The entries that wrote the rows.
  var origins: RowOrigins
  /// The entries that have left no trace.
  private(set) var lost: LostWrites

  init(_ origins: consuming RowOrigins, of stored: StoredDatabase) {
    (self.origins, lost) = (origins, LostWrites(stored))
  }

  /// Takes the next valid entry, also one after the consistent index.
  func take(_ entry: EntryView, _ data: RawSpan, at place: EntryPlace) {
    guard entry.type == .normal else { return }
    let isWrite = entry.index <= lost.stored.consistentIndex && origins.take(data)
    lost.take(data, index: entry.index, at: place, isWrite: isWrite)
  }
}
