internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import EtcdMessages
internal import Findings
internal import ProtoWire
internal import SchemaFormat

/// Predicts whether the server answers requests after its start.
extension StartSequence {
  /// Applies the entries; since 3.6 v2 requests among them can make the server panic.
  ///
  /// > Source: upstream `server/etcdserver/apply_v2.go` in 3.6, `v2ToV3Request`; in 3.7
  /// > `server/etcdserver/apply/apply.go`.
  func applyEntries(_ log: LogAtStart) throws(StartEnd) {
    if release.line == .v3_6,
      parts.wal?.clientV2Requests.contains(where: { isApplied($0.index, log) }) == true
    {
      throw .panics("detected disallowed v2 WAL for stage --v2-deprecation=write-only")
    }
    if release.line >= .v3_7, hasV2Request(log) { throw .panics("unmarshal should never fail") }
    if release.line >= .v3_7,
      parts.wal?.keptEntries.contains(where: { $0.hasInvalidName && isApplied($0.index, log) })
        == true
    {
      throw .panics("unmarshal should never fail (string field contains invalid UTF-8)")
    }
    if release.line == .v3_4 {
      let applied = parts.backend?.consistentIndex ?? 0
      for entry in parts.wal?.keptEntries ?? [] where entry.index > applied {
        let isUnknown = entry.payload.kind.isUnknown(to3_4Patch: release.patches.lowerBound)
        if isUnknown, isApplied(entry.index, log) { throw .panics("not implemented") }
      }
    }
    if findings.contains(where: { $0.problem == .leaseMissing && $0.severity == .error }) {
      throw .panics("unexpected error from lease Attach")
    }
    for finding in findings where finding.has(.panicsWhenApplied) {
      guard let index = finding.place.index, isApplied(index, log) else { continue }
      if finding.problem == .stateAsEntry { throw .panics("either EntryNormal or EntryConfChange") }
      throw .panics(
        finding.isOne(of: [.payloadUndecodable]) ? "unmarshal should never fail" : "unmarshal"
      )
    }
  }

  /// Whether the log holds a v2 request that this start applies.
  ///
  /// 3.7 cannot decode v2 requests. Servers up to 3.5 write one at each start, to publish their name.
  private func hasV2Request(_ log: LogAtStart) -> Bool {
    guard let wal = parts.wal else { return false }
    return wal.clientV2Requests.contains { isApplied($0.index, log) }
      || wal.keptEntries.contains { entry in
        if case .v2 = entry.payload { isApplied(entry.index, log) } else { false }
      }
  }

  private func isApplied(_ index: UInt64, _ log: LogAtStart) -> Bool {
    index > log.start.index && index <= log.lastIndex
  }

  /// Returns the outcome after raft, members and rows have been recovered.
  mutating func serve(
    _ log: LogAtStart,
    _ members: StartMembers,
    owner: UInt64,
    consistentIndex: UInt64
  ) -> StartOutcome {
    if parts.isCopy {
      assumptions.append(.forcedNewCluster)
      if let loss = lostContent(log, consistentIndex: consistentIndex) { return .lacks(loss) }
      // The flag adds an entry for the owner, and one for the removal of each other member.
      let lastIndex = log.lastIndex + 1 + UInt64(members.voters.count)
      return numbering(from: lastIndex, upTo: consistentIndex)
    }
    if members.removed.contains(owner) { return .removed }
    guard !members.electors.isEmpty else { return .lacks(.voter) }
    assumePeers(members, owner)
    // A new member that is still catching up gets its row before it publishes its name.
    if usesMemberRows(at: consistentIndex), members.voters.contains(owner),
      !members.known.contains(owner)
    {
      return StartEnd.unknownMember.outcome
    }
    if let version = members.clusterVersion, version.major < 3, release.line >= .v3_5 {
      return .lacks(.apiV3(clusterVersion: version))
    }
    if let loss = lostContent(log, consistentIndex: consistentIndex) { return .lacks(loss) }
    let isAlone = members.voters == [owner]
    let outcome =
      isAlone
      ? numbering(from: log.lastIndex, upTo: consistentIndex)
      : sharedLog(log, consistentIndex: consistentIndex)
    guard outcome == .servesAll else { return outcome }
    if hasAlarm(.corrupt) { return .refusesWrites(.corrupt) }
    return hasAlarm(.noSpace) ? .refusesWrites(.noSpace) : outcome
  }

