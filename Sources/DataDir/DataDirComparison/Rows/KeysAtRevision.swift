internal import BoltFormat
internal import ByteCoding
package import DataDirReading
package import Environment
package import EtcdMessages
internal import SchemaFormat

/// The keys that exist at a revision, each with the digest and the place of its row.
///
/// Keys are identified by a hash of their name, and values are not kept. So a million keys take
/// about 50 MB, however large the database is. The hash has a random seed for each process.
package struct KeysAtRevision: Sendable {
  /// The newest row of a key.
  package struct State: Equatable, Sendable {
    /// Hash of the encoded `KeyValue`: key, revisions, version, lease and value.
    package var digest: UInt64
    /// Page and item of the row in one integer.
    private var packedPlace: UInt64

    /// Bits for the item: bolt has a 16-bit count of items on a page.
    private static let itemBitCount: UInt64 = 16

    init(_ row: StreamedRow, _ value: RawSpan) {
      digest = value.tableHash
      packedPlace =
        row.place.page.rawValue << Self.itemBitCount
        | UInt64(UInt16(truncatingIfNeeded: row.place.item))
    }

    /// Place of the row, to read it again.
    package var place: RowPlace {
      RowPlace(
        page: PageID(packedPlace >> Self.itemBitCount),
        item: Int(UInt16(truncatingIfNeeded: packedPlace))
      )
    }
  }

  /// State of each key, by the hash of its name.
  package private(set) var states: [UInt64: State] = [:]

  /// Adds the next row; a tombstone removes its key.
  ///
  /// - Complexity: O(*n*) in the bytes of the row
  package mutating func take(_ row: StreamedRow, _ value: RawSpan) {
    let name = value.extracting(row.view.key).tableHash
    states[name] = row.at.isTombstone ? nil : State(row, value)
  }

  /// Removes a key and returns its state.
  mutating func remove(_ name: UInt64) -> State? { states.removeValue(forKey: name) }

  /// Reads the keys that exist at a revision.
  ///
  /// - Parameters:
  ///   - interval: Which keys.
  ///   - revision: The revision; 0 for the current one.
  ///   - rows: The rows of the database.
  ///   - progress: Told of every page read.
  /// - Throws: ``RangeError`` if the revision cannot be read, `FileError` if the file cannot.
  /// - Complexity: O(*n*) in the bytes of the rows up to the revision
  package init(
    in interval: KeyInterval,
    at revision: Int64,
    from rows: inout RowStream,
    progress: any ProgressSink
  ) throws {
    let last = revision > 0 ? revision : nil
    try rows.forEach(in: interval, upTo: last, readsAll: false, progress: progress) { take($0, $1) }
  }
}
