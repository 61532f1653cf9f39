import BoltFormat
import BoltStore
import ByteCoding
import DamageRecipes
import DataDirReading
import Environment
import EtcdMessages
import ProtoWire
import SchemaFormat
import TestSupport

/// A database that was written in many commits, so that free pages have old copies of its rows.
struct SalvageWorld {
  /// The rows of the database, by revision.
  private(set) var rows: [Revision: HistoryRow] = [:]
  /// All rows that it ever had.
  private(set) var formerRows: [Revision: HistoryRow] = [:]
  /// Compact revision; 0 if nothing was compacted.
  private(set) var compactRevision: Int64 = 0
  /// Raft index of the last commit.
  private(set) var consistentIndex: UInt64 = 10
  /// Whether some values need more than one page.
  let hasLongValues: Bool
  /// Page size in bytes.
  let pageByteCount: Int
  /// The file.
  private(set) var bytes: [UInt8] = []

  static let path = "/db"

  init(seed: UInt64, pageByteCount: Int = 512, transactionCount: Int = 150) throws {
    self.pageByteCount = pageByteCount
    hasLongValues = seed % 2 == 1
    var random = SeededGenerator(seed: seed)
    let files = InMemoryFileSystem()
    let options = BoltOptions {
      $0.pageByteCount = pageByteCount
      $0.noFreelistSync = true
      $0.release = .v1_3_6
    }
    let database = try Database.open(Self.path, in: files, options)
    var history = StoreHistory()
    for step in 0..<transactionCount {
      for _ in 0..<(1 + random.below(4)) {
        let key = "/registry/\(random.below(25))"
        let isLong = hasLongValues && random.chance(1, in: 20)
        let value = String(repeating: "v\(step) ", count: isLong ? 300 : 3)
        switch random.below(8) {
        case 0: history.delete(key)
        case 1: history.run([.put(key, value: value), .delete(key), .put("/other", value: value)])
        default: history.put(key, value)
        }
        consistentIndex += 1
      }
      if step % 60 == 59 { history.compact(history.revision - 20) }
      try write(history, to: database)
    }
    compactRevision = history.finished ?? 0
    try database.close()
    bytes = files.files["db"] ?? files.files[Self.path] ?? []
  }

  /// Commits what has changed since the last commit.
  private mutating func write(
    _ history: StoreHistory,
    to database: Database
  ) throws {
    let next = Dictionary(uniqueKeysWithValues: history.rows.map { ($0.at.revision, $0) })
    let removed = rows.values.filter { next[$0.at.revision] == nil }
    let added = next.values.filter { rows[$0.at.revision] == nil }
    try database.update { transaction throws(BoltStoreError) in
      for bucket in EtcdBucket.allCases {
        _ = try transaction.createBucketIfNeeded(Array(bucket.rawValue.utf8))
      }
      let key = try transaction.createBucketIfNeeded(Array("key".utf8))
      for row in removed.sorted(by: { $0.at.revision < $1.at.revision }) {
        try key.delete(row.at.encoded)
      }
      for row in added.sorted(by: { $0.at.revision < $1.at.revision }) {
        try key.put(row.encodedValue, for: row.at.encoded)
      }
      let meta = try transaction.createBucketIfNeeded(Array("meta".utf8))
      try meta.put(bigEndian(consistentIndex), for: Array("consistent_index".utf8))
      try meta.put(bigEndian(2), for: Array("term".utf8))
      if let compacted = history.finished {
        let mark = RevisionKey(revision: Revision(main: compacted)).encoded
        try meta.put(mark, for: Array("scheduledCompactRev".utf8))
        try meta.put(mark, for: Array("finishedCompactRev".utf8))
      }
      let member = MemberRecord(
        id: 0x1122,
        peerURLs: ["http://localhost:2380"],
        name: "default",
        clientURLs: ["http://localhost:2379"]
      )
      let members = try transaction.createBucketIfNeeded(Array("members".utf8))
      try members.put(member.encoded, for: Array(member.idText.utf8))
      let cluster = try transaction.createBucketIfNeeded(Array("cluster".utf8))
      try cluster.put(Array("3.5.0".utf8), for: Array("clusterVersion".utf8))
    }
    rows = next
    formerRows.merge(next) { $1 }
  }

  /// Number of pages in the file.
  var pageCount: Int { bytes.count / pageByteCount }

  /// The pages of each leaf of bucket `key`, overflow included, with its revisions.
  func leaves() throws -> [(pages: Range<Int>, revisions: [Revision])] {
    try Self.leaves(InMemoryFileSystem([Self.path: bytes]))
  }

  private static func leaves(
    _ files: InMemoryFileSystem
  ) throws -> [(pages: Range<Int>, revisions: [Revision])] {
    let browser = try BoltBrowser(file: try files.open(path), path: path)
    var damage: [BoltDamage] = []
    let bucket = try browser.findBucket([Array("key".utf8)], damage: &damage)
    var seen = browser.freshPageSet()
    var leaves: [(pages: Range<Int>, revisions: [Revision])] = []
    guard let tree = bucket.tree else { return [] }
    try browser.walk(tree, bucket: "key", seen: &seen) { event in
      switch event {
      case .page(let page, _):
        let first = Int(page.id.rawValue)
        if page.header.flags == .leaf { leaves.append((first..<first + page.pageCount, [])) }
      case .item(let page, _, let element):
        if let key = try? RevisionKey(parsing: page.bytes.rawSpan.extracting(element.key)) {
          leaves[leaves.count - 1].revisions.append(key.revision)
        }
      case .damage: break
      }
      return true
    }
    return leaves
  }
}

extension InMemoryFileSystem {
  /// The rows of a database, by revision.
  func salvagedRows(_ path: String) throws -> [Revision: (key: [UInt8], value: [UInt8])] {
    let database = try Database.open(path, in: self, BoltOptions { $0.isReadOnly = true })
    defer { _ = Result { () throws(BoltStoreError) in try database.close() } }
    let transaction = try database.beginRead()
    defer { transaction.rollback() }
    var rows: [Revision: (key: [UInt8], value: [UInt8])] = [:]
    guard var cursor = try transaction.bucket(named: Array("key".utf8))?.cursor() else {
      return [:]
    }
    var isThere = try cursor.first()
    while isThere {
      let key = try RevisionKey(parsing: cursor.key)
      rows[key.revision] = (cursor.key.array(), cursor.value.array())
      isThere = try cursor.next()
    }
    return rows
  }
}
