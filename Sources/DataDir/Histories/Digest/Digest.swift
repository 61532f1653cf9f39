internal import ByteCoding
package import DataDirCheck
internal import DataDirReading
package import Environment
internal import EtcdMessages
internal import Findings
internal import SchemaFormat

/// What `verify` has found in a source, and the hashes of its rows and last entries.
///
/// It proves rows, for which etcd has no checksums, and it stands for a member on another host.
///
///      0              12        16     20
///     ┌──────────────┬─────────┬──────┬──────────────┬──────┬─────────┬─────────┐
///     │ assay digest │ version │ size │ report, JSON │ rows │ entries │ SHA-256 │
///     │              │     u32 │  u32 │              │      │         │         │
///     └──────────────┴─────────┴──────┴──────────────┴──────┴─────────┴─────────┘
///
/// > Source: digest.md.
package struct Digest: Sendable {
  /// The file that it was read from; empty if it was not read.
  package private(set) var path = ""
  /// Ids of cluster and member; 0 for a database without a log.
  private(set) var clusterID: UInt64 = 0
  private(set) var memberID: UInt64 = 0
  /// The consistent index of the database.
  private(set) var index: UInt64 = 0
  /// Its revision.
  package private(set) var revision: Int64 = 1
  /// The rows that it proves, in order; none if the source had an error.
  private(set) var rows: [RowSum] = []
  /// The key and value of each of these rows; empty in format version 1.
  private(set) var contents: [WrittenContent] = []
  /// The name of the host of the source.
  package private(set) var host = ""
  /// The report, with the paths of that host; nil in format version 1.
  package private(set) var report: TargetReport?

  private static let magic = Array("assay digest".utf8)
  private static let version: UInt64 = 2
  private static let headByteCount = 20
  /// The size limit; the digest of a 100 GB database is smaller.
  private static let byteCountMax = 6 << 30
  private static let reportByteCountMax = 64 << 20

  /// Returns the bytes of a digest.
  ///
  /// - Parameters:
  ///   - report: The report on the source, with absolute paths.
  ///   - source: Its rows and entries; nil for a single segment or snapshot.
  ///   - host: The name of this host.
  ///   - isConnected: Whether it goes to a host that may read the files; it then names some keys.
  /// - Returns: The bytes.
  /// - Throws: `FileError` if a file cannot be read.
  package static func encoded(
    _ report: TargetReport,
    _ source: SourceReader?,
    host: String,
    isConnected: Bool
  ) throws -> [UInt8] {
    var report = report
    report.parts?.removeSecrets(keepsRoles: isConnected)
    if !isConnected {
      report.revise { $0 = Redaction.on.finding($0) }
      report.prospect?.keys.example = nil
    }
    var (writer, packer) = (JSONWriter(), Packer())
    let packed = try source.map { try DigestContents.packed($0, isConnected: isConnected) }
    var json = report.json.setting("host", to: host.json)
    if let events = packed?.events { json = json.setting("events", to: Base64.encode(events).json) }
    writer.value(json)
    for number in [version, UInt64(writer.bytes.count)] { packer.fixed(number, byteCount: 4) }
    let bytes = magic + packer.bytes + writer.bytes + (packed?.hashes ?? [])
    return bytes + SHA256.hash(bytes.rawSpan)
  }

  static func damage(_ cause: String, in path: String) -> FileError {
    .failed(path: path, operation: "read", reason: "the digest is damaged: \(cause)")
  }

  /// Reads the bytes of a digest.
  ///
  /// - Throws: `FileError` if it cannot be used.
  /// - Complexity: O(*n*) in its bytes
  package init(_ bytes: [UInt8], at path: String, isConnected: Bool) throws(FileError) {
    self.path = path
    let end = bytes.count - SHA256.digestByteCount
    guard end >= Self.headByteCount, bytes.starts(with: Self.magic) else {
      throw .failed(path: path, operation: "read", reason: "the digest is truncated")
    }
    let version: UInt32 = bytes.rawSpan.littleEndian(at: 12)
    guard (1...Self.version).contains(UInt64(version)) else {
      let reason = "the digest has format version \(version); this assay reads 1 to \(Self.version)"
      throw .failed(path: path, operation: "read", reason: reason)
    }
    guard SHA256.hash(bytes.rawSpan.extracting(0..<end)).elementsEqual(bytes[end...]) else {
      throw Self.damage("its SHA-256 does not match; was it cut short, or sent as text?", in: path)
    }
    if version == 1 {
      try readRows(Array(bytes[..<end]))
    } else {
      try readReport(bytes, upTo: end, isConnected: isConnected)
    }
  }

  private mutating func readReport(_ bytes: [UInt8], upTo end: Int, isConnected: Bool)
    throws(FileError)
  {
    let size = Int(bytes.rawSpan.littleEndian(at: 16, as: UInt32.self))
    let start = Self.headByteCount + size
    guard start <= end, size <= Self.reportByteCountMax else {
      throw Self.damage("its report is too large", in: path)
    }
    let json: JSONValue
    do throws(JSONError) {
      json = try JSONValue(parsing: bytes.rawSpan.extracting(Self.headByteCount..<start))
    } catch {
      throw Self.damage(error.message, in: path)
    }
    guard var found = TargetReport(json: json) else {
      throw Self.damage("its report is not understood; is it of a later assay?", in: path)
    }
    // Older digests have no events. Invalid Base64 gives no bytes, which `readEvents` rejects.
    let events = json["events"].map { String(json: $0).flatMap(Base64.decode) ?? [] }
    found.origin = ReportOrigin(
      isConnected: isConnected,
      hashes: Array(bytes[start..<end]),
      events: events
    )
    (report, host) = (found, json["host"].flatMap(String.init(json:)) ?? "")
    let (metadata, backend) = (found.parts?.wal?.metadata, found.parts?.backend)
    (clusterID, memberID) = (metadata?.clusterID ?? 0, metadata?.nodeID ?? 0)
    (index, revision) = (backend?.consistentIndex ?? 0, backend?.revision ?? 1)
    found.path = path
    let all = try DigestContents(of: found)?.rows.rows ?? []
    let proven = found.verdict != .errors && !isConnected ? all.filter(\.isReached) : []
    (rows, contents) = (proven.map(\.sum), proven.map(\.content))
  }

  /// Reads format version 1, which has only the checksums of the rows.
  private mutating func readRows(_ all: [UInt8]) throws(FileError) {
    var bytes = PackedBytes(all, at: 16)
    do throws(PackedBytes.Fault) {
      (clusterID, memberID) = (try bytes.fixed(byteCount: 8), try bytes.fixed(byteCount: 8))
      index = try bytes.fixed(byteCount: 8)
      revision = Int64(bitPattern: try bytes.fixed(byteCount: 8))
      for _ in 0..<(try bytes.fixed(byteCount: 8)) {
        let main = Int64(bitPattern: try bytes.fixed(byteCount: 8))
        let (sub, crc) = (Int64(try bytes.fixed(byteCount: 4)), try bytes.fixed(byteCount: 4))
        let at = RevisionKey(
          revision: Revision(main: main, sub: sub >> 1),
          isTombstone: sub & 1 == 1
        )
        guard rows.last?.at.revision ?? Revision(main: 0) < at.revision else {
          throw bytes.fault("its rows are out of order")
        }
        rows.append(RowSum(at, crc: UInt32(crc), byteCount: Int(try bytes.fixed(byteCount: 4))))
      }
      guard bytes.isAtEnd else { throw bytes.fault("bytes are left over") }
    } catch {
      throw Self.damage(error.message, in: path)
    }
  }

  /// Reads a file; nil if there is none, or if it does not begin as a digest.
  ///
  /// - Throws: `FileError` if it is a digest that cannot be used.
  /// - Complexity: O(*n*) in its bytes
  package init?(at path: String, on fileSystem: any FileSystem) throws(FileError) {
    // An unreadable path is no digest; the caller reports the error when it opens the path.
    let head = Result { () throws(FileError) -> [UInt8] in
      guard try fileSystem.status(path).kind == .file else { return [] }
      return try fileSystem.open(path).bytes(at: 0, byteCount: Self.magic.count)
    }
    guard head == .success(Self.magic) else { return nil }
    let bytes = try fileSystem.contents(of: path, byteCountMax: Self.byteCountMax)
    try self.init(bytes, at: path, isConnected: false)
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