  /// Whether an alarm is on, for any member.
  private func hasAlarm(_ type: AlarmType) -> Bool {
    parts.backend?.alarms(after: parts.wal).contains { $0.alarm == type } ?? false
  }

  /// Adds the assumptions that enough other members run, before and after the pending changes.
  private mutating func assumePeers(_ members: StartMembers, _ owner: UInt64) {
    func peers(among voters: Set<UInt64>) -> (needed: Int, all: Int) {
      (voters.count / 2 + (voters.contains(owner) ? 0 : 1), voters.subtracting([owner]).count)
    }
    // Until a removal is committed, the removed member's vote still counts.
    let isRemoving = members.voters.isStrictSubset(of: members.electors)
    let first = peers(among: isRemoving ? members.electors : members.voters)
    guard first.all > 0 else { return }
    assumptions.append(.runningPeers(count: first.needed, of: first.all))
    // After it, the quorum must be found among the rest.
    let later = peers(among: members.voters)
    if later.all > 0, later.needed > max(first.needed - (first.all - later.all), 0) {
      assumptions.append(.remainingPeers(count: later.needed))
    }
  }

  /// Returns the outcome if there are other members, which send the entries that this one has lost.
  private func sharedLog(
    _ log: LogAtStart,
    consistentIndex: UInt64
  ) -> StartOutcome {
    guard consistentIndex > log.lastIndex else { return .servesAll }
    return .lacks(.entries(log.lastIndex + 1...consistentIndex))
  }

  /// Returns the outcome if the log of a single member ends before the consistent index.
  ///
  /// The database counts new entries as applied until their indexes are above the consistent index.
  /// Up to 3.5 the server publishes its name through the v2 store and serves at once, and drops the
  /// writes of clients until then. Since 3.6 it serves only after its name is applied; it tries
  /// that every seven seconds, with one entry each time.
  func numbering(from last: UInt64, upTo index: UInt64) -> StartOutcome {
    guard index > last else { return .servesAll }
    guard release.line >= .v3_6 else {
      // The election and the member's name take an index each.
      guard index - last > 2 else { return .servesAll }
      return .lacks(.dropsWrites(count: index - last - 2, appliedIndex: index, lastIndex: last))
    }
    let (seconds, isHuge) = (index - last - 1).multipliedReportingOverflow(by: 7)
    guard seconds > 0 else { return .servesAll }
    return .lacks(.stalls(seconds: isHuge ? nil : seconds, appliedIndex: index, lastIndex: last))
  }

  /// Returns the outcome without a log; the server creates one, as a new member does.
  mutating func startWithoutLog() throws(StartEnd) -> StartOutcome {
    assumptions.append(.newClusterState)
    let index = try storedInteger("consistent_index", in: "meta") ?? 0
    try validateSchema()
    try restoreContent(hasSnapshot: true)
    guard let backend = parts.backend, !backend.isUnused else { return .startsNewCluster }
    // The first two entries add the member and elect it; the next ones set its name and the
    // version.
    let outcome = numbering(from: 2, upTo: index)
    return outcome == .servesAll ? .lacks(.log) : outcome
  }
}

extension RequestKind {
  /// Whether a patch release of 3.4 panics when it applies the request, which came with 3.5.
  ///
  /// > Source: upstream `etcdserver/apply.go`, `Apply`, in release-3.4.
  func isUnknown(to3_4Patch patch: Int) -> Bool {
    [.clusterVersionSet, .clusterMemberAttrSet, .downgradeInfoSet].contains(self)
      || (self == .authStatus && patch < 31)
  }
}
