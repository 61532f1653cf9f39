package import ByteCoding
internal import DataDirReading
internal import EtcdMessages
internal import ProtoWire
internal import WALFormat

/// The WAL fields in the JSON report of a digest.
///
/// > Source: digest.md, "The report".
extension WALReport: JSONRecord {
  package static var blank: Self { Self(directory: "") }

  package mutating func visit(_ fields: inout JSONFields) {
    fields("segments", &segments)
    fields("metadata", &metadata)
    fields("hardState", &hardState)
    fields("hasOverwrites", &hasOverwrites)
    fields("isWhole", &isWhole)
    fields("soundPart", &soundPart)
    if let found = fields.derived("snapshots", snapshots.map(\.snapshot)) {
      snapshots = found.map { LoggedSnapshot(snapshot: $0, file: "", offset: 0) }
      for snapshot in found { origin.take(snapshot) }
      if let hardState { origin.take(hardState) }
    }
    if let found = fields.derived("keptEntries", publicEntries) {
      keptEntries = found.compactMap(LoggedEntry.init)
      fields.require(keptEntries.count == found.count)
    }
    let isTorn = if case .torn = tail { true } else { false }
    if fields.derived("isTorn", isTorn) == true { tail = .torn(file: "", offset: 0) }
    if fields.derived("isCorrupt", tail.isCorrupt) == true { tail = .corrupt(file: "", offset: 0) }
    visitEnd(&fields)
    digestedCommitBeforeSnapshot = fields.derived("commitBeforeSnapshot", commitBeforeSnapshot)
    if let names = fields.derived("brokenFiles", strayNames) {
      // A path is built from each name.
      fields.require(!names.contains { $0.utf8.contains(UInt8(ascii: "/")) })
      strayNames = names
      foreignNames = names
    }
    visitEntries(&fields)
    if fields.derived("endsInHole", entries.endsInHole ? true : nil) == true {
      entries.takeDamage()
    }
  }

  /// The digest of a WAL with zeros after its last write has none of these fields.
  private mutating func visitEnd(_ fields: inout JSONFields) {
    let isFull = segments.last?.validByteCount ?? 0 >= SegmentEncoder.segmentByteCount
    if let name = fields.derived("rest", rest == .zeros && !isFull ? nil : rest.rawValue) {
      rest = WALEnd.Rest(rawValue: name) ?? .short
    } else if isFull {
      rest = .full
    }
    fields("resumedIndex", &resumedIndex)
  }

  private mutating func visitEntries(_ fields: inout JSONFields) {
    let terms = fields.derived("terms", termRuns.map(\.term)) ?? []
    let starts = fields.derived("termStarts", termRuns.map(\.firstIndex)) ?? []
    let last = fields.derived("lastIndex", lastIndex) ?? 0
    let snapshot = fields.derived("snapshotIndex", entries.snapshotIndex) ?? 0
    let later = fields.derived(
      "laterIndexes",
      entries.laterIndexes.map { [$0.lowerBound, $0.upperBound] }
    )
    guard fields.isReading else { return }
    func take(from first: UInt64, to last: UInt64, term: UInt64) {
      // No log has that many entries.
      guard first <= last, last - first < 1 << 40 else { return fields.require(false) }
      let ordinal = entries.pieces.last?.ordinals.upperBound ?? 0
      entries.take(first...last, term: term, ordinal: min(ordinal, 1 << 50))
    }
    for (place, (first, term)) in zip(starts, terms).enumerated() {
      take(from: first, to: place + 1 < starts.count ? starts[place + 1] &- 1 : last, term: term)
    }
    entries.take(commit: snapshot)
    entries.take(snapshot: snapshot)
    guard let first = later?.first, let end = later?.last else { return }
    entries.takeDamage()
    take(from: first, to: end, term: 0)
  }

  /// The entries about members, versions and alarms, and the last one about users or roles.
  ///
  /// That one is empty: it shows when they last changed, but no password and no key.
  private var publicEntries: [Entry] {
    var lastChange: LoggedEntry?
    var found = keptEntries.compactMap { kept -> LoggedEntry? in
      var entry = kept
      guard case .request(let logged) = kept.payload else { return kept }
      switch logged.request {
      case .v2, .alarm, .authEnable, .clusterVersionSet, .clusterMemberAttrSet, .downgradeInfoSet:
        entry.payload = logged.request.map { .request(InternalRaftRequest($0)) } ?? .empty
        return entry
      case .compaction, .authStatus, nil: return nil
      case _:
        entry.payload = .request(InternalRaftRequest(.authUserAdd(AuthUserAddRequest())))
        lastChange = entry
        return nil
      }
    }
    found += [lastChange].compactMap { $0 }
    return found.ordered { $0.index < $1.index }.map(\.entry)
  }
}

extension LoggedEntry {
  fileprivate init?(_ entry: Entry) {
    let data = entry.data ?? []
    do throws(ProtoError) {
      let payload = try EntryPayload(decoding: data.rawSpan, type: entry.type)
      self.init(index: entry.index, term: entry.term, payload: payload)
    } catch {
      return nil
    }
  }

  fileprivate var entry: Entry {
    var entry = Entry()
    (entry.index, entry.term) = (index, term)
    switch payload {
    case .empty: break
    case .request(let request): entry.data = request.encoded(as: .gogo)
    case .v2(let request): entry.data = InternalRaftRequest(.v2(request)).encoded(as: .gogo)
    case .confChange(let change):
      (entry.type, entry.data) = (.confChange, change.encoded(as: .gogo))
    case .confChangeV2(let change):
      (entry.type, entry.data) = (.confChangeV2, change.encoded(as: .gogo))
    }
    return entry
  }
}

extension SegmentSummary: JSONRecord {
  package static var blank: Self {
    Self(
      name: "",
      sequence: 0,
      firstIndexInName: 0,
      byteCount: 0,
      validByteCount: 0,
      recordCount: 0,
      entryIndexes: nil
    )
  }

  package mutating func visit(_ fields: inout JSONFields) {
    fields("name", &name)
    fields("bytes", &byteCount)
    fields("validBytes", &validByteCount)
    fields("records", &recordCount)
    fields("damages", &damageCount)
    // Only a valid segment name is accepted, because a repair builds a path from it.
    guard let parsed = SegmentName(name) else { return fields.require(false) }
    (sequence, firstIndexInName) = (parsed.sequence, parsed.firstIndex)
  }
}

extension SoundPart: JSONRecord {
  package static var blank: Self {
    Self(file: "", offset: 0, lastIndex: 0, commit: 0)
  }

  package mutating func visit(_ fields: inout JSONFields) {
    fields("lastIndex", &lastIndex)
    fields("commit", &commit)
  }
}
