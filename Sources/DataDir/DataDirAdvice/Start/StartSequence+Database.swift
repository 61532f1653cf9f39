internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import EtcdMessages
internal import Findings
internal import SchemaFormat
internal import SnapFormat

/// Checks the database, and the snapshot that it must contain.
///
/// > Source: bbolt `db.go`, `Open`, `freepages`; upstream `server/storage/backend.go`,
/// > `RecoverSnapshotBackend`.
extension StartSequence {
  /// The snapshot that a server loads at start.
  struct Snapshot: Equatable {
    /// Index of the last entry it contains.
    var index: UInt64
    /// Term of that entry.
    var term: UInt64
    /// Membership of raft at that point.
    var confState: ConfState?
    /// Members and cluster version in the v2 store of the file; nil if no file is read.
    var membership: V2Membership?
  }

  /// Opens the database; bolt walks the whole tree to do this.
  func openDatabase() throws(StartEnd) {
    switch parts.database {
    case .absent, .empty: return
    case .unreadable(let reason): throw .panics(reason)
    case .read(let backend):
      guard backend.fileByteCount >= 2 * backend.pageByteCount else {
        throw .panics("file size too small")
      }
    }
    for finding in findings {
      if let message = finding.panicAtOpening(release) { throw .panics(message) }
    }
    // Every server creates missing buckets.
    let names = EtcdBucket.names.map { Array($0.utf8) }
    guard parts.backend?.strayRootKeys.contains(where: names.contains) != true else {
      throw .refuses("failed to create a bucket")
    }
    if release.line >= .v3_7, parts.backend?.userWithInvalidRole != nil {
      throw .panics("failed to unmarshal 'authpb.User'")
    }
  }

  /// Returns the snapshot of the newest usable file, or since 3.7 of the last snapshot record in
  /// the log.
  mutating func chooseSnapshot(_ traces: [SegmentTrace]) throws(StartEnd) -> Snapshot? {
    let records = try LogAtStart.committedSnapshots(in: traces, release)
    guard release.readsSnapshotFiles else {
      return records.last.map {
        Snapshot(index: $0.index, term: $0.term, confState: $0.confState)
      }
    }
    for file in parts.snap?.candidates ?? [] {
      // 2.x loads the newest file whatever the log says.
      guard let metadata = file.metadata,
        release.line == .v2_3
          || records.contains(where: { $0.index == metadata.index && $0.term == metadata.term })
      else { continue }
      if case .store = file.fault { throw .panics("failed to recover from snapshot") }
      if release.line == .v3_6, file.store?.customPaths.isEmpty == false {
        // If 3.6 has run on its newest snapshot, its flags switch this check off.
        guard parts.backend?.isAuthoritative == true, metadata.index == records.last?.index else {
          throw .refuses("detected disallowed custom content in v2store")
        }
        assumptions.append(.skippedV2Check)
      }
      return Snapshot(
        index: metadata.index,
        term: metadata.term,
        confState: metadata.confState,
        membership: file.store?.membership
      )
    }
    return nil
  }

  /// Replaces the database by a received one if it is older than the snapshot.
  ///
  /// - Returns: The consistent index of the database that is then used.
  func recoverDatabase(_ snapshot: Snapshot?) throws(StartEnd) -> UInt64 {
    if release.line == .v2_3 {
      guard case .absent = parts.database else {
        throw .refuses("experimental-v3demo cannot be disabled once it is enabled")
      }
      return 0
    }
    let index = try storedInteger("consistent_index", in: "meta") ?? 0
    if release.line >= .v3_5, parts.backend?.value("consistent_index", in: "meta") != nil {
      _ = try storedInteger("term", in: "meta")
    }
    guard let snapshot, snapshot.index > index else { return index }
    guard parts.snap?.hasDatabaseSnapshot(index: snapshot.index) == true else {
      throw .panics("failed to recover v3 backend from snapshot")
    }
    return snapshot.index
  }

  /// Checks that the storage version is not newer than the server.
  ///
  /// > Source: upstream `server/storage/schema/schema.go`, `Validate`, since 3.6.
  func validateSchema() throws(StartEnd) {
    guard release.line >= .v3_6,
      let version = parts.backend?.meta(.storageVersion)?.value,
      let stored = SemanticVersion(parsing: version.rawSpan), stored > release.line.version
    else { return }
    throw .refuses("version \"\(stored.majorMinor).0\" is not supported")
  }

  /// Returns the first eight bytes of a value as a number, as servers read them; nil if the key is
  /// missing.
  ///
  /// - Throws: ``StartEnd`` if there are fewer bytes, or if the key is a bucket.
  func storedInteger(_ key: String, in bucket: String) throws(StartEnd) -> UInt64? {
    let isBucket = parts.backend?.nestedBuckets.contains {
      $0.parent == bucket && $0.name == Array(key.utf8)
    }
    if isBucket == true { throw .panics("index out of range [7]") }
    guard let value = parts.backend?.value(key, in: bucket)?.value else { return nil }
    guard value.count >= 8 else { throw .panics("index out of range [7]") }
    return value.prefix(8).reduce(UInt64(0)) { $0 << 8 | UInt64($1) }
  }
}

extension Finding {
  /// Message of bolt's panic if this damage makes it panic when it opens the database; otherwise
  /// nil.
  fileprivate func panicAtOpening(_ release: StartRelease) -> String? {
    if isOne(of: [.doubleReference, .cycle, .pageKind]) { return "freepages:" }
    if isOne(of: [.outOfBounds]) { return "fault" }
    if isOne(of: [.fileTooLong]) { return "cannot open database" }
    guard release.checksKeyOrder else { return nil }
    if isOne(of: [.keyOrder, .keyBounds]) { return "freepages:" }
    return isOne(of: [.pageNumber]) ? "Page expected to be" : nil
  }
}
