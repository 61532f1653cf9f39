internal import BoltFormat
internal import ByteCoding
internal import DataDirReading
internal import Environment
internal import Findings
internal import SchemaFormat

extension BoltWalk {
  /// A bucket that was not walked yet.
  struct PendingBucket {
    var path: String
    var name: [UInt8]
    var depth: Int
    var root: UInt64
    /// Page image of an inline bucket; empty otherwise.
    var inlinePage: [UInt8]
    /// Page and position of the bucket's element.
    var page: UInt64
    var item: Int
  }

  /// Walks the root bucket and every bucket below it.
  ///
  /// Bucket `meta` is first, because the check of the rows needs its compaction marks.
  mutating func walkBuckets(
    _ runner: some WorkRunner,
    _ progress: some ProgressSink
  ) throws(FileError) {
    let root = PendingBucket(
      path: "",
      name: [],
      depth: -1,
      root: meta.root.rawValue,
      inlinePage: [],
      page: UInt64(database.activeMeta ?? 0),
      item: 0
    )
    var pending = try children(of: root, runner, progress)
    pending = pending.ordered { $0.path == "meta" && $1.path != "meta" }
    var sums: [(name: [UInt8], sum: TreeSum)] = []
    var next = 0
    while next < pending.count {
      let bucket = pending[next]
      pending[next].inlinePage = []
      next += 1
      let found = try walk(bucket, runner, progress)
      if bucket.depth == 0 {
        sums.append((bucket.name, found.sum))
        noteNested(found.subBuckets, in: bucket)
      }
      pending += open(found.subBuckets, in: bucket)
    }
    for (name, sum) in sums.ordered(by: { $0.name.lexicographicallyPrecedes($1.name) }) {
      statusHash = CRC32C.update(statusHash, name.rawSpan)
      statusHash = CRC32C.combine(statusHash, sum.crc, secondByteCount: sum.byteCount)
      statusPairCount += sum.pairCount
      facts.bucketNames.append(printable(name, limit: 64))
    }
  }

  /// Keeps the first buckets inside a top-level bucket.
  private mutating func noteNested(_ buckets: [SubBucket], in parent: PendingBucket) {
    let room = BackendFacts.strayCountMax - facts.nestedBuckets.count
    facts.nestedBuckets += buckets.prefix(room).map {
      NestedBucket(parent: parent.path, name: $0.name, page: $0.page)
    }
  }

  /// Walks the root bucket, which should have only buckets.
  private mutating func children(
    of root: PendingBucket,
    _ runner: some WorkRunner,
    _ progress: some ProgressSink
  ) throws(FileError) -> [PendingBucket] {
    if meta.isFirstFormat {
      let buckets = try readBucketsPage(root)
      isRootWhole = isWhole
      return open(buckets, in: root)
    }
    let found = try walk(root, runner, progress)
    isRootWhole = isWhole
    facts.strayRootKeys = found.pairs.prefix(BackendFacts.strayCountMax).map(\.key)
    let stray = found.sum.pairCount - found.subBuckets.count
    if stray > 0 {
      hasStrayPairs = true
      let isTaken = facts.strayRootKeys.contains {
        EtcdBucket.names.map { Array($0.utf8) }.contains($0)
      }
      // One revision key is enough: the others may be on a stale overflow page.
      facts.isRootALeafOfRows =
        found.subBuckets.isEmpty
        && facts.strayRootKeys.contains { RevisionKey(ifValid: $0.rawSpan) != nil }
      if isTaken { isWhole = false }
      let consequence =
        facts.isRootALeafOfRows
        ? "a page of rows lies in the place of the root, so etcd takes the database for an empty one"
        : "etcd runs, but cannot defragment the database"
      collector.add(
        Finding(
          .strayPair,
          at: Place(file: database.name, page: root.root),
          observed: "\(stray) keys that are not buckets",
          expected: "only buckets",
          severity: isTaken || facts.isRootALeafOfRows ? .error : .warning,
          consequence: isTaken ? nil : consequence
        )
      )
    }
    return open(found.subBuckets, in: root)
  }

  /// A path of limited length, because a damaged file can have many deeply nested buckets.
  private static func shortened(_ path: String) -> String {
    path.utf8.count <= 256 ? path : path.prefix(200) + "/…"
  }

