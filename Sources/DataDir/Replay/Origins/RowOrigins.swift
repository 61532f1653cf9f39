internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import Environment
internal import EtcdMessages
internal import ProtoWire
internal import SchemaFormat

/// Finds the log entries that wrote the rows of a database that is older than the log.
///
/// The state at the beginning of such a log is unknown, so its entries cannot be applied. But each
/// row holds the key, value and lease of the put that wrote it, and each entry creates at most one
/// revision, in the order of the log. A row between two `Ties` was written by an entry between
/// them. If no entry of the log writes its content, the row is damaged.
///
/// > Source: formats.md §7.1.
struct RowOrigins {
  /// A row of the database, and the write with the same content.
  struct Row: BitwiseCopyable {
    private let stored: RowContent
    /// Number of the write, from 1; 0 for none, ``ambiguous`` for several.
    var write: UInt32 = 0
    /// Position of the first row with the same content, from 1; 0 if there is no other.
    var twin: UInt32 = 0

    init(_ stored: RowContent) { self.stored = stored }

    /// Main revision.
    var main: Int64 { stored.main }
    /// Key of the row.
    var at: RevisionKey { stored.at }
    /// Hash of the user key.
    var key: UInt64 { stored.key }
    /// Hash of key, value and lease.
    var content: UInt64 { stored.hash }
  }

  /// Stands for the number of the write if several writes have the same content.
  static let ambiguous = UInt32.max

  /// The rows in revision order.
  private(set) var rows: [Row] = []
  /// Whether every row could be read.
  let isWhole: Bool
  /// Number of entries so far that may have created a revision.
  private(set) var writeCount: UInt32 = 0
  /// The last put with `ignore_value` or `ignore_lease` for each key hash; the WAL lacks its row.
  private(set) var lastUpdates: [UInt64: UInt32] = [:]
  /// For each write, whether it is a put without a lease, which only an alarm or auth can stop.
  private(set) var arePlainPuts: [Bool] = []
  /// Whether an entry is about alarms or switches auth off, so that plain puts may have failed.
  private(set) var mayHaveRefusals = false
  /// All deletions of single keys, and the puts whose content no row has.
  private(set) var attempts: [(key: UInt64, write: UInt32, isDeletion: Bool)] = []
  /// Numbers of the writes that delete a range.
  private(set) var rangeDeletions: [UInt32] = []
  /// Number of the last write that deletes a range or the keys of a lease; 0 for none.
  private(set) var lastWideDeletion: UInt32 = 0
  /// The last write of each content that several have, by the position of its first row.
  private var lastWrites: [Int: UInt32] = [:]
  /// Hash table with the positions of rows by their content, from 1.
  private var slots: [UInt32] = []

  /// Reads the rows of a database.
  ///
  /// - Throws: `FileError` if it cannot be read.
  init(
    of database: DatabaseFile,
    _ runner: some WorkRunner,
    progress: any ProgressSink
  ) throws(FileError) {
    var reader = RowReader(database, hasValueChecksums: true)
    progress.begin("rows", totalByteCount: database.byteCount)
    let rows: [RowContent] = try reader.reduce(into: [], runner, progress: progress) {
      rows,
      row,
      _ in
      rows.append(RowContent(row))
    }
    self.init(rows, isWhole: reader.isWhole)
  }

  /// Begins with rows in revision order.
  init(_ all: [RowContent], isWhole: Bool) {
    self.isWhole = isWhole
    // Rows are numbered with 32 bits. A database with more rows is not compared.
    if all.count < Int(UInt32.max) { rows = all.map(Row.init) }
    var slotCount = 1 << 10
    while slotCount < rows.count * 3 / 2 { slotCount *= 2 }
    slots = [UInt32](repeating: 0, count: slotCount)
    for position in rows.indices {
      let slot = slot(of: rows[position].content)
      if slots[slot] == 0 {
        slots[slot] = UInt32(position + 1)
      } else {
        rows[position].twin = slots[slot]
        rows[Int(slots[slot]) - 1].twin = slots[slot]
      }
    }
  }

  /// Returns the slot of a content, or the free slot for it.
  private func slot(of content: UInt64) -> Int {
    let mask = slots.count &- 1
    var slot = Int(truncatingIfNeeded: content) & mask
    while slots[slot] != 0, rows[Int(slots[slot]) &- 1].content != content {
      slot = (slot &+ 1) & mask
    }
    return slot
  }

  /// Adds the next entry of the log.
  ///
  /// - Returns: Whether the entry may have created a revision.
  @discardableResult
  mutating func take(_ data: RawSpan) -> Bool {
    let number = writeCount &+ 1
    var (isWrite, hasNoLease) = (false, false)
    LoggedWrite.visit(data) { write in
      isWrite = true
      switch write {
      case .put(let key, let value, let lease):
        hasNoLease = lease == 0
        let (hash, value) = (data.extracting(key).tableHash, data.extracting(value))
        let content = RowContent.put(hash, CRC32C.checksum(value), value.byteCount, lease: lease)
        if !note(content, number) { attempts.append((hash, number, false)) }
      case .deletion(let key):
        let hash = data.extracting(key).tableHash
        _ = note(RowContent.deletion(of: hash), number)
        attempts.append((hash, number, true))
      case .update(let key): lastUpdates[data.extracting(key).tableHash] = number
      case .deletions: lastWideDeletion = number
      }
    }
    let field = LoggedWrite.requestField(of: data)
    if field == 10 || field == 1011 { mayHaveRefusals = true }
    guard isWrite else { return false }
    writeCount = number
    if lastWideDeletion == number, field != 9 { rangeDeletions.append(number) }
    arePlainPuts.append(field == 4 && hasNoLease)
    return true
  }

  /// Remembers which write has a content; returns whether a row has it.
  private mutating func note(_ content: UInt64, _ number: UInt32) -> Bool {
    let position = Int(slots[slot(of: content)]) &- 1
    guard position >= 0 else { return false }
    let known = rows[position].write
    rows[position].write = known == 0 || known == number ? number : Self.ambiguous
    if rows[position].write == Self.ambiguous { lastWrites[position] = number }
    return true
  }

  /// Returns the number of the last write with the content of a row; 0 for none.
  func lastWrite(of row: Row) -> UInt32 {
    let position = Int(slots[slot(of: row.content)]) &- 1
    return lastWrites[position] ?? rows[position].write
  }

  /// Returns whether an entry of the log writes the content of a row.
  func isMade(_ row: Row) -> Bool {
    row.twin == 0 ? row.write != 0 : rows[Int(row.twin) - 1].write != 0
  }
}
