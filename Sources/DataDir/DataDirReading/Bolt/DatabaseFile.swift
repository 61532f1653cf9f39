package import BoltFormat
internal import ByteCoding
package import Environment

/// A database that is open for reading: its page size, both meta pages and all other pages.
package struct DatabaseFile: Sendable {
  /// The open file.
  package let file: any ReadableFile
  /// Path in findings.
  package let name: String
  /// Page size in bytes.
  package let pageByteCount: Int
  /// Contents of meta pages 0 and 1; nil if a page could not be read.
  package let metas: [Meta?]
  /// Whether the page size is from a valid meta page; otherwise it is assumed.
  package let isPageSizeKnown: Bool

  /// Page sizes to try if no meta page tells it.
  package static let usualPageByteCounts = [PageSize.byteCountDefault, 16384, 65536, 8192]

  /// Opens the database in a file.
  ///
  /// - Throws: ``FileError``; damage does not throw.
  package init(_ file: any ReadableFile, name: String) throws(FileError) {
    self.file = file
    self.name = name
    let size = try Self.pageSize(of: file)
    isPageSizeKnown = size?.source != nil
    pageByteCount = size?.pageByteCount ?? PageSize.byteCountDefault
    var metas: [Meta?] = []
    for page in 0..<2 {
      let bytes = try file.bytes(
        at: page * pageByteCount,
        byteCount: PageSizeDetector.probeByteCount
      )
      do throws(BoltError) {
        metas.append(try Meta(decoding: bytes.rawSpan))
      } catch {
        metas.append(nil)
      }
    }
    self.metas = metas
  }

  /// Returns the page size, or nil if the file is empty.
  ///
  /// It is read from a meta page. If none is valid, it is inferred from the leaf pages.
  static func pageSize(of file: any ReadableFile) throws(FileError) -> PageSizeDetector.Detection? {
    var size = try PageSizeDetector.detect(fileByteCount: file.byteCount) {
      (offset, byteCount) throws(FileError) in
      try file.bytes(at: offset, byteCount: byteCount)
    }
    if size?.source == nil, let shown = pageByteCount(ofLeavesIn: file) {
      size?.pageByteCount = shown
    }
    return size
  }

  /// Returns the page size that the leaves show; nil if none is found, or the disk fails before.
  private static func pageByteCount(ofLeavesIn file: any ReadableFile) -> Int? {
    do { return try LostMetas(file).pageByteCount } catch { return nil }
  }

  /// Number of the active meta page, the newer valid one; nil if neither is valid.
  package var activeMeta: Int? { Meta.active(metas[0], metas[1]) }

  /// Whether bolt cannot map the file: a process on x86-64 has 47 bits of addresses.
  package var isTooLong: Bool { file.byteCount >= 1 << 47 }

  /// Size of the file in bytes; if that is too long to be true, the size of the pages in use.
  package var byteCount: Int {
    guard isTooLong else { return file.byteCount }
    let pageCount = activeMeta.flatMap { metas[$0]?.highWaterMark.rawValue } ?? 2
    return Int(min(pageCount, UInt64(UInt32.max) >> 4)) * pageByteCount
  }

  /// Whether a meta page has bolt's magic number, so that this is a bolt database.
  package var looksLikeBolt: Bool { metas.contains { $0?.magic == Meta.magicNumber } }

  /// Number of readable pages: those below the high-water mark that are completely in the file.
  package func readablePageCount(_ meta: Meta) -> UInt64 {
    min(meta.highWaterMark.rawValue, UInt64(byteCount / pageByteCount))
  }

  /// The parts of some page ranges that are stored.
  ///
  /// The others are holes of a sparse file.
  ///
  /// - Parameter runs: Page numbers in the file, ascending.
  /// - Returns: Page numbers, ascending.
  /// - Throws: `FileError` if the system returns an error.
  /// - Complexity: O(*n*) in the runs and the extents of the file
  package func storedPages(_ runs: [Range<UInt64>]) throws(FileError) -> [Range<UInt64>] {
    let size = UInt64(pageByteCount)
    var stored: [Range<UInt64>] = []
    var extent: Range<UInt64>? = 0..<0
    for run in runs {
      var page = run.lowerBound
      while page < run.upperBound {
        if let known = extent, known.upperBound <= page {
          let data = try file.nextData(from: Int(page * size))
          // Pages that are partly stored are included.
          extent = data.map {
            UInt64($0.lowerBound) / size..<(UInt64($0.upperBound) + size - 1) / size
          }
        }
        guard let known = extent else { return stored }
        let part = known.clamped(to: page..<run.upperBound)
        if !part.isEmpty { stored.append(part) }
        page = max(page, min(known.upperBound, run.upperBound))
        if known.lowerBound >= run.upperBound { break }
      }
    }
    return stored
  }
}

extension DatabaseFile {
  /// Opens the database at a path, which is a file or a data directory.
  ///
  /// - Parameters:
  ///   - path: A database, or a directory with one.
  ///   - acceptsOtherPrograms: Whether bolt databases of other programs are accepted, too.
  ///   - fileSystem: The file system of the path.
  /// - Returns: The layout of the directory, and the open database.
  /// - Throws: `FileError` or ``NotEtcd``.
  package static func find(
    _ path: String,
    acceptsOtherPrograms: Bool = false,
    on fileSystem: any FileSystem
  ) throws -> (DataDirLayout, DatabaseFile) {
    let (layout, part) = try DataDirLayout.withDatabase(
      path,
      acceptsOtherPrograms: acceptsOtherPrograms,
      on: fileSystem
    )
    return (layout, try DatabaseFile(try fileSystem.open(part.path), name: part.name))
  }
}
