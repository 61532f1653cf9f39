internal import ByteCoding
package import DataDirReading
package import Environment
package import EtcdMessages
internal import ProtoWire
package import SchemaFormat
internal import WALFormat

/// The members, alarms, leases, users and roles in a database.
package struct ClusterRecords: Sendable {
  /// A lease with the number of its keys.
  package struct LeaseRecord: Sendable {
    /// Id and TTL.
    package var lease: Lease
    /// Number of existing keys that are attached to it.
    package var keyCount: Int
  }

  /// Members, by id.
  package private(set) var members: [MemberRecord] = []
  /// Ids of members that were removed.
  package private(set) var removedMembers: [UInt64] = []
  /// Id of the member whose directory this is; nil without a log.
  package private(set) var ownID: UInt64?
  /// Active alarms.
  package private(set) var alarms: [AlarmMember] = []
  /// Leases, by id.
  package private(set) var leases: [LeaseRecord] = []
  /// Whether authentication is on.
  package private(set) var isAuthEnabled = false
  /// Users, by name.
  package private(set) var users: [AuthUser] = []
  /// Roles, by name.
  package private(set) var roles: [AuthRole] = []
  /// Records that could not be read, one line each.
  package private(set) var faults: [String] = []

  /// Reads the database at a path.
  ///
  /// - Throws: `FileError` or ``NotEtcd`` if there is no database, or if neither meta page is
  ///   valid.
  /// - Complexity: O(*n*) in the size of the database, because the keys of leases are counted
  package init(
    _ path: String,
    on fileSystem: any FileSystem,
    runner: some WorkRunner,
    progress: any ProgressSink = SilentProgress()
  ) throws {
    var options = WalkOptions()
    options.auditsRows = true
    let (layout, walk) = try BoltWalk.finished(
      path,
      options: options,
      on: fileSystem,
      runner,
      progress
    )
    let facts = walk.facts
    if !facts.isWhole || !facts.bucketNames.contains(EtcdBucket.key.rawValue) {
      faults.append("the database is damaged; see `assay verify`")
    }
    members = read(facts, .members) { try MemberRecord(parsing: $0.value.rawSpan) }
    for name in facts.pairs(.membersRemoved).map({ printable($0.key) }) {
      if let id = UInt64(name, radix: 16) {
        removedMembers.append(id)
      } else {
        faults.append("bucket \(EtcdBucket.membersRemoved.rawValue), key \(name): not a member id")
      }
    }
    alarms = read(facts, .alarm) { try AlarmMember(decoding: $0.key.rawSpan) }
    let keyCounts = Dictionary(
      uniqueKeysWithValues: facts.leaseReferences.map { ($0.lease, $0.keyCount) }
    )
    leases = read(facts, .lease) { pair in
      let lease = try Lease(decoding: pair.value.rawSpan)
      return LeaseRecord(lease: lease, keyCount: keyCounts[lease.id] ?? 0)
    }
    isAuthEnabled = facts.auth(.authEnabled)?.value == [1]
    users = read(facts, .authUsers) { try AuthUser(decoding: $0.value.rawSpan) }
    roles = read(facts, .authRoles) { try AuthRole(decoding: $0.value.rawSpan) }
    ownID = try Self.ownID(layout, on: fileSystem)
  }

  /// Decodes the pairs of a bucket, and adds those that do not decode to `faults`.
  private mutating func read<Value>(
    _ facts: BackendFacts,
    _ bucket: EtcdBucket,
    _ decode: (BucketPair) throws -> Value
  ) -> [Value] {
    var values: [Value] = []
    for pair in facts.pairs(bucket) {
      do {
        values.append(try decode(pair))
      } catch {
        let row = BackendRow(
          key: pair.key.rawSpan,
          value: pair.value.rawSpan,
          bucket: bucket.rawValue
        )
        let reason = row.failure ?? "\(error)"
        faults.append("bucket \(bucket.rawValue), key \(row.keyText): \(reason)")
      }
    }
    return values
  }

  /// The member id in the first segment of the log.
  package static func ownID(
    _ layout: DataDirLayout,
    on fileSystem: any FileSystem
  ) throws(FileError) -> UInt64? {
    guard let part = layout.wal, try fileSystem.exists(part.path),
      let segment = try WALDirectory(fileSystem: fileSystem, path: part.path).segments.first
    else { return nil }
    var reader = try SegmentReader(fileSystem: fileSystem, path: segment.path, seed: 0)
    var id: UInt64?
    try reader.forEach { step, window in
      guard case .record(let record) = step else { return false }
      guard record.kind == .metadata else { return record.kind == .crc }
      id = MemberMetadata(ifValid: window.extracting(record.data ?? 0..<0))?.nodeID
      return false
    }
    return id
  }
}
