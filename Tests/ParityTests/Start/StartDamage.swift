import BoltStore
import ByteCoding
import EtcdMessages
import Foundation
import ProtoWire
import SchemaFormat
import SystemIO
import WALFormat

/// Something that happens to a member's directory between its end and its next start.
struct StartDamage: Sendable {
  /// What happens, as a phrase.
  var name: String
  /// Whether the member had taken snapshots before.
  var hasSnapshots = true
  /// Does it to a directory.
  var damage: @Sendable (DamagedMember) throws -> Void

  init(
    _ name: String,
    hasSnapshots: Bool = true,
    _ damage: @escaping @Sendable (DamagedMember) throws -> Void
  ) {
    self.name = name
    self.hasSnapshots = hasSnapshots
    self.damage = damage
  }
}

/// The directory of a member, to be damaged.
struct DamagedMember: Sendable {
  /// Data directory.
  var path: String

  /// Path of the database.
  var database: String { path + "/member/snap/db" }

  /// Segments of the log, in order.
  func segments() throws -> [String] { try files("member/wal", ".wal") }

  /// Snapshot files, oldest first.
  func snapshots() throws -> [String] { try files("member/snap", ".snap") }

  /// The newest snapshot file.
  func newestSnapshot() throws -> String {
    guard let newest = try snapshots().last else { throw PeerError(description: "no snapshot") }
    return newest
  }

  /// The last segment of the log.
  func lastSegment() throws -> String {
    guard let last = try segments().last else { throw PeerError(description: "no segment") }
    return last
  }

  private func files(_ folder: String, _ suffix: String) throws -> [String] {
    try FileManager.default.contentsOfDirectory(atPath: "\(path)/\(folder)")
      .filter { $0.hasSuffix(suffix) }.sorted().map { "\(path)/\(folder)/\($0)" }
  }

  /// Removes a part.
  func remove(_ name: String) throws {
    try FileManager.default.removeItem(atPath: "\(path)/\(name)")
  }

  /// Removes some files.
  func remove(_ files: [String]) throws {
    for file in files { try FileManager.default.removeItem(atPath: file) }
  }

  /// Changes the bytes of a file.
  func edit(_ file: String, _ change: (inout [UInt8]) throws -> Void) throws {
    var bytes = Array(try Data(contentsOf: URL(fileURLWithPath: file)))
    try change(&bytes)
    try Data(bytes).write(to: URL(fileURLWithPath: file))
  }

  /// Changes the records of a segment, without the preallocated zeros behind them.
  func editRecords(_ file: String, _ change: (inout [UInt8]) throws -> Void) throws {
    try edit(file) { bytes in
      bytes = Array(bytes[..<bytes.countBeforeZeros])
      bytes += [UInt8](repeating: 0, count: (8 - bytes.count % 8) % 8)
      try change(&bytes)
    }
  }

  /// Changes the database through our engine, as etcd would write it.
  func editDatabase(
    _ change: (Transaction) throws(BoltStoreError) -> Void
  ) throws {
    let options = BoltOptions {
      $0.noFreelistSync = true
      $0.release = .v1_3_6
    }
    let database = try Database.open(self.database, in: DiskFileSystem(), options)
    try database.update(change)
    try database.close()
  }

  /// Writes a key to a bucket of the database.
  func put(_ value: [UInt8], _ key: String, in bucket: String) throws {
    try editDatabase { (transaction) throws(BoltStoreError) in
      try transaction.bucket(named: Array(bucket.utf8))?.put(value, for: Array(key.utf8))
    }
  }

  /// Ends the log after some records, with preallocated zeros behind them.
  func keepRecords(_ count: Int) throws {
    try edit(try segments()[0]) { bytes in
      var decoder = RecordDecoder(fileByteCount: bytes.count, seed: 0)
      for _ in 0..<count { _ = decoder.next(in: bytes.rawSpan, at: 0) }
      let end = decoder.offset
      bytes = bytes.prefix(end) + [UInt8](repeating: 0, count: 16_384)
    }
  }

  /// Writes the log anew in several segments, as a server cuts it when they are full.
  func split(into count: Int) throws {
    let file = try segments()[0]
    let bytes = Array(try Data(contentsOf: URL(fileURLWithPath: file)))
    var records: [(kind: RecordKind, data: [UInt8]?)] = []
    var decoder = RecordDecoder(fileByteCount: bytes.count, seed: 0)
    while case .record(let record) = decoder.next(in: bytes.rawSpan, at: 0) {
      records.append((record.kind, record.data.map { Array(bytes[$0]) }))
    }
    let metadata = records.first { $0.kind == .metadata }?.data ?? []
    var encoder = SegmentEncoder()
    var name = SegmentName(sequence: 0, firstIndex: 0)
    var (state, lastIndex): ([UInt8]?, UInt64) = (nil, 0)
    let folder = path + "/member/wal/"
    try remove([file])
    for (place, record) in records.dropFirst().enumerated() {
      if place > 0, place % (records.count / count + 1) == 0 {
        try Data(encoder.bytes).write(to: URL(fileURLWithPath: folder + name.fileName))
        encoder = SegmentEncoder(after: encoder, metadata: metadata, state: state)
        name = SegmentName(sequence: name.sequence + 1, firstIndex: lastIndex + 1)
      }
      encoder.append(record.kind, data: record.data)
      guard let data = record.data else { continue }
      if record.kind == .state { state = data }
      if record.kind == .entry { lastIndex = try EntryView(decoding: data.rawSpan).index }
    }
    let last = encoder.preallocated(to: encoder.bytes.count + 8192)
    try Data(last).write(to: URL(fileURLWithPath: folder + name.fileName))
  }
}
