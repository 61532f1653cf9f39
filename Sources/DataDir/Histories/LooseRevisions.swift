internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import Environment
internal import Findings

/// Finds rows that cannot be salvaged, but show that the member had reached their revision.
package struct LooseRevisions {
  private let member: SourceReader

  /// Prepares to look at a source.
  package init(_ member: SourceReader) { self.member = member }

  /// Enough pages of 4 KiB for a leaf with two values of etcd's default maximum, 1.5 MiB.
  private static let overflowCountMax: UInt64 = 1_024

  /// Returns the revisions of rows on pages without a header: the highest one of each page.
  ///
  /// `verify` searches the free pages. If the disk has lost writes, the overflow of a damaged leaf
  /// may be a page of a later commit, too.
  ///
  /// - Throws: `FileError` if the database cannot be read.
  /// - Complexity: O(*n*) in the rows, and in the bytes of the damaged leaves
  package func all() throws -> [Int64] {
    guard let report = member.report, let backend = report.parts?.backend else { return [] }
    guard !member.isFar, let part = member.layout.database else { return [backend.looseRevision] }
    let database = try DatabaseFile(try member.fileSystem.open(part.path), name: part.name)
    let size = database.pageByteCount
    let pageCount = UInt64(database.byteCount / size)
    let damaged =
      try report.findings.filter { $0.severity == .error }.compactMap(\.place.page)
      + member.rows().rows.filter { $0.overflows && $0.isReached && !$0.isIntact }.map {
        UInt64($0.page)
      }
    var found = [backend.looseRevision]
    var next: UInt64 = 0
    for leaf in Set(damaged).sorted() where leaf < pageCount {
      // Do not trust the overflow count: stop at the next page that has a header.
      let end = min(leaf + Self.overflowCountMax, pageCount)
      for page in min(max(next, leaf + 1), end)..<end {
        let bytes = try database.file.bytes(at: Int(page) * size, byteCount: size)
        next = page
        guard bytes.count == size, bytes.rawSpan.littleEndian(at: 0, as: UInt64.self) != page else {
          break
        }
        next += 1
        found.append(LooseRows.lastRevision(on: bytes.rawSpan))
      }
    }
    return found
  }
}
