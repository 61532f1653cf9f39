internal import BoltFormat
internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
package import Environment
internal import SchemaFormat

/// The states of a database that can still be found.
///
/// Each meta page leads to one. If the newer one has no consistent index, all pages are searched
/// for roots. A root is a leaf with the names of etcd's buckets. Each commit writes a new one, and
/// the old ones stay in free pages until they are overwritten. The root with the highest consistent
/// index belongs to the last commit, so none of its pages has been used again.
package struct RootSearch {
  /// Path of the database.
  private let path: String
  /// File system of the database.
  private let fileSystem: any FileSystem
  /// A root with a higher consistent index may be from before a restore.
  private let trustedIndexMax: UInt64

  /// Creates a search for the root pages of a database file.
  package init(path: String, _ damage: KnownDamage, fileSystem: any FileSystem) {
    (self.path, self.fileSystem, trustedIndexMax) = (path, fileSystem, damage.trustedIndexMax)
  }

  /// Number of states that are kept.
  private static let treeCountMax = 2

  /// Returns the states, the best one first.
  ///
  /// - Throws: `FileError` if the file cannot be read.
  /// - Complexity: O(1) if the newer meta page leads to the consistent index, otherwise O(*n*) in the file
  package func trees() throws -> [SalvageTree] {
    let file = try fileSystem.open(path)
    let database = try DatabaseFile(file, name: path)
    let newest = database.activeMeta.map { [$0, 1 - $0] } ?? []
    var trees = try newest.compactMap { page -> SalvageTree? in
      guard database.metas[page]?.isValid == true else { return nil }
      var browser = try BoltBrowser(file: file, path: path)
      try browser.follow(meta: page)
      return try SalvageTree(browser, of: database)
    }
    // After lost writes, the other meta page may be many commits old.
    if trees.first?.consistentIndex == nil {
      let known = trees.filter { $0.consistentIndex != nil }.map(rank).max { $0 < $1 }
      let sizes =
        database.isPageSizeKnown ? [database.pageByteCount] : DatabaseFile.usualPageByteCounts
      for size in sizes {
        let found = try searchRoots(
          in: file,
          pageCount: database.byteCount / size,
          pageByteCount: size
        )
        trees = found.filter { tree in known.map { $0 < rank(of: tree) } ?? true } + trees
        if !found.isEmpty { break }
      }
    }
    // A state whose compaction marks may be missing is the second choice.
    let best =
      trees.firstIndex { $0.consistentIndex != nil && $0.isMetaWhole }
      ?? trees.firstIndex { $0.consistentIndex != nil }
    guard let best else { return [] }
    return [trees[best]] + trees[..<best] + trees[(best + 1)...]
  }

  private func searchRoots(
    in file: any ReadableFile,
    pageCount: Int,
    pageByteCount: Int
  ) throws -> [SalvageTree] {
    let piecePageCount = max(1, (1 << 20) / pageByteCount)
    var found: [SalvageTree] = []
    for first in stride(from: 2, to: pageCount, by: piecePageCount) {
      let bytes = try file.bytes(
        at: first * pageByteCount,
        byteCount: piecePageCount * pageByteCount
      )
      for page in 0..<bytes.count / pageByteCount {
        let start = page * pageByteCount
        let span = bytes.rawSpan.extracting(start..<start + pageByteCount)
        let id = PageID(UInt64(first + page))
        guard Self.isRoot(span, id) else { continue }
        let tree = try tree(at: id, pageCount: pageCount, pageByteCount: pageByteCount)
        guard tree.consistentIndex != nil else { continue }
        found.append(tree)
        found.sort { rank(of: $0) > rank(of: $1) }
        if found.count > Self.treeCountMax { found.removeLast() }
      }
    }
    return found
  }

  /// Ranks by the compact revisions first: unlike the index, they do not decrease at a restore.
  ///
  /// `--mark-compacted` schedules its compaction in a commit that still has the index of the backup.
  private func rank(of tree: SalvageTree) -> (Int, Int64, Int64, UInt64) {
    let marks = RootMarks(index: tree.consistentIndex ?? 0, compactRevision: tree.compactRevision)
    return (
      marks.index <= trustedIndexMax || marks.isAfterRestore ? 1 : 0, marks.compactRevision,
      tree.finishedCompactRevision, marks.index
    )
  }

  /// Whether a page is a leaf with buckets `key` and `meta`, the latter with its contents.
  ///
  /// A page of its own may have been used again, and then has a later consistent index.
  private static func isRoot(_ page: RawSpan, _ id: PageID) -> Bool {
    do throws(BoltError) {
      guard try PageHeader(decoding: page).id == id else { return false }
      var missing = [EtcdBucket.key, .meta].map { Array($0.rawValue.utf8) }
      for item in 0..<(try LeafPage.count(in: page)) {
        let element = try LeafPage.element(item, in: page)
        guard element.isBucket else { return false }
        let name = page.extracting(element.key).array()
        missing.removeAll { $0 == name }
        guard name == Array(EtcdBucket.meta.rawValue.utf8) else { continue }
        let header = try BucketHeader(decoding: page.extracting(element.value))
        guard header.isInline else { return false }
      }
      return missing.isEmpty
    } catch {
      return false
    }
  }

  /// Reads the buckets below a root, through a view of the file with a meta page that leads there.
  private func tree(
    at root: PageID,
    pageCount: Int,
    pageByteCount: Int
  ) throws -> SalvageTree {
    let meta = Meta(
      pageByteCount: pageByteCount,
      root: root,
      freelist: .absent,
      highWaterMark: PageID(UInt64(pageCount)),
      txid: .max
    )
    let head = Array(
      meta.encodedPage(id: 0, pageByteCount: pageByteCount).prefix(PageSizeDetector.probeByteCount)
    )
    let view = HeadedFile(head: head, base: try fileSystem.open(path))
    return try SalvageTree(
      try BoltBrowser(file: view, path: path),
      of: try DatabaseFile(view, name: path)
    )
  }
}

/// A view of a file in which the first bytes are replaced.
private struct HeadedFile: ReadableFile {
  let head: [UInt8]
  let base: any ReadableFile

  var byteCount: Int { base.byteCount }

  func read(at offset: Int, into buffer: inout [UInt8], from start: Int, byteCount: Int)
    throws(FileError) -> Int
  {
    let count = try base.read(at: offset, into: &buffer, from: start, byteCount: byteCount)
    for position in head.indices.clamped(to: offset..<offset + count) {
      buffer[start + position - offset] = head[position]
    }
    return count
  }
}
