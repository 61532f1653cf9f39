internal import ByteCoding
internal import DataDirReading
internal import EtcdMessages
internal import Findings
internal import ProtoWire
internal import SchemaFormat

/// C3: leases, and the keys that are attached to them.
///
/// > Source: formats.md §6.1 (bucket `lease`), §7.5; upstream `server/lease/lessor.go`.
extension CrossCheck {
  mutating func checkLeases(_ backend: BackendFacts) {
    let used = Set(backend.leaseReferences.map(\.lease))
    for pair in backend.pairs(.lease) {
      checkLease(pair, backend.place("lease", pair), used: used)
    }
    let missing = backend.missingLeases
    guard backend.isWhole, backend.isComplete(EtcdBucket.lease.rawValue) else {
      if !missing.isEmpty {
        let reason = backend.isWhole ? "bucket lease is too large" : "the database is damaged"
        result.unproven.append(
          "whether \(missing.count) leases with attached keys exist: \(reason)"
        )
      }
      return
    }
    for reference in missing {
      let id = hexadecimal(UInt64(bitPattern: reference.lease))
      add(
        .leaseMissing,
        at: Place(
          file: backend.file,
          bucket: "key",
          revision: Place.Row(reference.exampleRevision),
          key: .text(reference.exampleKey)
        ),
        observed: "lease \(id), with \(reference.keyCount) attached keys, does not exist",
        expected: "lease \(id) in bucket lease"
      )
    }
  }

  private mutating func checkLease(_ pair: BucketPair, _ place: Place, used: Set<Int64>) {
    let lease: Lease
    do throws(ProtoError) {
      lease = try Lease(decoding: pair.value.rawSpan)
    } catch {
      add(.leaseMalformed, at: place, observed: "\(error)", expected: "a leasepb.Lease")
      return
    }
    let id = hexadecimal(UInt64(bitPattern: lease.id))
    let key: Int64? = pair.key.count == 8 ? pair.key.rawSpan.bigEndian(at: 0) : nil
    if key != lease.id {
      let hasKeys = used.contains(lease.id) || used.contains(key ?? lease.id)
      add(
        .leaseRow,
        at: place,
        observed: "lease \(id)",
        expected: "the id in the key of the row, 8 bytes big-endian",
        severity: hasKeys ? .error : nil,
        consequence: hasKeys ? "one of the two ids is damaged, and its keys may never expire" : nil
      )
    }
    if lease.ttl <= 0 {
      add(
        .leaseRow,
        at: place,
        observed: "lease \(id) with a time to live of \(lease.ttl) s",
        expected: "at least 1 s",
        severity: lease.ttl == 0 && used.contains(lease.id) ? .error : nil,
        consequence: "etcd raises the time to live to its minimum, and then deletes its keys"
      )
    }
  }
}

extension BackendFacts {
  /// Leases that keys refer to, but that are missing from the `lease` bucket.
  package var missingLeases: [LeaseReference] {
    let known = Set(pairs(.lease).compactMap { Lease(ifValid: $0.value)?.id })
    return leaseReferences.filter { !known.contains($0.lease) }
  }
}
