internal import ByteCoding
internal import SchemaFormat

/// The entries of a log that decide whether etcd has refused or dropped a write.
///
/// They are a field of the digest's report, which earlier releases of assay ignore.
///
/// > Source: digest.md, "The events".
extension HashedLog {
  private static let authBuckets: [EtcdBucket] = [.auth, .authUsers, .authRoles]

  /// The events as bytes, without the names of users and roles.
  var packedEvents: [UInt8] {
    var packer = Packer()
    packer.flags(hasV2Writes)
    // The format has two more numbers, which no reader needs.
    for number in [repairIndex, firstRefusalIndex, firstLoginIndex, 0, 0] {
      packer.number(number ?? 0)
    }
    packer.count(alarms.count)
    for alarm in alarms {
      for number in [alarm.index, alarm.term] { packer.number(number) }
      packer.flags(alarm.isRaised)
    }
    packer.count(authChanges.count)
    for change in authChanges {
      for number in [change.index, change.term] { packer.number(number) }
      packer.count(Self.authBuckets.firstIndex(of: change.bucket) ?? 0)
    }
    packer.count(droppedByForce.count)
    for end in droppedByForce.flatMap({ [$0.lowerBound, $0.upperBound] }) { packer.number(end) }
    packer.count(beforeDamage.count)
    for (indexes, term) in beforeDamage {
      for number in [indexes.lowerBound, indexes.upperBound, term] { packer.number(number) }
    }
    return packer.bytes
  }

  /// Reads them back; a later release may have appended more.
  mutating func readEvents(_ packed: [UInt8]) throws(PackedBytes.Fault) {
    var bytes = PackedBytes(packed)
    hasV2Writes = try bytes.flags()[0]
    let (repair, refusal, login) = (try bytes.number(), try bytes.number(), try bytes.number())
    _ = (try bytes.number(), try bytes.number())
    (repairIndex, firstRefusalIndex) = (repair == 0 ? nil : repair, refusal)
    firstLoginIndex = login == 0 ? nil : login
    for _ in 0..<(try bytes.itemCount(eachAtLeast: 3)) {
      let (index, term) = (try bytes.number(), try bytes.number())
      alarms.append((index, term, try bytes.flags()[0], nil))
    }
    // Earlier releases wrote them in the order of the records, which damage can change.
    alarms = alarms.ordered { $0.index < $1.index }
    for _ in 0..<(try bytes.itemCount(eachAtLeast: 3)) {
      let (index, term) = (try bytes.number(), try bytes.number())
      let bucket = Self.authBuckets[try bytes.count(atMost: Self.authBuckets.count - 1)]
      authChanges.append((index, term, bucket, nil))
    }
    for _ in 0..<(try bytes.itemCount(eachAtLeast: 2)) {
      let (first, last) = (try bytes.number(), try bytes.number())
      guard droppedByForce.last?.upperBound ?? 0 < first, first <= last, last < .max else {
        throw bytes.fault("a range of dropped entries is out of order")
      }
      droppedByForce.append(first...last)
    }
    // The events of earlier releases end here.
    for _ in 0..<(bytes.isAtEnd ? 0 : try bytes.itemCount(eachAtLeast: 3)) {
      let (first, end, term) = (try bytes.number(), try bytes.number(), try bytes.number())
      guard first <= end else { throw bytes.fault("a range of entries is out of order") }
      beforeDamage.append((first..<end, term))
    }
    // This sorts the ranges, and resolves overlaps.
    setBeforeDamage(beforeDamage)
  }
}
