internal import DataDirReading
internal import EtcdMessages
internal import Findings
internal import ProtoWire
internal import WALFormat

/// Classifies damage as a torn write or as corruption.
///
/// ``UnfinishedWrite`` decides which of the two it is. Before a torn write, the log must still
/// reach the commit index and the consistent index. If it does not, more than that write is lost,
/// or the server had applied entries that it had not synced.
extension LogHistory {
  /// Reports a damaged place.
  ///
  /// The records before it have been joined already.
  mutating func take(_ place: DamagedPlace, isLast: Bool) {
    isAfterDamage = true
    if place.mayHideEntry { report.entries.takeDamage() }
    if report.soundPart == nil {
      report.soundPart = SoundPart(
        file: segmentName,
        offset: place.first.offset,
        lastIndex: report.lastValidIndex,
        commit: report.hardState?.commit ?? 0
      )
    }
    if place.isTorn {
      takeTorn(place)
      return
    }
    let isStray = place.isStray
    if !isStray || place.recordsFollow { report.isWhole = false }
    guard isLast, !place.recordsFollow else {
      addCorruption(place, isLast: isLast)
      return
    }
    guard !isStray else {
      add(place, .bytesAfterEnd, expected: "zeros up to the end of the file")
      return
    }
    report.tail = .corrupt(file: segmentName, offset: place.first.offset)
    if corruptionEvidence == .head {
      addHeadDamage(place.first, observed: observed(place), at: place.first.offset)
    } else if case .crcMismatch = place.first.kind {
      add(place, .crcMismatchAtEnd, expected: "the checksum of the chain")
    } else {
      add(
        place,
        .unrepairableTail,
        expected: "a record, or the zero sectors of a torn write",
        consequence: consequenceOfTail
      )
    }
  }

  /// Name of the segment being joined, without its directory.
  var segmentName: String { String(file.dropFirst(displayPrefix.count)) }

  /// Reports a torn write, by what the log lacks without it.
  private mutating func takeTorn(_ place: DamagedPlace) {
    let offset = place.first.offset
    let commit = report.hardState?.commit ?? 0
    let lastIndex = report.lastValidIndex

    let isWiped = if case .bytesAfterEnd = place.first.kind { true } else { false }
    if commit > lastIndex {
      report.isWhole = false
      report.tail = .corrupt(file: segmentName, offset: offset)
      add(
        place,
        .committedTail,
        index: commit,
        expected: "entries up to \(commit), committed according to a hard state before the damage"
      )
      return
    }
    if !isWiped || place.recordsFollow {
      report.tail = .torn(file: segmentName, offset: offset)
    }
    if let missing = MissingEntries(report, consistentIndex: consistentIndex) {
      report.isWhole = false
      add(
        place,
        .tailBehindDatabase,
        index: missing.consistentIndex,
        expected: missing.expected,
        consequence: missing.consequence
      )
    } else if case .clean = report.tail {
      add(place, .bytesAfterEnd, expected: "zeros up to the end of the file")
    } else {
      add(
        place,
        .tornTail,
        expected: "a record, or zeros up to the end of the file",
        consequence: consequence(ofTorn: place.first)
      )
    }
  }

  private mutating func addCorruption(_ place: DamagedPlace, isLast: Bool) {
    switch place.first.kind {
    case .crcMismatch(_, _, let computed):
      add(place, .crcMismatch, expected: hex(computed), consequence: cutOff(isLast))
    case .chainBreak(_, let computed):
      add(place, .chainBreak, expected: hex(computed))
    case .bytesAfterEnd where place.recordsFollow:
      add(place, .recordsAfterEnd, expected: "zeros up to the end of the file")
    case .bytesAfterEnd:
      add(place, .bytesAfterEnd, expected: "zeros up to the end of the file")
    case .partialHeader, .beyondEnd, .tooLong, .wrongPadding, .undecodable, .unknownType:
      add(
        place,
        .corruption,
        expected: "a valid record, because valid records follow",
        consequence: cutOff(isLast)
      )
    }
  }

  /// The consequence of corruption in the last segment; nil in any other, where etcd refuses to
  /// start.
  private func cutOff(_ isLast: Bool) -> String? {
    guard isLast else { return nil }
    return reaction(
      after: "cuts off everything after it at its next start, although that had been synced: "
        + "acknowledged entries are lost"
    )
  }

  /// The consequence of a damaged tail that is not a torn write.
  private var consequenceOfTail: String? { reaction(after: "runs without the damaged part") }

