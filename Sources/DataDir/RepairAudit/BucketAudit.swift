internal import ByteCoding
internal import DataDirCheck
internal import EtcdMessages
internal import Findings
internal import ProtoWire
internal import SchemaFormat

/// Compares the leases, users, roles and members of a result with those of the old database.
struct BucketAudit {
  private let result: RepairResult
  private let own: AuditedDatabase
  private let others: ArraySlice<AuditedDatabase>

  /// Prepares the comparison; the member's own database comes first.
  init(_ result: RepairResult, _ sources: [AuditedDatabase]) {
    (self.result, own, others) = (result, sources[0], sources.dropFirst())
  }

  /// Returns the losses.
  func losses() throws -> [DataLoss] {
    guard result.database != .own else { return [] }
    let buckets: [EtcdBucket] = [.lease, .auth, .authUsers, .authRoles, .members]
    return try buckets.compactMap(loss) + [try lostPasswords()].compactMap { $0 }
  }

  private func loss(in bucket: EtcdBucket) throws -> DataLoss? {
    let kept = result.buckets[bucket] ?? [:]
    let (old, isWhole) = try own.pairs(of: bucket)
    let dropped = old.keys.filter { kept[$0] == nil }
    if result.isJoined {
      guard !isWhole || !dropped.isEmpty, try !isConfirmed(bucket) else { return nil }
      return DataLoss(dropped.isEmpty ? .mayBeLost : .lost, .bucket(bucket), keys: dropped)
    }
    guard result.database == .replayed, isWhole, isComparable(bucket) else { return nil }
    var changed = dropped + kept.keys.filter { old[$0] == nil }
    // etcd does not keep the order of permissions, and the rest of a lease depends on flags.
    if bucket == .authUsers || bucket == .authRoles {
      changed += old.filter { kept[$0.key]?.sorted() != $0.value.sorted() }.keys
    }
    return changed.isEmpty ? nil : DataLoss(.changed, .bucket(bucket), keys: changed)
  }

  /// Whether another database has the same pairs after the same entry.
  private func isConfirmed(_ bucket: EtcdBucket) throws -> Bool {
    try others.contains { other in
      guard other.consistentIndex == result.consistentIndex else { return false }
      let found = try other.pairs(of: bucket)
      return found.isWhole && found.pairs == result.buckets[bucket] ?? [:]
    }
  }

  /// Whether the old bucket is sound, and no entry between the two databases can have changed it.
  private func isComparable(_ bucket: EtcdBucket) -> Bool {
    guard let parts = own.report.parts, let backend = parts.backend,
      let index = backend.consistentIndex, index > 0
    else { return false }
    let isRefuted = own.report.findings.contains { finding in
      finding.place.bucket == bucket.rawValue && !finding.has(.foundByReplay)
    }
    if isRefuted || own.isDamaged && backend.pairs(bucket).isEmpty { return false }
    switch bucket {
    // 3.4 changes leases without moving the consistent index.
    case .lease:
      return index == result.consistentIndex && (backend.term != nil || index == result.lastIndex)
    // Up to 3.5 nothing reads this bucket.
    case .members where !backend.isAuthoritative: return false
    case _:
      return index <= result.consistentIndex && parts.wal?.keptEntries.last?.index ?? 0 <= index
    }
  }

  /// In 3.4 each member hashes a password itself, so only its database has the hash.
  private func lostPasswords() throws -> DataLoss? {
    guard result.database == .replayed else { return nil }
    let old = try own.pairs(of: .authUsers).pairs
    let users = (result.buckets[.authUsers] ?? [:]).filter { name, row in
      do throws(ProtoError) {
        let user = try AuthUser(decoding: row.rawSpan)
        return user.password.isEmpty && user.options?.noPassword != true && old[name] != row
      } catch {
        return true
      }
    }
    return users.isEmpty ? nil : DataLoss(.lost, .passwords, keys: users.keys)
  }
}
