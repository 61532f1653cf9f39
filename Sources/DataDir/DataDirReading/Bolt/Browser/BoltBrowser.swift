package import BoltFormat
internal import ByteCoding
package import Environment

/// Reads pages, buckets and items of a database, also of a damaged one.
///
/// All numbers from the file are checked first: pages and their overflow must be below the
/// high-water mark and inside the file. Walks use an explicit stack, and do not read a page twice.
package struct BoltBrowser: Sendable {
  /// Contents of meta page 0 or 1.
  package struct MetaReading: Sendable {
    /// The fields of the meta page; nil if the file is too short.
    package var meta: Meta?
    /// The page's header; nil if the file is too short.
    package var header: PageHeader?
    /// The errors on the page.
    package var failures: [BoltError]

    /// Whether bbolt accepts the page.
    package var isValid: Bool { meta?.isValid ?? false }
  }

  /// Path of the database.
  package let path: String
  /// Size of the file in bytes.
  package let fileByteCount: Int
  /// The page size, and how it was detected.
  package let pageSize: PageSizeDetector.Detection
  /// Contents of meta pages 0 and 1.
  package let metas: [MetaReading]
  /// Number of the meta page that is used, 0 or 1; nil if neither is valid.
  package internal(set) var active: Int?
  /// The open file.
  internal let file: any ReadableFile

  /// Opens a database.
  ///
  /// - Parameters:
  ///   - path: A database, or a data directory, its `member` or its `snap` directory.
  ///   - acceptsOtherPrograms: Whether bolt databases of other programs are accepted, too.
  ///   - fileSystem: The file system of the path.
  /// - Throws: `FileError`, or ``BoltBrowserError/notDatabase(path:)``.
  package init(
    opening path: String,
    acceptsOtherPrograms: Bool = true,
    in fileSystem: some FileSystem
  ) throws {
    let found = try DataDirLayout.withDatabase(
      path,
      acceptsOtherPrograms: acceptsOtherPrograms,
      on: fileSystem
    )
    let path = found.database.path
    try self.init(file: try fileSystem.open(path), path: path)
  }

  /// Reads the meta pages of an open file.
  package init(file: any ReadableFile, path: String) throws {
    guard let pageSize = try DatabaseFile.pageSize(of: file) else {
      throw BoltBrowserError.notDatabase(path: path)
    }
    var metas: [MetaReading] = []
    for page in 0...1 {
      let start = page * pageSize.pageByteCount
      let bytes = try file.bytes(at: start, byteCount: PageSizeDetector.probeByteCount)
      metas.append(Self.reading(bytes))
    }
    let isDatabase = metas.contains { $0.meta?.magic == Meta.magicNumber }
    // Without both meta pages, the other pages can still be read one by one.
    guard try isDatabase || LostMetas(file).isEtcd else {
      throw BoltBrowserError.notDatabase(path: path)
    }
    self.path = path
    self.pageSize = pageSize
    self.metas = metas
    self.file = file
    fileByteCount = file.byteCount
    active = Meta.active(metas[0].meta, metas[1].meta)
  }

  private static func reading(_ bytes: [UInt8]) -> MetaReading {
    do throws(BoltError) {
      let header = try PageHeader(decoding: bytes.rawSpan)
      let meta = try Meta(decoding: bytes.rawSpan)
      return MetaReading(meta: meta, header: header, failures: meta.failures)
    } catch {
      return MetaReading(meta: nil, header: nil, failures: [error])
    }
  }
}

extension BoltBrowser {
  /// Page size in bytes.
  package var pageByteCount: Int { pageSize.pageByteCount }

  /// Number of pages in the file, with an incomplete last one.
  package var filePageCount: Int { (fileByteCount + pageByteCount - 1) / pageByteCount }

  /// The meta page that is used; nil if neither is valid.
  package var activeMeta: Meta? { active.flatMap { metas[$0].meta } }

  /// All pages of the database are below this number: the high-water mark, or the number of pages
  /// in the file if that is lower.
  package var pageBound: UInt64 {
    let inFile = UInt64(filePageCount)
    return activeMeta.map { min($0.highWaterMark.rawValue, inFile) } ?? inFile
  }

  /// Damage of the meta pages; also if the file ends before the high-water mark.
  package var metaDamage: [BoltDamage] {
    var damage: [BoltDamage] = []
    for (page, reading) in metas.enumerated() {
      let id = PageID(UInt64(page))
      damage += reading.failures.map { BoltDamage($0, page: id) }
      guard let header = reading.header, header.flags != .meta else { continue }
      let error = BoltError.wrongKind(at: 8, expected: .meta, found: header.flags)
      damage.append(BoltDamage(error, page: id))
    }
    guard let active, let mark = activeMeta?.highWaterMark else { return damage }
    let end = mark.byteOffset(pageByteCount: pageByteCount) ?? .max
    if fileByteCount < end {
      damage.append(
        BoltDamage(
          page: PageID(UInt64(active)),
          field: "highWaterMark",
          observed: "\(mark) in a file of \(filePageCount) pages",
          expected: "a file of at least that many pages"
        )
      )
    }
    return damage
  }

  /// The meta page that is used; throws if neither is valid.
  package func requiredMeta() throws(BoltBrowserError) -> Meta {
    guard let meta = activeMeta else {
      let reasons = metas.flatMap { $0.failures.map(\.message) }
      throw .noValidMeta(path: path, reasons: reasons)
    }
    return meta
  }

  /// Uses meta page 0 or 1, even if the other one is newer.
  package mutating func follow(meta page: Int) throws(BoltBrowserError) {
    guard metas[page].isValid else {
      let reasons = metas[page].failures.map(\.message)
      throw .invalidMeta(path: path, page: page, reasons: reasons)
    }
    active = page
  }
}
