internal import ByteCoding
internal import DataDirReading
package import EtcdMessages
internal import ProtoWire
internal import WALFormat

/// Entries of one segment with consecutive indexes, copied for another thread.
package struct EntryBatch: Sendable {
  /// An entry.
  package struct Item: Sendable {
    /// Its fields; the range of its data refers to the record, not to the batch.
    package let entry: EntryView
    /// Range of its data in ``EntryBatch/bytes``.
    package let data: Range<Int>
    /// Byte offset of its frame in the segment.
    package let offset: Int
    /// Number of entry records before this entry in the WAL.
    package let ordinal: Int
  }

  /// Position of the segment in the log.
  package let segment: Int
  /// Number of entry records in all earlier segments.
  package let firstOrdinal: Int
  /// The entries.
  package fileprivate(set) var items: [Item] = []
  /// The data of all entries, concatenated.
  package fileprivate(set) var bytes: [UInt8] = []
}

/// Collects the entries of a log in batches, up to its first damage or gap.
struct EntryBatcher {
  /// A batch of this size is still in the processor's cache when it is used.
  private static let byteCountMax = 256 << 10

  private var batch = EntryBatch(segment: 0, firstOrdinal: 0)
  private var ordinal = 0
  private var lastIndex: UInt64?
  private var hasEnded = false

  /// Takes the next step of the log's segments, and returns a batch if one is complete.
  mutating func take(_ step: DecoderStep, _ window: RawSpan) -> EntryBatch? {
    guard !hasEnded else { return nil }
    switch step {
    case .record(let record):
      guard record.kind == .entry else { return nil }
      hasEnded = !add(record, window.extracting(record.data ?? 0..<0))
      guard hasEnded || batch.bytes.count >= Self.byteCountMax else { return nil }
    case .damage, .skipped: hasEnded = true
    case .end:
      defer { batch = EntryBatch(segment: batch.segment + 1, firstOrdinal: ordinal) }
      return batch
    case .needs: return nil
    }
    defer { batch = EntryBatch(segment: batch.segment, firstOrdinal: batch.firstOrdinal) }
    return batch
  }

  /// Adds an entry; returns false if it does not follow those that were handed on.
  private mutating func add(_ record: DecodedRecord, _ bytes: RawSpan) -> Bool {
    let entry: EntryView
    do throws(ProtoError) { entry = try EntryView(decoding: bytes) } catch { return false }
    guard entry.isProven(by: record) else { return false }
    if let lastIndex, entry.index != lastIndex &+ 1 {
      // A new leader replaces the last few entries.
      guard let first = batch.items.firstIndex(where: { $0.entry.index == entry.index }) else {
        return false
      }
      batch.bytes.removeSubrange(batch.items[first].data.lowerBound...)
      batch.items.removeSubrange(first...)
    }
    if batch.items.isEmpty { batch.bytes.reserveCapacity(Self.byteCountMax * 9 / 8) }
    let start = batch.bytes.count
    batch.bytes.append(bytes.extracting(entry.data ?? 0..<0))
    batch.items.append(
      .init(entry: entry, data: start..<batch.bytes.count, offset: record.offset, ordinal: ordinal)
    )
    (ordinal, lastIndex) = (ordinal + 1, entry.index)
    return true
  }
}
