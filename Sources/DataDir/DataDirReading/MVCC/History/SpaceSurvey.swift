internal import BoltFormat
internal import ByteCoding
package import Environment
internal import EtcdMessages
internal import SchemaFormat

/// Number of keys, rows and bytes in a part of the key space.
package struct SpaceCount: Equatable, Sendable {
  /// Keys with at least one row.
  package var keyCount = 0
  /// Keys that exist now.
  package var liveKeyCount = 0
  /// All rows.
  package var rowCount = 0
  /// Bytes of all rows: revision keys and encoded values.
  package var byteCount = 0
  /// Bytes of the newest rows of keys that exist now.
  package var liveByteCount = 0

  /// Creates an empty count.
  package init() {}

  /// Rows that a compaction at the current revision would remove, tombstones included.
  package var supersededRowCount: Int { rowCount - liveKeyCount }
  /// Bytes of the rows that a compaction at the current revision would remove.
  package var supersededByteCount: Int { byteCount - liveByteCount }

  /// Adds the counts of other keys.
  package mutating func add(_ key: SpaceCount) {
    keyCount += key.keyCount
    liveKeyCount += key.liveKeyCount
    rowCount += key.rowCount
    byteCount += key.byteCount
    liveByteCount += key.liveByteCount
  }
}

/// A prefix or a key, with the space that it uses.
package struct SpaceShare: Equatable, Sendable {
  /// The prefix or key.
  package var name: [UInt8]
  /// Its keys, rows and bytes.
  package var count: SpaceCount
}

/// Use of the bytes in a database file.
package struct FileSpace: Equatable, Sendable {
  /// Size of the file.
  package var byteCount = 0
  /// Bytes of free pages.
  ///
  /// Later writes reuse them, and a defragmentation removes them.
  package var freeByteCount = 0
  /// Bytes after the last page that was ever used.
  package var untouchedByteCount = 0
  /// Bytes of rows.
  package var rowByteCount = 0
  /// Estimated size of the database after a defragmentation.
  package var defragmentedByteCount = 0
  /// Estimated size after a compaction at the current revision, and then a defragmentation.
  package var compactedByteCount = 0

  /// Size of the database as etcd reports it, and compares it with the quota.
  package var usedByteCount: Int { byteCount - untouchedByteCount }

  /// The remaining bytes: page headers and tables, unused space on pages, branch pages and other
  /// buckets.
  package var overheadByteCount: Int {
    max(byteCount - freeByteCount - untouchedByteCount - rowByteCount, 0)
  }
}