  /// Reads the headers of buckets from leaf pages, and reports buckets that cannot be opened.
  private mutating func open(_ children: [SubBucket], in parent: PendingBucket) -> [PendingBucket] {
    var opened: [PendingBucket] = []
    for child in children.ordered(by: { $0.name.lexicographicallyPrecedes($1.name) }) {
      let name = printable(child.name, limit: 64)
      let path = parent.path.isEmpty ? name : Self.shortened(parent.path) + "/" + name
      guard parent.depth + 1 <= Self.nestingMax else {
        add(
          .nesting,
          page: child.page,
          item: child.item,
          observed: "depth \(parent.depth + 1)",
          expected: "at most \(Self.nestingMax)"
        )
        continue
      }
      do throws(BoltError) {
        let header = try BucketHeader(decoding: child.value.rawSpan)
        var inlinePage: [UInt8] = []
        if header.isInline {
          let range = try BucketHeader.inlinePage(in: child.value.rawSpan)
          inlinePage = Array(child.value[range])
        }
        opened.append(
          PendingBucket(
            path: path,
            name: child.name,
            depth: parent.depth + 1,
            root: header.root.rawValue,
            inlinePage: inlinePage,
            page: child.page,
            item: child.item
          )
        )
      } catch {
        if parent.depth < 0 { unreadableNames.insert(name) }
        add(
          .pageLayout,
          page: child.page,
          item: child.item,
          bucket: path,
          observed: "bucket value with \(error.field): \(error.observed)",
          expected: error.expected
        )
      }
    }
    return opened
  }
}

extension BoltWalk {
  /// B9: the top-level buckets are those of etcd, and none is missing.
  mutating func checkBucketNames() {
    guard options.auditsRows else { return }
    let known = Set(EtcdBucket.names)
    let found = Set(facts.bucketNames)
    var misspelled: Set<String> = []
    for name in facts.bucketNames where !known.contains(name) && name != EtcdBucket.testBucketName {
      let near = EtcdBucket.names.first { !found.contains($0) && Self.isSimilar(name, to: $0) }
      if let near { misspelled.insert(near) }
      add(
        .unknownBucket,
        bucket: name,
        observed: "bucket \"\(name)\"",
        expected: near.map { "bucket \"\($0)\", which is missing and has a similar name" }
          ?? "one of \(EtcdBucket.names.joined(separator: ", "))"
      )
    }
    // The damage of a root bucket is already reported. A server that was killed during its first
    // start may have created only some buckets, and `etcdctl backup` of 3.4 creates only `meta`.
    guard isRootWhole, !facts.isUnused, found != [EtcdBucket.meta.rawValue] else { return }
    for name in EtcdBucket.names where !found.contains(name) && !unreadableNames.contains(name) {
      let place = Place(file: database.name, bucket: name)
      let isVital = name == EtcdBucket.key.rawValue || name == EtcdBucket.meta.rawValue
      if isVital { isWhole = false }
      collector.add(
        Finding(
          .missingBucket,
          at: place,
          observed: "no bucket \"\(name)\"",
          expected: "the buckets that every server creates",
          severity: isVital || misspelled.contains(name) ? .error : .warning
        )
      )
    }
  }

  /// Whether a name has at most two other bytes than a known one, or one that is printed as `\xNN`.
  private static func isSimilar(_ name: String, to known: String) -> Bool {
    var bytes = Array(name.utf8)
    if bytes.count == known.utf8.count + 3, let escape = bytes.firstIndex(of: UInt8(ascii: "\\")) {
      bytes.removeSubrange(escape + 1..<min(escape + 4, bytes.count))
    }
    return bytes.count == known.utf8.count && zip(bytes, known.utf8).count(where: !=) <= 2
  }
}

extension BoltWalk {
  /// Reads the page that a file of format version 1 has instead of a root bucket.
  ///
  /// - Returns: The buckets on the page; none if it is damaged, which is reported.
  /// - Throws: `FileError` if the page cannot be read.
  /// - Complexity: O(*n*) in the bytes of the page
  mutating func readBucketsPage(_ root: PendingBucket) throws(FileError) -> [SubBucket] {
    guard admit(root.root, from: root.page, item: 0, bucket: "", isCycle: false) else { return [] }
    let size = database.pageByteCount
    let first = try database.file.bytes(at: Int(root.root) * size, byteCount: size)
    let claimed = UInt64(first.rawSpan.littleEndian(at: 12, as: UInt32.self)) + 1
    let pageCount = reached.runLength(from: root.root, limit: min(claimed, bound - root.root))
    reachOverflow(root.root, pageCount)
    let bytes = try database.file.bytes(
      at: Int(root.root) * size,
      byteCount: Int(pageCount) * size
    )
    readByteCount += bytes.count
    let elements: [LeafElement]
    do throws(BoltError) {
      elements = try BucketsPage.elements(in: bytes.rawSpan)
    } catch {
      add(
        .pageLayout,
        page: root.root,
        observed: "\(error.field): \(error.observed)",
        expected: error.expected
      )
      return []
    }
    return elements.enumerated().map { item, element in
      SubBucket(
        name: bytes.rawSpan.array(element.key),
        value: bytes.rawSpan.array(element.value),
        page: root.root,
        item: item
      )
    }
  }
}
