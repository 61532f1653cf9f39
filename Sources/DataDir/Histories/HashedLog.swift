internal import ByteCoding
package import DataDirCheck
package import DataDirReading
package import Environment
internal import EtcdMessages
internal import ProtoWire
package import SchemaFormat
internal import WALFormat

/// The entries of a log whose checksum is right, also behind damage, without their bytes.
package struct HashedLog: Sendable {
  /// The entries in the order of their indexes.
  package internal(set) var entries: [HashedEntry] = []
  /// Their writes in the same order.
  package internal(set) var writes: [HashedWrite] = []
  /// The ranges that they delete, in the same order.
  var ranges: [(index: UInt64, term: UInt64, keys: KeyInterval)] = []
  /// The leases that they grant, in the same order.
  package internal(set) var grants: [(index: UInt64, term: UInt64, lease: Int64)] = []
  /// Indexes of the entries, in sequences without a gap.
  package internal(set) var runs: [ClosedRange<UInt64>] = []
  /// Indexes that are known to be committed; entries before a snapshot of the leader may not be.
  package internal(set) var committed: Range<UInt64> = 0..<0
  /// Uncommitted entries before damage, with their last term, if a later term follows the damage.
  ///
  /// The damage may hide the entries that have replaced them.
  var beforeDamage: [(indexes: Range<UInt64>, term: UInt64)] = []
  /// The highest term in any hard state record; 0 if this log was loaded from a digest.
  var lastTerm: UInt64 = 0
  /// The writes of the entries that etcd has skipped after a start on a truncated WAL.
  package internal(set) var skippedWrites: [HashedWrite] = []
  /// The damage at the end of the WAL; nil in a digest.
  var lastHoles: LastHoles?
  /// The entries after damage whose CRC could not be verified, each stored as a one-entry log.
  ///
  /// Another WAL may prove such an entry through one of its chains.
  package internal(set) var untested: [(log: HashedLog, chains: [UntestedEntry.Chain])] = []
  /// Whether an entry changes an alarm or switches auth, so that any write may have been refused.
  package internal(set) var mayRefuse = false
  /// Index of the first such entry; 0 if there is none.
  var firstRefusalIndex: UInt64 = 0
  /// Whether the first entry about alarms or auth deactivates an alarm.
  var beginsWithAlarm = false
  /// The entries that raise or clear an alarm, in order; the id is its member and type, nil in a digest.
  package internal(set) var alarms: [(index: UInt64, term: UInt64, isRaised: Bool, id: [UInt64]?)] =
    []
  /// The entries that change users, roles or auth, in order.
  ///
  /// The name is the changed key of the bucket; nil if it may be any, and in a digest.
  package internal(set) var authChanges:
    [(index: UInt64, term: UInt64, bucket: EtcdBucket, name: [UInt8]?)] = []
  /// Index of the first login, which a server logs only while auth is on.
  package internal(set) var firstLoginIndex: UInt64?
  /// The entries that `--force-new-cluster` has dropped; their writes count, with an unknown outcome.
  package internal(set) var droppedByForce: [ClosedRange<UInt64>] = []
  /// Whether the WAL has a client's write through the v2 API.
  var hasV2Writes = false
  /// Ids of member and cluster.
  var metadata: MemberMetadata?
  /// How the log began.
  var origin = LogOrigin()

  /// Index of the snapshot with which `assay repair` began the log; nil if it did not.
  ///
  /// A server saves a hard state before its first snapshot, and a restore writes entries first.
  package internal(set) var repairIndex: UInt64?
  /// The last entry that this repair has copied from the old log of a lone voter; otherwise nil.
  package internal(set) var lastCopiedIndex: UInt64?

  /// Index of the snapshot with which a restore began the log; nil if none did.
  package var restoreIndex: UInt64? { origin.restoreIndex }

  /// Whether it begins with the first write of its cluster.
  package var isFounding: Bool {
    runs.first?.lowerBound == 1 && origin.showsBootstrap(lastTerm: entries.last?.term ?? 0)
  }

  /// Whether the WAL starts at index 1 and has no client request, as after the old WAL is deleted.
  ///
  /// Its raft terms then come only from restarts, so they cannot be compared with a backup's term.
  package var isUnused: Bool {
    isFounding && writes.isEmpty && grants.isEmpty && authChanges.isEmpty && !hasV2Writes
  }

  /// Creates a log without entries.
  init() {}

  /// Reads a log, without the entries that the check of its WAL has found to be of no use.
  ///
  /// - Complexity: O(*n*) in its bytes; keeps 32 bytes for each entry, and 40 for each write
  package init(_ walk: WALWalk?, checked: WALReport? = nil, progress: any ProgressSink)
    throws(FileError)
  {
    var hasher = LogHasher(walk, checked: checked)
    _ = try walk?.forEach(progress: progress) { segment, step, window in
      hasher.take(step, window, in: segment)
      return true
    }
    self = hasher.finish()
  }

  /// Keeps the entries that count, of all that were read.
  mutating func keep(
    _ valid: ValidEntries,
    of all: [HashedEntry],
    _ allWrites: [HashedWrite],
    _ firstWrites: [Int]
  ) {
    runs = valid.runs.compactMap(\.indexes)
    let pieces = valid.runs.filter { $0.indexes != nil }.flatMap(\.pieces).map(\.ordinals)
    if pieces.joined().elementsEqual(all.indices) {
      // Without a replaced entry, no copy is needed.
      (entries, writes) = (all, allWrites)
    } else {
      for ordinals in pieces {
        entries += all[ordinals]
        writes += allWrites[firstWrites[ordinals.lowerBound]..<firstWrites[ordinals.upperBound]]
      }
    }
    takeDropped(valid.droppedByForce) {
      allWrites[firstWrites[$0.lowerBound]..<firstWrites[$0.upperBound]]
    }
    removeReplacedRequests()
    setBeforeDamage(beforeDamage.filter { [lastTerm] in $0.term < lastTerm })
  }

  /// Keeps an entry after damage apart from those that count.
  mutating func keep(_ record: WALWalk.UntestedRecord, _ holes: HoleTracker) {
    let bytes = record.bytes
    guard case .success(let entry) = Result(catching: { try EntryView(decoding: bytes.rawSpan) }),
      entry.type == .normal, entry.index < WALReport.indexBound
    else { return }
    let data = bytes.rawSpan.extracting(entry.data ?? 0..<0)
    var (single, writes) = (HashedLog(), [HashedWrite]())
    let found = single.take(entry, data, record.frameByteCount, into: &writes)
    (single.entries, single.writes) = ([found], writes)
    // Only a put, a deletion or a transaction can join a log later: it changes nothing but keys.
    let starts = [4, 5, 6].contains(LoggedWrite.requestField(of: data)) ? holes.chainStarts : []
    let chains = starts.map {
      UntestedEntry.Chain(from: $0.checksum, over: $0.byteCount, to: record.crc)
    }
    untested.append((single, chains))
  }

  mutating func skip(
    _ entry: EntryView,
    _ data: RawSpan,
    _ record: DecodedRecord,
    _ valid: inout ValidEntries
  ) {
    var writes: [HashedWrite] = []
    _ = take(entry, data, record.frameByteCount, into: &writes)
    skippedWrites += writes
    valid.takeDamage()
  }

  mutating func noteDamage(after last: HashedEntry, commit: UInt64) {
    guard last.index > commit, last.index < .max,
      beforeDamage.last?.indexes.upperBound != last.index + 1
    else { return }
    beforeDamage.append((commit + 1..<last.index + 1, last.term))
  }

  mutating func noteCommit(_ commit: UInt64, after base: UInt64) {
    let first = min(base, commit, .max - 1) + 1
    committed = first..<max(first, min(commit, .max - 1) + 1)
    // A leader never replaces its own entries, so a commit of its term commits those before a gap.
    for run in runs.reversed() where run.upperBound < committed.lowerBound {
      guard let later = committedTerm(at: committed.lowerBound), term(at: run.upperBound) == later
      else { break }
      committed = run.lowerBound..<committed.upperBound
    }
  }

  /// Adds the writes of dropped entries, up to the first index that has another write now.
  private mutating func takeDropped(
    _ pieces: [ValidEntries.Piece],
    writesAt: (Range<Int>) -> ArraySlice<HashedWrite>
  ) {
    var added: [HashedWrite] = []
    for piece in pieces {
      let first = piece.firstIndex
      let end = writes[writes.partitioningIndex { $0.index >= first }...].first?.index ?? .max
      guard end > first, term(at: first) != nil, added.last?.index ?? 0 < first else { continue }
      added += writesAt(piece.ordinals).filter { $0.index < end && term(at: $0.index) != nil }.map {
        HashedWrite(
          index: $0.index,
          content: $0.content,
          condition: $0.condition == .branching ? .branching : .unknown,
          kind: $0.kind,
          lease: $0.lease
        )
      }
      droppedByForce.append(first...min(piece.indexes.upperBound, end - 1))
    }
    droppedByForce = droppedByForce.merged()
    if !added.isEmpty { writes = (writes + added).ordered { $0.index < $1.index } }
  }

  private mutating func removeReplacedRequests() {
    let counts = { [self] (index: UInt64, own: UInt64) in
      term(at: index) == own || droppedByForce.holds(index)
    }
    // A misdirected write can repeat records at another place of the WAL.
    ranges = ranges.filter { counts($0.index, $0.term) }.ordered { $0.index < $1.index }
    grants = grants.filter { counts($0.index, $0.term) }.ordered { $0.index < $1.index }
    alarms = alarms.filter { counts($0.index, $0.term) }.ordered { $0.index < $1.index }
    authChanges = authChanges.filter { counts($0.index, $0.term) }.ordered { $0.index < $1.index }
  }

  mutating func take(
    _ entry: EntryView,
    _ data: RawSpan,
    _ frameByteCount: Int,
    into writes: inout [HashedWrite]
  )
    -> HashedEntry
  {
    var found = HashedEntry(entry, data)
    found.frameByteCount = UInt32(frameByteCount)
    guard found.isUnique, let field = LoggedWrite.requestField(of: data) else { return found }
    if field == 2, !hasV2Writes {
      hasV2Writes = EntryPayload(forV2Store: entry, data)?.isV2Write == true
    }
    if field == 10 || field >= 1000 { noteAlarmOrAuth(entry, data, field: Int(field)) }

    if field == 8, case .leaseGrant(let grant) = Self.request(in: data) {
      grants.append((entry.index, entry.term, grant.id))
    }
    var hasRange = false
    var condition = field == 6 ? WriteCondition(ofTransactionIn: data) : .always
    LoggedWrite.visit(data) { write in
      var (key, kind, content, lease) = (
        0..<0, HashedWrite.Kind.put, WrittenContent?.none, 0 as Int64
      )
      switch write {
      case .put(let name, let value, let id):
        content = WrittenContent(
          key: data.extracting(name),
          value: data.extracting(value),
          lease: id
        )
        lease = id
      case .update(let name): (key, kind) = (name, .update)
      case .deletion(let name): (key, kind) = (name, .deletion)
      case .deletions:
        kind = field == 9 ? .revocation : .range
        hasRange = field != 9
        if field == 9, case .leaseRevoke(let revoke) = Self.request(in: data) { lease = revoke.id }
      }
      writes.append(
        HashedWrite(
          index: entry.index,
          content: content ?? WrittenContent(key: data.extracting(key)),
          condition: condition,
          kind: kind,
          lease: lease
        )
      )
      // Only the first write has the key that is compared.
      if condition.modRevision != nil { condition = .unknown }
    }
    found.isCertainPut = field == 4 && UnconditionalPut(decoding: data) != nil
    guard hasRange else { return found }
    for delete in InternalRaftRequest(ifValid: data)?.deletes ?? [] where !delete.rangeEnd.isEmpty {
      ranges.append((entry.index, entry.term, delete.keys))
    }
    return found
  }

  private mutating func noteAlarmOrAuth(_ entry: EntryView, _ data: RawSpan, field: Int) {
    let request = Self.request(in: data)
    if case .alarm(let alarm) = request {
      guard alarm.isChange else { return }
      if !mayRefuse { beginsWithAlarm = alarm.action == .deactivate }
      let id = [alarm.memberID, UInt64(truncatingIfNeeded: alarm.alarm.rawValue)]
      alarms.append((entry.index, entry.term, alarm.action == .activate, id))
    }
    if [10, 1000, 1011].contains(field) {
      firstRefusalIndex = min(mayRefuse ? firstRefusalIndex : .max, entry.index)
      mayRefuse = true
    }
    if case .authenticate = request { firstLoginIndex = firstLoginIndex ?? entry.index }
    for (bucket, name) in request?.authKeys ?? [] {
      authChanges.append((entry.index, entry.term, bucket, name?.nameBytes))
    }
  }

  /// Index ranges in which all earlier alarms are disarmed, up to the first auth enable or disable.
  ///
  /// Valid only for a WAL that starts at the creation of the cluster.
  var disarmed: [Range<UInt64>] {
    guard droppedByForce.isEmpty else { return [] }
    var (found, raised) = ([Range<UInt64>](), Set<[UInt64]>())
    let end = authChanges.first { $0.bucket == .auth }?.index ?? .max
    for (position, alarm) in alarms.enumerated() {
      guard let id = alarm.id else { break }
      if alarm.isRaised { raised.insert(id) } else { raised.remove(id) }
      let next = min(position + 1 < alarms.count ? alarms[position + 1].index : .max, end)
      if raised.isEmpty, alarm.index < next { found.append(alarm.index..<next) }
    }
    return found
  }

  /// Whether the WAL shows that an alarm was active at an entry.
  package func hasAlarm(at index: UInt64) -> Bool {
    let next = alarms.partitioningIndex { $0.index > index }
    return next > 0 && alarms[next - 1].isRaised || next < alarms.count && !alarms[next].isRaised
  }

  /// Returns the lease, auth and alarm buckets that the selected entries change.
  package func buckets(changedBy isCounted: (_ index: UInt64) -> Bool) -> [EtcdBucket] {
    var found = Set(authChanges.filter { isCounted($0.index) }.map(\.bucket))
    let ofLeases = grants.map(\.index) + writes.filter { $0.kind == .revocation }.map(\.index)
    if ofLeases.contains(where: isCounted) { found.insert(.lease) }
    if alarms.contains(where: { isCounted($0.index) }) { found.insert(.alarm) }
    return EtcdBucket.allCases.filter(found.contains)
  }

  private static func request(in data: RawSpan) -> InternalRaftRequest.Request? {
    InternalRaftRequest(ifValid: data)?.request
  }

  /// The last entry that the repair which began it has taken from older files; 0 for none.
  package var repairedIndex: UInt64 { lastCopiedIndex ?? repairIndex ?? 0 }

  /// Returns the entry at an index; nil if the log lacks it.
  package func entry(at index: UInt64) -> HashedEntry? {
    let position = entries.partitioningIndex { $0.index >= index }
    return position < entries.count && entries[position].index == index ? entries[position] : nil
  }

  /// Returns the term of an entry; nil if the log lacks it.
  package func term(at index: UInt64) -> UInt64? { entry(at: index)?.term }
}
