internal import ByteCoding
internal import DataDirReading
internal import EtcdMessages
internal import Findings
internal import ProtoWire
package import WALFormat

extension SegmentScanner {
  /// Adds an entry to a run, validates its payload, and keeps it if a later check needs it.
  mutating func takeEntry(_ data: RawSpan, _ record: DecodedRecord) {
    let entry: EntryView
    defer { scan.entryCount += 1 }
    do throws(ProtoError) {
      entry = try EntryView(decoding: data)
    } catch {
      flush()
      add(.entryUndecodable, record, observed: error.description, expected: "raftpb.Entry")
      return
    }
    append(entry, record)
    write?.takeEntry(index: entry.index, at: record.offset)
    guard !entry.isHardState(in: record) else {
      let observed = "an entry of type \(entry.type.rawValue) without data"
      return add(
        .stateAsEntry,
        record,
        index: entry.index,
        observed: observed,
        expected: "a hard state"
      )
    }
    let payload = data.extracting(entry.data ?? 0..<0)
    do throws(ProtoError) {
      let kind = try EntryPayload.validate(payload, type: entry.type)
      if kind.mayRaiseRevision, let consistentIndex, entry.index <= consistentIndex {
        scan.mutationCount += 1
        if kind == .put { takePut(payload, index: entry.index) }
      }
      // An entry with index 0 belongs to no run.
      if kind.isKept, entry.index > 0 { try keep(payload, entry, kind, record) }
    } catch  where error.isTooDeep {
      if entry.index <= consistentIndex ?? 0 { scan.mutationCount += 1 }
      add(
        .entryUnread,
        record,
        index: entry.index,
        observed: error.description,
        expected: "a request"
      )
    } catch {
      add(
        .payloadUndecodable,
        record,
        index: entry.index,
        observed: error.description,
        expected: entry.type == .normal ? "InternalRaftRequest or v2 Request" : "raftpb.ConfChange"
      )
    }
  }

  /// Counts a put that must raise the revision unless an alarm or auth refuses it; keeps the last
  /// few.
  private mutating func takePut(_ payload: RawSpan, index: UInt64) {
    guard let put = UnconditionalPut(decoding: payload) else { return }
    scan.certainPutCount += 1
    guard let consistentIndex, consistentIndex - index < RecentPut.windowEntryCount else { return }
    scan.recentPuts.append(
      RecentPut(
        index: index,
        key: payload.array(put.key),
        valueByteCount: put.valueByteCount,
        user: payload.array(put.user),
        mutationCount: scan.mutationCount
      )
    )
    if scan.recentPuts.count >= 2 * RecentPut.keptCountMax {
      scan.recentPuts.removeFirst(RecentPut.keptCountMax)
    }
  }

  /// Adds an entry to the current run, or begins a new run.
  private mutating func append(_ entry: EntryView, _ record: DecodedRecord) {
    if entry.index == 0 {
      flush()
      add(.entryIndexZero, record, observed: "index 0, term \(entry.term)", expected: "1 or more")
      return
    }
    if let range = scan.summary.entryIndexes {
      scan.summary.entryIndexes =
        min(range.lowerBound, entry.index)...max(range.upperBound, entry.index)
    } else {
      scan.summary.entryIndexes = entry.index...entry.index
    }
    let isProven = entry.isProven(by: record)
    if let last = run?.lastIndex, run?.term == entry.term, last < .max, entry.index == last + 1,
      run?.isProven == isProven
    {
      run?.lastIndex = entry.index
      return
    }
    flush()
    run = EntryRun(
      firstIndex: entry.index,
      lastIndex: entry.index,
      term: entry.term,
      ordinal: scan.entryCount,
      isProven: isProven,
      offset: record.offset,
      beginsWithConfChange: entry.type != .normal
    )
  }

  /// Keeps a request that the cross checks need.
  private mutating func keep(
    _ payload: RawSpan,
    _ entry: EntryView,
    _ kind: RequestKind,
    _ record: DecodedRecord
  ) throws(ProtoError) {
    let decoded = try EntryPayload(decoding: payload, type: entry.type)
    if decoded.isClientV2 {
      run?.clientV2Count += 1
      scan.clientV2.append((entry.index, record.offset))
      return
    }
    if case .confChange(let change) = decoded, let context = change.context, !context.isEmpty {
      checkContext(context, entry, record)
    }
    run?.keptCount += 1
    scan.kept.append(LoggedEntry(index: entry.index, term: entry.term, payload: decoded))
  }

  /// Reports a member in a configuration change that is not valid JSON.
  private mutating func checkContext(
    _ context: [UInt8],
    _ entry: EntryView,
    _ record: DecodedRecord
  ) {
    do throws(JSONError) {
      _ = try JSONValue(parsing: context.rawSpan)
    } catch {
      add(
        .contextUndecodable,
        record,
        index: entry.index,
        observed: "\(error)",
        expected: "a member as JSON"
      )
    }
  }

  /// Takes a hard state.
  ///
  /// Of consecutive states that only raise the commit index, the last one is kept.
  mutating func takeState(_ data: RawSpan, _ record: DecodedRecord) {
    if record.isInPlaceOfMetadata { return }
    let value: HardState
    do throws(ProtoError) {
      value = try HardState(decoding: data)
    } catch {
      add(.recordUndecodable, record, observed: error.description, expected: "raftpb.HardState")
      return
    }
    write?.takeState(value, at: record.offset)
    if let state, isStatePending, state.value.term == value.term, state.value.vote == value.vote,
      state.value.commit <= value.commit
    {
      self.state = (value, record.offset)
      return
    }
    flush()
    state = (value, record.offset)
    isStatePending = true
  }

  /// Takes a snapshot record.
  mutating func takeSnapshot(_ data: RawSpan, _ record: DecodedRecord) {
    flush()
    write?.takeOther(.snapshot, at: record.offset)
    if record.isInPlaceOfMetadata { return }
    do throws(ProtoError) {
      scan.events.append(.snapshot(try WALSnapshot(decoding: data), offset: record.offset))
    } catch {
      add(.recordUndecodable, record, observed: error.description, expected: "walpb.Snapshot")
    }
  }
}

extension DecodedRecord {
  /// Whether it is the second record of its segment.
  ///
  /// The record type has no checksum. If it is damaged, the member id in the metadata would decode
  /// as a snapshot index or a term.
  package var isInPlaceOfMetadata: Bool { offset == 16 }
}
