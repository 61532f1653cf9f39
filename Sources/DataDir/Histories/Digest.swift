internal import ByteCoding
package import DataDirCheck
internal import DataDirReading
package import Environment
internal import EtcdMessages
internal import SchemaFormat

/// The checksum of each row of a database at one moment, without any key or value.
///
/// etcd has no checksums for values. A row never changes once it is written, so a digest proves
/// the rows that are older than the log. All numbers are little-endian:
///
///      0              12        16        24       32      40         48
///     ┌──────────────┬─────────┬─────────┬────────┬───────┬──────────┬───────┐
///     │ assay digest │ version │ cluster │ member │ index │ revision │ count │
///     │              │     u32 │     u64 │    u64 │   u64 │      i64 │   u64 │
///     └──────────────┴─────────┴─────────┴────────┴───────┴──────────┴───────┘
///      56         64          68      72
///     ┌──────────┬───────────┬───────┬───────┬─────────┬─────────┐
///     │ main i64 │ sub   u32 │ crc   │ size  │ × count │ SHA-256 │
///     └──────────┴───────────┴───────┴───────┴─────────┴─────────┘
///
/// > Source: digest.md.
package struct Digest: Sendable {
  /// The file that it was read from; empty if it was not read.
  package private(set) var path = ""
  /// Ids of cluster and member; 0 for a database without a log.
  let clusterID: UInt64
  let memberID: UInt64
  /// The consistent index of the database.
  let index: UInt64
  /// Its current revision.
  package let revision: Int64
  /// Its rows, in order.
  package private(set) var rows: [RowSum] = []

  private static let magic = Array("assay digest".utf8)
  private static let version: UInt32 = 1
  private static let (headByteCount, rowByteCount) = (56, 20)

  /// Reads the rows of a database in which `verify` has found no error.
  ///
  /// - Throws: `FileError` if the database cannot be read.
  /// - Complexity: O(*n*) in its bytes
  package init(of source: Witnesses) throws {
    let (metadata, backend) = (source.report?.parts?.wal?.metadata, source.report?.parts?.backend)
    (clusterID, memberID) = (metadata?.clusterID ?? 0, metadata?.nodeID ?? 0)
    (index, revision) = (backend?.consistentIndex ?? 0, backend?.revision ?? 1)
    var rows: [RowSum] = []
    try source.forEachRow { row, _, _ in if row.isReached { rows.append(row.sum) } }
    self.rows = rows
  }

  /// The bytes of its file.
  package var encoded: [UInt8] {
    var bytes = Self.magic
    bytes.reserveCapacity(Self.headByteCount + rows.count * Self.rowByteCount + 32)
    func append(_ number: some FixedWidthInteger) {
      for shift in stride(from: 0, to: number.bitWidth, by: 8) {
        bytes.append(UInt8(truncatingIfNeeded: number >> shift))
      }
    }
    append(Self.version)
    for number in [clusterID, memberID, index, UInt64(bitPattern: revision), UInt64(rows.count)] {
      append(number)
    }
    for row in rows {
      append(row.main)
      append(UInt32(truncatingIfNeeded: row.at.revision.sub) << 1 | (row.at.isTombstone ? 1 : 0))
      append(row.crc)
      append(row.byteCount)
    }
    return bytes + SHA256.hash(bytes.rawSpan)
  }

  /// Reads a file; nil if there is none, or if it does not begin as a digest.
  ///
  /// - Throws: `FileError` if it is a digest that cannot be used.
  /// - Complexity: O(*n*) in its bytes
  package init?(at path: String, on fileSystem: any FileSystem) throws(FileError) {
    // Whoever takes the path for something else says why it cannot be read.
    let opened = Result { () throws(FileError) -> (any ReadableFile, [UInt8])? in
      guard try fileSystem.status(path).kind == .file else { return nil }
      let file = try fileSystem.open(path)
      return (file, try file.bytes(at: 0, byteCount: Self.headByteCount))
    }
    guard case .success(let (file, head)?) = opened, head.starts(with: Self.magic) else {
      return nil
    }
    func refusal(_ reason: String) -> FileError {
      .failed(path: path, operation: "read", reason: reason)
    }
    guard head.count == Self.headByteCount else { throw refusal("the digest is truncated") }
    let version: UInt32 = head.rawSpan.littleEndian(at: 12)
    guard version == Self.version else {
      throw refusal("the digest has format version \(version); this assay reads \(Self.version)")
    }
    let count: UInt64 = head.rawSpan.littleEndian(at: 48)
    let end = file.byteCount - SHA256.digestByteCount
    guard count <= Self.rowCountMax, Self.headByteCount + Int(count) * Self.rowByteCount == end
    else { throw refusal("the digest is damaged: its size is not that of \(count) rows") }
    let bytes = try file.bytes(at: 0, byteCount: file.byteCount)
    guard bytes.count == file.byteCount,
      SHA256.hash(bytes.rawSpan.extracting(0..<end)).elementsEqual(bytes[end...])
    else { throw refusal("the digest is damaged: its SHA-256 does not match") }
    self.path = path
    (clusterID, memberID) = (head.rawSpan.littleEndian(at: 16), head.rawSpan.littleEndian(at: 24))
    (index, revision) = (head.rawSpan.littleEndian(at: 32), head.rawSpan.littleEndian(at: 40))
    for offset in stride(from: Self.headByteCount, to: end, by: Self.rowByteCount) {
      let row = Self.row(in: bytes.rawSpan, at: offset)
      guard rows.last?.at.revision ?? Revision(main: 0) < row.at.revision else {
        throw refusal("the digest is damaged: its rows are out of order at offset \(offset)")
      }
      rows.append(row)
    }
  }

  /// A database of 100 GB has fewer rows.
  private static let rowCountMax = 1 << 28

  private static func row(in bytes: RawSpan, at offset: Int) -> RowSum {
    let sub: UInt32 = bytes.littleEndian(at: offset + 8)
    let revision = Revision(main: bytes.littleEndian(at: offset), sub: Int64(sub >> 1))
    return RowSum(
      RevisionKey(revision: revision, isTombstone: sub & 1 == 1),
      crc: bytes.littleEndian(at: offset + 12),
      byteCount: Int(bytes.littleEndian(at: offset + 16, as: UInt32.self))
    )
  }

  /// Takes the digests out of some paths.
  ///
  /// - Throws: `FileError` if one of them cannot be used.
  package static func take(from paths: inout [String], on fileSystem: any FileSystem)
    throws(FileError) -> [Digest]
  {
    var digests: [Digest] = []
    for path in paths { digests += [try Digest(at: path, on: fileSystem)].compactMap { $0 } }
    paths.removeAll { path in digests.contains { $0.path == path } }
    return digests
  }
}
