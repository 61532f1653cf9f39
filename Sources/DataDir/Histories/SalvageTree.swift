internal import BoltFormat
internal import ByteCoding
internal import DataDirCheck
package import DataDirReading
internal import Environment
internal import EtcdMessages
internal import ProtoWire
package import SchemaFormat

/// A state of a damaged database: the buckets to which one root page leads.
package struct SalvageTree: Sendable {
  /// The file; its active meta page is that of this state, or one of a newer state.
  package let file: DatabaseFile
  /// Reads the pages of this state.
  package let browser: BoltBrowser
  /// Raft index of the last entry that it has applied; nil if it cannot be read.
  package private(set) var consistentIndex: UInt64?
  /// Raft term of that entry; nil if it is not stored.
  package private(set) var term: UInt64?
  /// The compact revision after a restart; 0 if nothing was compacted.
  package private(set) var compactRevision: Int64 = 0
  /// The revision of the last compaction that has ended; 0 for none.
  private(set) var finishedCompactRevision: Int64 = 0
  /// Whether all of bucket `meta` can be read.
  private(set) var isMetaWhole = false

  /// Finds the buckets of a database with a valid meta page.
  ///
  /// - Throws: `FileError` if the file cannot be read.
  init(_ browser: BoltBrowser, of file: DatabaseFile) throws {
    self.file = file
    self.browser = browser
    var integers: [MetaKey: UInt64] = [:]
    isMetaWhole =
      try forEachPair(of: .meta) { key, value in
        guard let name = MetaKey(rawValue: String(decoding: key, as: UTF8.self)) else { return }
        switch name.shape {
        case .integer, .revision: integers[name] = value.rawSpan.bigEndian(at: 0)
        case .confState, .version: return
        }
      } ?? false
    consistentIndex = integers[.consistentIndex]
    term = integers[.term]
    let marks = [integers[.finishedCompactRev], integers[.scheduledCompactRev]].compactMap { $0 }
    compactRevision = Int64(clamping: marks.max() ?? 0)
    finishedCompactRevision = Int64(clamping: integers[.finishedCompactRev] ?? 0)
  }

  /// Calls a body with each pair of a bucket that a server can read.
  ///
  /// - Returns: Whether this was the whole bucket; nil if the bucket cannot be found.
  /// - Throws: `FileError` if the file cannot be read, and what the body throws.
  package func forEachPair(
    of bucket: EtcdBucket,
    _ body: (_ key: [UInt8], _ value: [UInt8]) throws -> Void
  ) throws -> Bool? {
    guard let tree = try browser.topLevelBucket(bucket)?.tree else { return nil }
    var isWhole = true
    var failure: (any Error)?
    var seen = browser.freshPageSet()
    try browser.walk(tree, bucket: bucket.rawValue, seen: &seen) { event in
      switch event {
      case .page: return true
      case .damage: isWhole = false
      case .item(let page, _, let element):
        // A page with another number is an old copy, or belongs elsewhere.
        guard page.isInline || page.header.id == page.id else { break }
        let key = page.bytes.rawSpan.extracting(element.key)
        let value = page.bytes.rawSpan.extracting(element.value)
        guard !element.isBucket, key.byteCount > 0, bucket.accepts(key, value) else {
          isWhole = false
          return true
        }
        do { try body(key.array(), value.array()) } catch { failure = error }
      }
      return failure == nil
    }
    if let failure { throw failure }
    return isWhole
  }
}

extension BoltBrowser {
  /// Finds a bucket of etcd, also if one bit of its name is flipped; nil if damage hides it.
  fileprivate func topLevelBucket(_ bucket: EtcdBucket) throws -> BoltBucket? {
    let name = Array(bucket.rawValue.utf8)
    if let found = try topLevelBucket(named: name) { return found }
    for bit in 0..<name.count * 8 where bucket != .meta {
      var other = name
      other[bit / 8] ^= 1 << (bit % 8)
      if let found = try topLevelBucket(named: other) { return found }
    }
    return nil
  }

  private func topLevelBucket(named name: [UInt8]) throws -> BoltBucket? {
    var damage: [BoltDamage] = []
    do {
      let found = try findBucket([name], damage: &damage)
      // A page with damage to its header may be an old copy, or belong elsewhere.
      return damage.contains { $0.item == nil } ? nil : found
    } catch is BoltBrowserError {
      return nil
    }
  }
}
