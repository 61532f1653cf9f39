internal import BoltFormat
internal import ByteCoding
internal import DataDirReading
internal import Environment
internal import Findings
internal import SchemaFormat

extension BoltWalk {
  /// D6: looks for pages of transactions that are newer than both meta pages.
  ///
  /// Each commit of etcd writes a new root page, which has the consistent index, and no commit
  /// begins before the previous meta page is durable. So after a crash there are pages of at most
  /// one later commit. Pages of more later commits prove that the meta pages are too old: the file
  /// was copied while a server wrote to it, or the disk lost newer meta pages.
  ///
  /// - Parameters:
  ///   - roots: What ``rootsOfDamagedFile(_:)`` has found.
  ///   - wal: The WAL beside the database; nil if there is none.
  /// - Returns: The finding; nil if there is at most one later commit.
  func checkLaterCommits(_ roots: [RootMarks], beside wal: WALReport?) -> Finding? {
    let own = facts.consistentIndex
    // A restore lets the indexes begin again, and free pages keep the roots of the old cluster.
    let marks = own.map {
      RootMarks(index: $0, compactRevision: facts.scheduledCompactRevision ?? 0)
    }
    let lastIndex = wal.flatMap {
      $0.isRestored && !facts.isInterrupted($0) && own != nil ? $0.lastKnownIndex : nil
    }
    let roots = roots.filter {
      $0.isAfterRestore || marks?.isAfterRestore != true && $0.index <= lastIndex ?? .max
    }
    let indexes = Set(roots.map(\.index))
    let later = indexes.filter { $0 > own ?? .max }
    // If the root page now has rows, it was freed and used again, which takes two commits.
    let isRootReused = own == nil && facts.bucketNames.isEmpty && hasStrayPairs && indexes.count > 1
    guard later.count > 1 || isRootReused, let last = indexes.max() else { return nil }
    let place = Place(file: database.name, page: UInt64(database.activeMeta ?? 0))
    let index = own.map { "consistent index \($0)" } ?? "a root page that now has rows"
    var finding = Finding(
      .tornCopy,
      at: place,
      observed: "the active meta page leads to \(index), but other pages reach up to index \(last)",
      expected: "pages of at most one later commit"
    )
    finding.steps = [RecoveryStep(.verifiedBackup, .saveLiveCopy)]
    return finding
  }

  /// Returns the index and compact revision of each root page; none if the tree is intact.
  ///
  /// It also notes the last row on an overflow page: without a root page there is no tree of rows,
  /// and so no search for orphans. The keeper receives the pages of this scan.
  mutating func rootsOfDamagedFile(_ runner: some WorkRunner, _ keeper: (any FactKeeper)?)
    throws(FileError) -> [RootMarks]
  {
    guard !isWhole || rows == nil else { return [] }
    let pageCount = UInt64(database.byteCount / database.pageByteCount)
    var scan = OrphanScan(database: database, boundary: .max, runs: .init(), endsEarly: false)
    scan.keeper = keeper
    var roots: [RootMarks] = []
    try scan.scan(try database.storedPages([2..<max(2, pageCount)]), runner) { found in
      roots += found.roots
      facts.looseRevision = max(facts.looseRevision, found.looseRevision)
    }
    return isWhole ? [] : roots
  }

  /// The marks on a page of etcd's root bucket; nil for any other page.
  static func marks(onRoot page: RawSpan) -> RootMarks? {
    var (found, rowsChecksum) = (RootMarks?.none, UInt32?.none)
    do throws(BoltError) {
      for item in 0..<(try LeafPage.count(in: page)) {
        let element = try LeafPage.element(item, in: page)
        guard element.isBucket else { return nil }
        if page.extracting(element.key).isEqual(to: rowsName.rawSpan) {
          rowsChecksum = CRC32C.checksum(page.extracting(element.value))
        }
        guard page.extracting(element.key).isEqual(to: metaName.rawSpan) else { continue }
        let value = page.extracting(element.value)
        let bucket = value.extracting(try BucketHeader.inlinePage(in: value))
        for place in 0..<(try LeafPage.count(in: bucket)) {
          let pair = try LeafPage.element(place, in: bucket)
          guard pair.value.count >= 8 else { continue }
          let (name, start) = (bucket.extracting(pair.key), pair.value.lowerBound)
          if name.isEqual(to: indexName.rawSpan), pair.value.count == 8 {
            found = RootMarks(index: bucket.bigEndian(at: start), compactRevision: 0)
          } else if name.isEqual(to: compactionName.rawSpan) {
            found?.compactRevision = bucket.bigEndian(at: start)
          } else if name.isEqual(to: finishedName.rawSpan) {
            found?.finishedCompactRevision = bucket.bigEndian(at: start)
          } else if name.isEqual(to: termName.rawSpan) {
            found?.term = bucket.bigEndian(at: start)
          }
        }
      }
    } catch {
      return found
    }
    found?.rowsChecksum = rowsChecksum
    return found
  }

  private static let rowsName = Array(EtcdBucket.key.rawValue.utf8)
  private static let metaName = Array(EtcdBucket.meta.rawValue.utf8)
  private static let indexName = Array(MetaKey.consistentIndex.rawValue.utf8)
  private static let termName = Array(MetaKey.term.rawValue.utf8)
  private static let finishedName = Array(MetaKey.finishedCompactRev.rawValue.utf8)
  private static let compactionName = Array(MetaKey.scheduledCompactRev.rawValue.utf8)
}
