internal import ByteCoding
internal import DataDirReading
internal import EtcdMessages
internal import Findings
internal import ProtoWire
internal import WALFormat

/// Checks the first records of segments.
extension LogHistory {
  /// Compares a segment's first checksum with the last one of the previous segment; true if they
  /// differ.
  mutating func checkHead(_ scan: SegmentScan) -> Bool {
    guard let head = scan.headCRC else {
      let startsWithDamage =
        if case .damage(let place) = scan.events.first { place.first.offset == 0 } else { false }
      if scan.summary.recordCount > 0, !startsWithDamage {
        add(
          .noHeadCRC,
          at: 0,
          observed: "another record",
          expected: "a crc record",
          severity: report.segments.isEmpty ? .warning : .error,
          consequence: report.segments.isEmpty
            ? "every etcd writes one, so etcd did not write this segment" : nil
        )
      }
      return false
    }
    guard let previousCRC, previousCRC != 0, previousCRC != head else { return false }
    add(
      .chainBreak,
      at: 0,
      observed: "crc record \(hex(head))",
      expected: "\(hex(previousCRC)), the checksum at the end of the previous segment"
    )
    report.isWhole = false
    passDamage()
    return true
  }

  /// Compares the index in a segment's name with the entries before the segment.
  mutating func checkName(_ scan: SegmentScan) {
    guard let base = report.entries.writtenIndex, !isAfterDamage, !report.segments.isEmpty else {
      return
    }
    let index = scan.summary.firstIndexInName
    guard base == .max || index != base + 1 else { return }
    add(
      .nameIndex,
      at: 0,
      index: index,
      observed: "index \(index) in the name",
      expected: base == .max ? "none" : "\(base + 1), the index after the last entry before it"
    )
  }

  /// Reports missing metadata, of the whole log or of single segments.
  mutating func finishMetadata() {
    if firstMetadata == nil, !report.segments.isEmpty, report.isWhole, report.tail == .clean {
      add(.metadataMissing, at: 0, observed: "none in the WAL", expected: "one in every segment")
    }
    guard firstMetadata != nil else { return }
    for file in filesWithoutMetadata {
      collector.add(
        Finding(
          .metadataMissingInSegment,
          at: Place(file: file, offset: 0),
          observed: "none",
          expected: "one after the crc record"
        )
      )
    }
  }

  mutating func takeMetadata(_ bytes: [UInt8], at offset: Int) {
    segmentHasMetadata = true
    if let firstMetadata {
      guard firstMetadata != bytes else { return }
      add(
        .metadataConflict,
        at: offset,
        observed: describeMetadata(bytes),
        expected: describeMetadata(firstMetadata)
      )
      isAfterDamage = true
      return
    }
    firstMetadata = bytes
    do {
      report.metadata = try MemberMetadata(decoding: bytes.rawSpan)
    } catch {
      passDamage()
      add(
        .metadataUndecodable,
        at: offset,
        observed: error.description,
        expected: "etcdserverpb.Metadata"
      )
    }
  }

  private func describeMetadata(_ bytes: [UInt8]) -> String {
    do {
      let metadata = try MemberMetadata(decoding: bytes.rawSpan)
      let member = String(metadata.nodeID, radix: 16)
      return "member \(member), cluster \(String(metadata.clusterID, radix: 16))"
    } catch {
      return "\(bytes.count) bytes that do not decode"
    }
  }

  // MARK: The head of the last segment

  /// Reports that the head of the last segment is damaged or not complete.
  ///
  /// `damage` is nil if the segment ends, or is zero, where records of the head should follow.
  mutating func addHeadDamage(_ damage: Damage?, observed: String, at offset: Int) {
    report.isWhole = false
    report.tail = .corrupt(file: segmentName, offset: offset)
    add(
      .headDamaged,
      at: offset,
      observed: observed,
      expected: "a crc record and the metadata, synced before the segment got its name",
      consequence: consequence(ofHead: damage)
    )
  }

  /// Describes the incomplete head of a segment.
  func observedHead(_ segment: SegmentSummary) -> String {
    switch segment.recordCount {
    case 0 where segment.byteCount == 0: "an empty file"
    case 0: "\(segment.byteCount) bytes, all zero"
    case let count: "\(count) of the records at its head, then the end"
    }
  }

  /// What etcd does with the last segment if its head is damaged; nil if it refuses to start.
  private func consequence(ofHead damage: Damage?) -> String? {
    var start = "etcd panics: \"cannot use none as id\""
    if !report.segments.isEmpty {
      start = "etcd starts without what the segment held"
      if let missing = MissingEntries(report, consistentIndex: consistentIndex) {
        start += ", drops every write until its WAL has passed entry \(missing.consistentIndex)"
      }
      start += ", and refuses to start after its next snapshot: \"walpb: crc mismatch\""
    }
    guard let damage else { return start }
    switch damage.kind {
    case .beyondEnd(let byteCount, _) where byteCount >= 10 << 20:
      return "up to 3.5.6 etcd refuses to start: \"max entry size limit exceeded\"; later, \(start)"
    case .partialHeader, .beyondEnd, .bytesAfterEnd: return start
    case .undecodable, .crcMismatch: return damage.isUnexpectedEnd ? start : nil
    case .tooLong, .wrongPadding, .chainBreak, .unknownType: return nil
    }
  }
}