  /// What etcd does where it stops reading the last segment.
  ///
  /// Servers trust frame headers that ``RecordDecoder`` rejects, so they can stop at a later record.
  ///
  /// - Parameter loss: What etcd does if it starts, as a verb and what follows it.
  /// - Returns: The reaction of 3.5, and of older releases where these differ.
  private func reaction(after loss: String) -> String? {
    guard let newest = StartRelease.all.last(where: { $0.line == .v3_5 }) else { return nil }
    guard let fault = report.traces.last?.fault else {
      return "etcd takes it for the end of the WAL and \(loss)"
    }
    switch fault.reading(newest, isLast: true) {
    case .unexpectedEnd:
      guard case .beyondEnd = fault else { return "etcd treats it as a torn write and \(loss)" }
      return
        "etcd since 3.5.7 treats it as a torn write and \(loss); older releases refuse to start"
    case .error(let message): return "etcd refuses to start: \"\(message)\""
    case .panic(let message): return "etcd panics at start: \"\(message)\""
    }
  }

  private mutating func add(
    _ place: DamagedPlace,
    _ problem: Problem,
    index: UInt64? = nil,
    expected: String,
    consequence: String? = nil
  ) {
    add(
      problem,
      at: place.first.offset,
      index: index,
      observed: observed(place),
      expected: expected,
      consequence: consequence
    )
  }

  /// Describes the damage, and names the record that proves that it is not a torn write.
  func observed(_ place: DamagedPlace) -> String {
    var text = place.first.kind.observed
    text += "; \(place.end - place.first.offset) bytes skipped"
    if place.damageCount > 1 { text += ", \(place.damageCount) damaged records" }
    if case .syncedRecord(let kind, let offset) = corruptionEvidence, place.recordsFollow {
      text += "; the \(kind.name) record at offset \(offset) was written after a sync"
    }
    return text
  }

  /// The consequence of a torn tail, with the releases that do not cut it off themselves.
  private func consequence(ofTorn damage: Damage) -> String {
    let text = Problem.tornTail.consequence
    guard case .beyondEnd(let byteCount, _) = damage.kind else { return text }
    return text + "; "
      + (byteCount < 10 << 20 ? "3.5.5 and 3.5.6" : "3.4.10 to 3.4.45 and 3.5.0 to 3.5.6")
      + " refuse to start: \"max entry size limit exceeded\""
  }

  /// Reports v2 requests that make 3.6 panic when it replays them.
  ///
  /// > Source: problems.md W11; `v2ToClusterVersionSet` and its callers in etcd release-3.6.
  mutating func checkV2Requests() {
    let newest = report.snapshots.map(\.snapshot.index).max() ?? 0
    let requests = report.clientV2Requests.filter { $0.index > newest }
    guard let first = requests.first else { return }
    let file = report.segments[first.segment].name
    collector.add(
      Finding(
        .v2Requests,
        at: Place(file: displayPrefix + file, offset: first.offset, index: first.index),
        observed: "\(requests.count) v2 requests to keys, after the snapshot at \(newest)",
        expected: "only those under /0/members and /0/version"
      )
    )
  }
}

extension RecordDamage {
  /// The damage in a few words, for `observed` of a finding.
  package var observed: String {
    switch self {
    case .partialHeader(let found): "\(found) bytes of a frame header, then the end of the file"
    case .beyondEnd(let byteCount, let remaining):
      "a record of \(byteCount) bytes where \(remaining) are left"
    case .tooLong(let byteCount): "a record of \(byteCount) bytes"
    case .wrongPadding(let found, let expected):
      "frame flags 0x\(String(found, radix: 16)), the size needs 0x\(String(expected, radix: 16))"
    case .undecodable(let error): "a record that does not decode: \(error.description)"
    case .crcMismatch(let kind, let stored, let computed):
      "\(kind?.name ?? "unknown") record with checksum 0x\(String(stored, radix: 16)), "
        + "computed 0x\(String(computed, radix: 16))"
    case .chainBreak(let stored, let computed):
      "crc record 0x\(String(stored, radix: 16)) after 0x\(String(computed, radix: 16))"
    case .unknownType(let type): "a record of type \(type)"
    case .bytesAfterEnd(let offset): "a byte other than 0 at offset \(offset), after a zero header"
    }
  }
}

extension EntryPayload {
  /// Whether this is a v2 request for a client's key, not for members or the cluster version.
  var isClientV2: Bool {
    switch self {
    case .v2(let request): return !request.isMembership
    case .request(let request):
      if case .v2(let inner) = request.request { return !inner.isMembership }
      return false
    case .empty, .confChange, .confChangeV2: return false
    }
  }
}

extension V2Request {
  /// Whether 3.6 still applies the request: a member's attributes or the cluster's version.
  var isMembership: Bool {
    guard method == "PUT" else { return false }
    if path == "/0/version" { return true }
    return path.hasPrefix("/0/members/") && path.hasSuffix("/attributes")
  }
}