/// Use of a database's space by prefixes, keys, superseded rows and free pages.
package struct SpaceSurvey: Sendable {
  /// How keys are grouped by prefix.
  package struct Grouping: Sendable {
    /// Only keys with this prefix.
    package var prefix: [UInt8] = []
    /// Separator of path components.
    package var separator: [UInt8] = [UInt8(ascii: "/")]
    /// Number of components after `prefix` in a group's name.
    package var depth = 2

    /// Creates the default grouping.
    package init() {}

    /// End of the group's name in a key that has the prefix.
    ///
    /// A separator at the start of the key does not end a component, so `/registry/pods/x` has the
    /// components `registry`, `pods` and `x`. The last one is not part of a group's name.
    func groupEnd(of key: RawSpan) -> Int {
      guard !separator.isEmpty else { return prefix.count }
      var components = 0
      var end = prefix.count
      var offset = prefix.isEmpty ? 1 : prefix.count
      while components < depth, offset + separator.count <= key.byteCount {
        let place = offset..<offset + separator.count
        if key.extracting(place).isEqual(to: separator.rawSpan) {
          components += 1
          offset = place.upperBound
          end = offset
        } else {
          offset += 1
        }
      }
      return end
    }
  }

  /// A key with the counts of its rows so far.
  private struct KeySpace: Sendable {
    var name: [UInt8]
    var group: Int
    var count: SpaceCount
  }

  /// All rows.
  package private(set) var total = SpaceCount()
  /// Groups, the largest first; equally large ones by name.
  package private(set) var groups: [SpaceShare] = []
  /// The largest keys, the largest first; equally large ones by name.
  package private(set) var largestKeys: [SpaceShare] = []
  /// Where the bytes of the file are.
  package private(set) var file = FileSpace()

  private var grouping: Grouping
  private var keys: [KeySpace] = []
  private var keyNumbers: [[UInt8]: Int] = [:]
  private var groupNumbers: [[UInt8]: Int] = [:]

  /// Reads and counts all rows.
  ///
  /// - Parameters:
  ///   - rows: The rows, not yet read.
  ///   - grouping: How keys are grouped by prefix.
  ///   - keyCountMax: Number of the largest keys to list.
  ///   - progress: Receives the number of bytes read.
  /// - Throws: `FileError` or ``BoltBrowserError``.
  /// - Complexity: O(*n*) in the bytes of the file; memory grows with the number of keys
  package init(
    of rows: inout RowStream,
    by grouping: Grouping,
    keyCountMax: Int,
    progress: any ProgressSink
  ) throws {
    self.grouping = grouping
    var byteCount = 0
    var survey = self
    var forecast = SizeForecast(pageByteCount: rows.browser.pageByteCount)
    try rows.forEach(progress: progress) { row, value in
      byteCount += row.byteCount
      survey.take(row, value.extracting(row.view.key))
      forecast.take(row, value.extracting(row.view.key))
      return true
    }
    survey.file = try Self.fileSpace(rows, rowByteCount: byteCount, forecast)
    survey.finish(keyCountMax: keyCountMax)
    self = survey
  }

  /// Redacts the prefixes and keys.
  package mutating func redact(_ redaction: Redaction) {
    for place in groups.indices { groups[place].name = redaction.key(groups[place].name) }
    for place in largestKeys.indices {
      largestKeys[place].name = redaction.key(largestKeys[place].name)
    }
  }

  private mutating func take(_ row: StreamedRow, _ key: RawSpan) {
    guard KeyInterval.prefix(grouping.prefix).contains(key) else { return }
    let name = key.array()
    let number: Int
    if let known = keyNumbers[name] {
      number = known
    } else {
      number = keys.count
      keyNumbers[name] = number
      var count = SpaceCount()
      count.keyCount = 1
      keys.append(KeySpace(name: name, group: group(of: key), count: count))
    }
    keys[number].count.rowCount += 1
    keys[number].count.byteCount += row.byteCount
    keys[number].count.liveKeyCount = row.at.isTombstone ? 0 : 1
    keys[number].count.liveByteCount = row.at.isTombstone ? 0 : row.byteCount
  }

  private mutating func group(of key: RawSpan) -> Int {
    let name = key.array(0..<grouping.groupEnd(of: key))
    if let known = groupNumbers[name] { return known }
    groupNumbers[name] = groups.count
    groups.append(SpaceShare(name: name, count: SpaceCount()))
    return groups.count - 1
  }

  private mutating func finish(keyCountMax: Int) {
    for key in keys {
      groups[key.group].count.add(key.count)
      total.add(key.count)
    }
    groups.sort(by: Self.isLarger)
    let shares = keys.map { SpaceShare(name: $0.name, count: $0.count) }
    largestKeys = Array(shares.sorted(by: Self.isLarger).prefix(keyCountMax))
    keys = []
    keyNumbers = [:]
    groupNumbers = [:]
  }

  private static func isLarger(_ left: SpaceShare, _ right: SpaceShare) -> Bool {
    if left.count.byteCount != right.count.byteCount {
      return left.count.byteCount > right.count.byteCount
    }
    return left.name.lexicographicallyPrecedes(right.name)
  }

  /// Finds the free pages.
  ///
  /// The pages of bucket `key` are known already, so only the other buckets are read.
  private static func fileSpace(_ rows: RowStream, rowByteCount: Int, _ forecast: SizeForecast)
    throws -> FileSpace
  {
    let browser = rows.browser
    var seen = rows.reached
    let root = try browser.rootBucket()
    var buckets = [root]
    var damage: [BoltDamage] = []
    while let bucket = buckets.popLast() {
      guard let tree = bucket.tree else { continue }
      try browser.walk(tree, bucket: bucket.pathText, seen: &seen) { event in
        guard case .item(let page, let position, let element) = event, element.isBucket,
          bucket.path.isEmpty,
          let child = browser.bucket(
            element,
            on: page,
            position: position,
            in: [],
            damage: &damage
          ),
          child.pathText != "key"
        else { return true }
        buckets.append(child)
        return true
      }
    }
    let meta = try browser.requiredMeta()
    if meta.freelist != .absent, let page = try browser.load(meta.freelist, damage: &damage) {
      for number in 0..<UInt64(page.pageCount) { _ = seen.insert(page.id.rawValue + number) }
    }
    let bound = Int(browser.pageBound) * browser.pageByteCount
    var space = FileSpace()
    space.byteCount = browser.fileByteCount
    space.untouchedByteCount = max(browser.fileByteCount - bound, 0)
    space.freeByteCount = (Int(browser.pageBound) - seen.count) * browser.pageByteCount
    space.rowByteCount = rowByteCount
    let otherPageCount = seen.count - rows.reached.count
    space.defragmentedByteCount = forecast.byteCount(isCompacted: false, besides: otherPageCount)
    space.compactedByteCount = forecast.byteCount(isCompacted: true, besides: otherPageCount)
    return space
  }
}
