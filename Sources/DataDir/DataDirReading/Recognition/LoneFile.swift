internal import BoltFormat
internal import ByteCoding
internal import Environment
internal import SchemaFormat
internal import SnapFormat
internal import WALFormat

/// Determines what a single file is, by its content first and then by its name.
struct LoneFile {
  /// Path as it was given.
  let path: String
  /// Last component of the path.
  let name: String
  private let fileSystem: any FileSystem
  private let file: any ReadableFile

  /// Opens a file.
  init(_ path: String, on fileSystem: any FileSystem) throws(FileError) {
    self.path = path
    self.fileSystem = fileSystem
    name = path.split(separator: "/").last.map(String.init) ?? path
    file = try fileSystem.open(path)
  }

  /// Determines the kind of the file.
  ///
  /// - Parameter acceptsOtherPrograms: Whether bolt databases of other programs are accepted.
  /// - Returns: A database, a backup, a segment of a log or a snapshot.
  /// - Throws: ``NotEtcd`` for anything else, or `FileError`.
  func kind(acceptsOtherPrograms: Bool) throws -> TargetKind {
    if try DatabaseFile(file, name: name).looksLikeBolt {
      // A file with a name that servers use is treated as a database; wrong content is then a
      // finding.
      if isOwnDatabase { return .database }
      let browser = try BoltBrowser(file: file, path: path)
      if !acceptsOtherPrograms, let error = try NotEtcd(path, browser) { throw error }
      return database
    }
    let head = try file.bytes(at: 0, byteCount: ActualFormat.headByteCount)
    if let actual = ActualFormat(head: head, name: name) {
      throw try NotEtcd(path, actual, on: fileSystem)
    }
    if name.hasSuffix(SegmentName.suffix) { return .segment }
    if isOwnDatabase { return .database }
    if SnapFileReport(name: name, byteCount: 0).isSnapshot { return .snapshot }
    if Self.startsLog(head, fileByteCount: file.byteCount) { return .segment }
    if try isSnapshot() { return .snapshot }
    if try LostMetas(file).isEtcd { return database }
    throw NotEtcd(message: "\(path): \(try description(head))")
  }

  /// Whether the file has a name that servers give their databases.
  private var isOwnDatabase: Bool {
    switch SnapName(name) {
    case .database, .databaseSnapshot: true
    case .snapshot, .unnumberedSnapshot, .defragmentation, .reception, .broken, .other: false
    }
  }

  private var database: TargetKind { file.byteCount % 512 == 32 ? .backup : .database }

  /// Whether the first record is the crc record with which every segment begins.
  private static func startsLog(_ head: [UInt8], fileByteCount: Int) -> Bool {
    var decoder = RecordDecoder(fileByteCount: fileByteCount, seed: nil)
    guard case .record(let record) = decoder.next(in: head.rawSpan, at: 0) else { return false }
    return record.kind == .crc
  }

  /// Returns a name for reading a segment that was copied under another name; nil if the file is
  /// not a segment.
  ///
  /// - Throws: `FileError` if the file cannot be read.
  static func segmentName(
    of path: String,
    on fileSystem: any FileSystem
  ) throws(FileError) -> SegmentName? {
    let file = try fileSystem.open(path)
    let head = try file.bytes(at: 0, byteCount: 512)
    let isSegment = startsLog(head, fileByteCount: file.byteCount)
    return isSegment ? SegmentName(sequence: 0, firstIndex: 0) : nil
  }

  /// Whether the file is a valid snapshot with another name.
  private func isSnapshot() throws(FileError) -> Bool {
    guard file.byteCount > 0, file.byteCount <= 1 << 30 else { return false }
    // A snapshot file begins with the field of its checksum, so other files need not be read
    // completely.
    guard try file.bytes(at: 0, byteCount: 1) == [8] else { return false }
    let bytes = try file.bytes(at: 0, byteCount: file.byteCount)
    do throws(SnapFileError) {
      _ = try SnapFile(decoding: bytes.rawSpan)
      return true
    } catch {
      return false
    }
  }

  /// Describes a file of unknown format.
  private func description(_ head: [UInt8]) throws(FileError) -> String {
    if file.byteCount == 0 { return "an empty file: it was never written, or it was truncated" }
    if try isZero() { return "\(grouped(file.byteCount)) bytes of zeros, and nothing else" }
    if Self.looksRandom(head) {
      return "bytes without structure, as in an encrypted file; not a database in this form"
    }
    return "not part of a data directory: neither database, log nor snapshot"
  }

  private func isZero() throws(FileError) -> Bool {
    var offset = 0
    while let data = try file.nextData(from: offset) {
      offset = data.lowerBound
      while offset < data.upperBound {
        let bytes = try file.bytes(at: offset, byteCount: min(1 << 20, data.upperBound - offset))
        guard !bytes.isEmpty, bytes.rawSpan.isZero(0..<bytes.count) else { return false }
        offset += bytes.count
      }
    }
    return true
  }

  /// Whether the bytes are as evenly distributed as random ones, by the chi-squared test.
  private static func looksRandom(_ bytes: [UInt8]) -> Bool {
    guard bytes.count >= 2048 else { return false }
    var counts = [Double](repeating: 0, count: 256)
    for byte in bytes { counts[Int(byte)] += 1 }
    let expected = Double(bytes.count) / 256
    let deviation = counts.reduce(0) { $0 + ($1 - expected) * ($1 - expected) / expected }
    // 255 degrees of freedom: only one random file in a million is above this value.
    return deviation < 380
  }
}

/// A database without a valid meta page, recognized by its other pages.
struct LostMetas {
  /// The size at which a page has its own number in the header, and rows or buckets of etcd.
  let pageByteCount: Int?
  /// Whether there is such a page.
  var isEtcd: Bool { pageByteCount != nil }

  /// Number of pages that are checked: the first ones, and as many from the rest of the file.
  private static let pageCountMax = 256

  init(_ file: any ReadableFile) throws(FileError) {
    for size in DatabaseFile.usualPageByteCounts {
      let pageCount = file.byteCount / size
      let first = 2..<max(2, min(Self.pageCountMax, pageCount))
      let step = pageCount / Self.pageCountMax + 1
      for page in Array(first) + stride(from: first.upperBound, to: pageCount, by: step) {
        let bytes = try file.bytes(at: page * size, byteCount: size)
        if Self.holdsRows(bytes.rawSpan, page: UInt64(page)) {
          pageByteCount = size
          return
        }
      }
    }
    pageByteCount = nil
  }

  private static func holdsRows(_ page: RawSpan, page number: UInt64) -> Bool {
    do throws(BoltError) {
      guard try PageHeader(decoding: page).id.rawValue == number,
        try LeafPage.count(in: page) > 0
      else { return false }
      let element = try LeafPage.element(0, in: page)
      let key = page.extracting(element.key)
      return element.isBucket
        ? EtcdBucket(rawValue: printable(key)) != nil : BackendRow.isRevisionKey(key)
    } catch {
      return false
    }
  }
}
