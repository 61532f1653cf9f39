import BackendStore
import SchemaFormat

/// Buckets and rows as dictionaries.
struct BackendContents: Equatable {
  /// Rows by bucket; buckets that do not exist are missing.
  var buckets: [EtcdBucket: [[UInt8]: [UInt8]]] = [:]

  /// Returns the rows of a range, in key order.
  func rows(
    in bucket: EtcdBucket,
    from start: [UInt8] = [],
    to end: [UInt8]? = nil,
    limit: Int = .max
  ) -> [Row] {
    let rows = (buckets[bucket] ?? [:]).filter { key, _ in
      !key.lexicographicallyPrecedes(start)
        && (end.map { key.lexicographicallyPrecedes($0) } ?? true)
    }
    return rows.map { Row($0.key, $0.value) }
      .sorted { $0.key.lexicographicallyPrecedes($1.key) }
      .prefix(limit).map { $0 }
  }

  /// Reads all rows that a reader sees, in the buckets that the laws use.
  init(reading reader: some BufferedReader) throws {
    for bucket in BackendModel.buckets {
      let rows = try reader.rows(in: bucket)
      if !rows.isEmpty {
        buckets[bucket] = Dictionary(rows.map { ($0.key, $0.value) }) { _, newer in newer }
      }
    }
  }

  init() {}

  /// The contents without empty buckets, which look to readers like missing ones.
  var seen: BackendContents {
    var seen = self
    for bucket in BackendModel.buckets where seen.buckets[bucket]?.isEmpty == true {
      seen.buckets[bucket] = nil
    }
    return seen
  }
}

/// A model of a backend, made of dictionaries and the rules of batching.
struct BackendModel {
  /// Buckets that the laws write to; the first is never deleted, because the hook writes to it.
  static let buckets: [EtcdBucket] = [.meta, .key, .lease]
  /// Key in bucket `meta` that the hook writes.
  static let hookKey: [UInt8] = Array("i".utf8)

  let options: BackendOptions
  /// Contents of the batch, including the open critical section.
  var batch = BackendContents()
  /// Contents that readers see.
  private(set) var visible = BackendContents()
  /// Contents after each commit, the newest last.
  private(set) var commits: [BackendContents] = []
  /// Number of critical sections begun, which the hook writes.
  private(set) var applied = 0
  private var pendingCount = 0
  private var mustCommit = false

  init(_ options: BackendOptions) { self.options = options }

  /// Begins a critical section.
  mutating func lock() { applied += 1 }

  mutating func createBucket(_ bucket: EtcdBucket) {
    batch.buckets[bucket] = batch.buckets[bucket] ?? [:]
    pendingCount += 1
  }

  mutating func deleteBucket(_ bucket: EtcdBucket) {
    batch.buckets[bucket] = nil
    pendingCount += 1
    mustCommit = true
  }

  mutating func put(_ value: [UInt8], for key: [UInt8], in bucket: EtcdBucket) {
    batch.buckets[bucket]?[key] = value
    pendingCount += 1
  }

  mutating func delete(_ key: [UInt8], in bucket: EtcdBucket) {
    batch.buckets[bucket]?[key] = nil
    pendingCount += 1
    if options.deletionPolicy == .committed { mustCommit = true }
  }

  /// Ends a critical section.
  ///
  /// - Returns: Whether the batch was committed.
  @discardableResult
  mutating func unlock() -> Bool {
    if pendingCount > 0, mustCommit || pendingCount >= options.batchLimit {
      commit()
      return true
    }
    visible = batch
    return false
  }

  /// Commits, including the value that the hook writes.
  mutating func commit() {
    batch.buckets[.meta]?[Self.hookKey] = Self.hookValue(applied)
    visible = batch
    commits.append(batch)
    pendingCount = 0
    mustCommit = false
  }

  /// Commits if there are pending writes.
  mutating func intervalElapsed() {
    if pendingCount > 0 { commit() }
  }

  /// Returns the value that the hook writes after a number of critical sections.
  static func hookValue(_ applied: Int) -> [UInt8] { Array(String(applied).utf8) }

  /// Continues from the state that a crash left.
  mutating func recover(_ contents: BackendContents) {
    batch = contents
    visible = contents
    commits = [contents]
    pendingCount = 0
    mustCommit = false
  }
}
