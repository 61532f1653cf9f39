internal import ByteCoding
internal import DataDirCheck
internal import Environment
internal import EtcdMessages
internal import SchemaFormat

/// The part of a digest that stands for the files: what their damage means, rows and entries.
struct DigestContents {
  var damage: KnownDamage
  /// Bucket `meta` of the tree that has the rows; after damage, that may be an older one.
  private(set) var meta: [[UInt8]: [UInt8]] = [:]
  let rows: DigestRows
  let log: HashedLog

  /// Encodes the rows, entries and WAL events of a source for its digest.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  /// - Complexity: O(*n*) in the bytes of database and log
  static func packed(_ source: SourceReader, isConnected: Bool) throws -> ReportOrigin {
    let found = try source.runner.together {
      try source.rows()
    } and: {
      _ = try source.log()
    }
    var positions = [WrittenContent: Int](minimumCapacity: found.rows.count)
    for (position, row) in found.rows.enumerated() { positions[row.content] = position }
    let log = isConnected ? try source.log() : try source.log().tail { positions[$0] != nil }
    var packer = Packer()
    source.damage.pack(into: &packer)
    packer.count(source.meta.count)
    for key in source.meta.keys.sorted(by: { $0.lexicographicallyPrecedes($1) }) {
      for part in [key, source.meta[key] ?? []] { packer.data(part) }
    }
    DigestRows(rows: found.rows, shown: found.shown).pack(into: &packer, isConnected: isConnected)
    log.pack(into: &packer, positions)
    return ReportOrigin(isConnected: isConnected, hashes: packer.bytes, events: log.packedEvents)
  }

  /// Reads those of a report; nil unless it comes from a digest.
  ///
  /// - Throws: `FileError` if they are damaged.
  init?(of report: TargetReport) throws(FileError) {
    guard let origin = report.origin, report.parts != nil else { return nil }
    var bytes = PackedBytes(origin.hashes)
    do throws(PackedBytes.Fault) {
      damage = KnownDamage(report)
      try damage.unpack(from: &bytes)
      for _ in 0..<(try bytes.itemCount(eachAtLeast: 2)) {
        let (key, value) = (try bytes.data(), try bytes.data())
        if EtcdBucket.meta.accepts(key.rawSpan, value.rawSpan) { meta[key] = value }
      }
      rows = try DigestRows(from: &bytes, isConnected: origin.isConnected)
      var log = try HashedLog(from: &bytes, rows: rows.rows)
      if let events = origin.events { try log.readEvents(events) }
      log.metadata = report.parts?.wal?.metadata
      self.log = log
      guard bytes.isAtEnd else { throw bytes.fault("bytes are left over") }
    } catch {
      throw Digest.damage(error.message, in: report.path)
    }
  }
}
