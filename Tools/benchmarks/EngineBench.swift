internal import BoltStore
internal import ByteCoding
internal import Environment
internal import SystemIO

/// Measures puts, gets, scans, deletes and commits of the storage engine on one file.
struct EngineBench {
  private static let valueByteCount = 100
  private static let largeBatch = 10_000
  private static let smallBatch = 100
  private static let commitCount = 1_000
  private static let filledCount = 100_000
  private static let sequential = Array("sequential".utf8)
  private static let random = Array("random".utf8)

  private let rowCount: Int
  private let database: Database

  /// Creates the database; an existing file is replaced.
  init(rowCount: Int, path: String) throws {
    self.rowCount = rowCount
    let files = DiskFileSystem()
    if try files.exists(path) { try files.remove(path) }
    let options = BoltOptions {
      $0.freelistPolicy = .map
      $0.noFreelistSync = true
      // The release that the Go program uses, so that both files grow in the same way.
      $0.release = .v1_3_6
    }
    database = try Database.open(path, in: files, options)
    try database.update { (transaction) throws(BoltStoreError) in
      for name in [Self.sequential, Self.random] { _ = try transaction.createBucket(name) }
    }
  }

  /// Measures durable commits; the file should be on a real disk.
  ///
  /// - Parameter commitCount: Number of commits of each kind.
  /// - Throws: Errors of the engine.
  func runCommits(_ commitCount: Int) throws {
    _ = try putScattered(0..<Self.filledCount, Self.largeBatch)
    var start = Self.filledCount
    try measure("commit of one put", commitCount) {
      try putScattered(start..<(start + commitCount), 1)
    }
    start += commitCount
    try measure("commit of 100 puts", commitCount) {
      try putScattered(start..<(start + commitCount * Self.smallBatch), Self.smallBatch)
    }
    try database.close()
  }

  /// Runs all workloads and prints their results.
  func run() throws {
    let small = rowCount / 10
    try measure("engine put sequential, batches of 10000", rowCount) {
      try putRows(0..<rowCount, Self.largeBatch)
    }
    try measure("engine put sequential, batches of 100", small) {
      try putRows(rowCount..<(rowCount + small), Self.smallBatch)
    }
    try measure("engine put random, batches of 10000", rowCount) {
      try putScattered(0..<rowCount, Self.largeBatch)
    }
    try measure("engine put random, batches of 100", small) {
      try putScattered(rowCount..<(rowCount + small), Self.smallBatch)
    }
    let end = rowCount + small
    try measure("engine commit of one put", Self.commitCount) {
      try putScattered(end..<(end + Self.commitCount), 1)
    }
    let order = shuffled(rowCount, seed: 4)
    try get("engine get", order, in: Self.random, keyByteCount: 16, Self.setScattered)
    // The first scan includes the page faults with which the kernel maps the file.
    try scan("engine first scan", rowCount + small)
    try scan("engine scan of mapped pages", rowCount + small)
    try get(
      "engine get by revision",
      order,
      in: Self.sequential,
      keyByteCount: 17,
      Self.setRevision
    )
    try measure("engine delete random, batches of 10000", rowCount) { try delete(order) }
    try database.close()
  }

  // MARK: Keys

  /// Sets the key to a revision as etcd encodes it: main revision, underscore, sub revision.
  private static func setRevision(_ row: Int, in key: inout [UInt8]) {
    set(UInt64(row) + 1, in: &key, at: 0)
    key[8] = UInt8(ascii: "_")
  }

  /// Sets the key to a fixed pseudorandom value, so that successive rows are far apart.
  private static func setScattered(_ row: Int, in key: inout [UInt8]) {
    var dice = SplitMix64(seed: UInt64(row))
    set(dice.next(), in: &key, at: 0)
    set(UInt64(row), in: &key, at: 8)
  }

  private static func set(_ number: UInt64, in bytes: inout [UInt8], at offset: Int) {
    for place in 0..<8 {
      bytes[offset + place] = UInt8(truncatingIfNeeded: number >> (56 - 8 * UInt64(place)))
    }
  }

  // MARK: Workloads

  private func putRows(_ rows: Range<Int>, _ batch: Int) throws -> UInt64 {
    var key = [UInt8](repeating: 0, count: 17)
    return try put(rows, batch, in: Self.sequential, fillPercent: 0.9, key: &key, Self.setRevision)
  }

  private func putScattered(_ rows: Range<Int>, _ batch: Int) throws -> UInt64 {
    var key = [UInt8](repeating: 0, count: 16)
    return try put(rows, batch, in: Self.random, fillPercent: 0.5, key: &key, Self.setScattered)
  }

  private func put(
    _ rows: Range<Int>,
    _ batch: Int,
    in name: [UInt8],
    fillPercent: Double,
    key: inout [UInt8],
    _ setKey: (Int, inout [UInt8]) -> Void
  ) throws -> UInt64 {
    var value = [UInt8](repeating: 0, count: Self.valueByteCount)
    for start in stride(from: rows.lowerBound, to: rows.upperBound, by: batch) {
      let transaction = try database.beginWrite()
      guard let bucket = try transaction.bucket(named: name) else {
        throw BoltStoreError.bucketNotFound
      }
      bucket.fillPercent = fillPercent
      for row in start..<min(start + batch, rows.upperBound) {
        setKey(row, &key)
        Self.set(UInt64(row).byteSwapped, in: &value, at: 0)
        try bucket.put(value, for: key)
      }
      try transaction.commit()
    }
    return UInt64(rows.upperBound)
  }

  private func get(
    _ title: String,
    _ order: [Int],
    in name: [UInt8],
    keyByteCount: Int,
    _ setKey: (Int, inout [UInt8]) -> Void
  ) throws {
    let transaction = try database.beginRead()
    defer { transaction.rollback() }
    guard let bucket = try transaction.bucket(named: name) else { return }
    var key = [UInt8](repeating: 0, count: keyByteCount)
    try measure(title, order.count) {
      var sum: UInt64 = 0
      for row in order {
        setKey(row, &key)
        sum &+=
          try bucket.withValue(for: key.rawSpan) { (value) throws(BoltStoreError) in
            value.littleEndian(at: 0)
          } ?? 0
      }
      return sum
    }
  }

  private func scan(_ title: String, _ count: Int) throws {
    let transaction = try database.beginRead()
    defer { transaction.rollback() }
    guard var cursor = try transaction.bucket(named: Self.sequential)?.cursor() else { return }
    try measure(title, count) {
      var sum: UInt64 = 0
      try cursor.first()
      try cursor.advance { key, value in
        sum &+= UInt64(key.byteCount) &+ value.littleEndian(at: 0)
        return true
      }
      return sum
    }
  }

  private func delete(_ order: [Int]) throws -> UInt64 {
    var key = [UInt8](repeating: 0, count: 16)
    for start in stride(from: 0, to: order.count, by: Self.largeBatch) {
      let transaction = try database.beginWrite()
      guard let bucket = try transaction.bucket(named: Self.random) else {
        throw BoltStoreError.bucketNotFound
      }
      for row in order[start..<min(start + Self.largeBatch, order.count)] {
        Self.setScattered(row, in: &key)
        try bucket.delete(key)
      }
      try transaction.commit()
    }
    return UInt64(order.count)
  }
}
