internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import EtcdMessages
internal import Findings
internal import Histories
internal import ProofReading
internal import RepairProof
internal import SchemaFormat

/// Turns the objections of a proof, and the `Difference` to the sources, into losses for people.
///
/// It finds the keys of the hashes, and joins what is about one thing. It takes no objection away,
/// so a result is whole exactly if the list is empty.
struct LossList {
  private let proof: Proof
  private let claim: Claim
  private let pool: SourcePool
  private var related: RelatedSources { pool.related }

  /// Returns the losses, the worst first.
  ///
  /// - Throws: `FileError` if a source cannot be read.
  static func losses(
    by proof: Proof,
    of claim: Claim,
    guessedKeys: Set<UInt64>,
    in pool: SourcePool
  ) throws -> [DataLoss] {
    guard proof.grade != .whole else { return [] }
    let list = LossList(proof: proof, claim: claim, pool: pool)
    let difference = Difference(of: claim, by: proof, in: try pool.all(), guessedKeys: guessedKeys)
    let isReplaced = try list.rangeDeletions(over: difference.changes)
    let found = difference.losses(by: proof, isReplaced: isReplaced).map(list.worded)
    let losses = try list.named(try list.withRangeDeletions(Self.joined(found)), isReplaced)
    let all = try list.withAuthOff(losses) + list.keysWithoutLease(after: losses)
    return DataLoss.Kind.allCases.flatMap { kind in all.filter { $0.kind == kind } }
  }

  /// The marks of a source that may be of another history are told as one doubt.
  private func worded(_ objection: HashedLoss) -> HashedLoss {
    var worded = objection
    // Only the findings have the names of users and roles that do not decode.
    if case .bucket(let bucket) = objection.subject, bucket == .authUsers || bucket == .authRoles {
      let findings = related.own.report?.findings.filter { $0.place.bucket == bucket.rawValue }
      worded.names += (findings ?? []).compactMap(\.place.key?.bytes)
        .filter { claim.result.buckets[bucket]?[$0] == nil }
    }
    if case .rows(let path) = objection.subject, path == related.own.layout.database?.path {
      let isForeign = related.own.damage.hasOtherHistory || related.own.damage.skippedRestore != nil
      worded.subject = isForeign ? .otherHistory(path) : .rows(of: related.own.path)
    }
    let shown = [related.own] + related.relatives.filter(\.relation.sharesLog).map(\.source)
    guard let path = objection.markedPath, !shown.contains(where: { $0.path == path })
    else { return worded }
    let isSegment = related.own.layout.wal.map { path.hasPrefix($0.path + "/") } ?? false
    if isSegment, case .entries(let range) = objection.subject,
      range.upperBound < WALReport.indexBound
    {
      worded.subject = .cutEntries(range, path: path)
      return worded
    }

    (worded.kind, worded.subject) = (.mayBeLost, .unusedSource(path))
    return worded
  }

  private static func joined(_ objections: [HashedLoss]) -> [HashedLoss] {
    objections.reduce(into: []) { all, next in
      for position in all.indices where all[position].kind == next.kind {
        guard let subject = all[position].subject.joined(with: next.subject) else { continue }
        all[position].subject = subject
        all[position].keys.formUnion(next.keys)
        all[position].names += next.names
        all[position].changes += next.changes
        return
      }
      all.append(next)
    }
  }

  /// Adds the keys in the ranges that lost entries delete; the facts have only hashes of keys.
  private func withRangeDeletions(_ objections: [HashedLoss]) throws -> [HashedLoss] {
    try objections.map { objection in
      var indexes: ClosedRange<UInt64>
      switch (objection.subject, claim.result.state) {
      case (.entries(let range), _) where objection.kind == .lost: indexes = range
      case (.otherHistory, _) where claim.setsLogAside: indexes = 0 ... .max
      // Of a state that is put together from rows, nothing tells which entries come after it.
      case (.revisions, .earlier(_, let index))
      where index != nil || proof.outcome(of: .base) == .holds:
        indexes = (index ?? claim.start.index) + 1 ... .max
      case (_, _): return objection
      }
      let read = try related.logs.map { try $0.log() }
      let logs = (read + read.flatMap(\.untested).map(\.log)).filter { log in
        log.writes.contains { $0.kind == .range && indexes.contains($0.index) }
      }
      let deletions = logs.compactMap { WideDeletions(of: $0, at: indexes.contains) }
      guard !deletions.isEmpty else { return objection }
      var (found, served) = (objection, Set(proof.servedRows().map(\.content.key)))
      try SourceLookup(related).forEachKey { key in
        if let hash = served.remove(WrittenContent(key: key).key),
          deletions.contains(where: { $0.delete(key, lease: 0) })
        {
          found.keys.insert(hash)
        }
        return !served.isEmpty
      }
      return found
    }
  }

  private func names(of hashes: Set<UInt64>) throws -> [UInt64: [UInt8]] {
    var names = try SourceLookup(related).keys(hashes)
    let named = [related.own.path] + related.relatives.map(\.source.path)
    for source in try pool.all() where names.count < hashes.count && !named.contains(source.path) {
      try source.log?.reader?(0) { _, data in
        LoggedWrite.visit(data) { write in
          guard let range = write.key, case let key = data.array(range) else { return }
          if case let hash = WrittenContent(key: key.rawSpan).key, hashes.contains(hash) {
            names[hash] = key
          }
        }
      }
    }
    return names
  }

  /// Returns the test for changes that a range deletion has replaced; its entry has none of their keys.
  private func rangeDeletions(over changes: [Difference.Change]) throws -> (Difference.Change) ->
    Bool
  {
    let logs = try related.logs.map { try $0.log() }.filter {
      $0.writes.contains { $0.kind == .range }
    }
    guard !logs.isEmpty else { return { _ in false } }
    let names = try names(
      of: Set(changes.map(\.key)).subtracting(proof.servedRows().map(\.content.key))
    )
    let rivals = proof.objections(to: .dissent).filter { $0.kind == .lost }.compactMap(\.path)
    return { [last = proof.lastRevision] change in
      guard let key = names[change.key], !rivals.contains(change.path) else { return false }
      return switch change.place {
      case .row(let revision):
        revision <= last && logs.contains { $0.deletesRange(with: key, after: 0) }
      case .entry(let index): logs.contains { $0.deletesRange(with: key, after: index) }
      }
    }
  }

  private func named(_ objections: [HashedLoss], _ isReplaced: (Difference.Change) -> Bool) throws
    -> [DataLoss]
  {
    let names = try names(of: Set(objections.flatMap(\.allKeys)))
    return objections.map { loss in
      let keys = loss.keys.union(loss.changes.filter { !isReplaced($0) }.map(\.key))
      return DataLoss(loss.kind, loss.subject, keys: keys.compactMap { names[$0] } + loss.names)
    }
  }

  /// A result without auth is worse than a doubt if the WAL shows that auth was on.
  private func withAuthOff(_ losses: [DataLoss]) throws -> [DataLoss] {
    let setting = claim.result.buckets[.auth]?[Array(AuthKey.authEnabled.rawValue.utf8)]
    let doubt = DataLoss(.mayBeLost, .bucket(.auth))
    guard losses.contains(where: { $0 == doubt || $0.subject == .anything }), setting != [1],
      try related.own.report?.parts?.wal?.lastAuthSwitch
        ?? (related.own.log().firstLoginIndex != nil),
      try !related.own.pairs(of: .auth).isWhole
    else { return losses }
    return losses.filter { $0.subject != doubt.subject } + [DataLoss(.lost, .bucket(.auth))]
  }

  /// Returns the keys whose lease is missing in the result, or is a placeholder.
  private func keysWithoutLease(after losses: [DataLoss]) throws -> [DataLoss] {
    guard losses.contains(where: { $0.subject == .bucket(.lease) || $0.subject == .anything })
    else { return [] }
    let stored = (claim.result.buckets[.lease] ?? [:]).values.compactMap { Lease(ifValid: $0) }
    let granted = try related.logs.flatMap { try $0.log().grants }.filter {
      claim.result.state == .latest && $0.index > claim.result.consistentIndex
    }
    let ids = Set(
      stored.filter { $0.ttl != DataLoss.longLeaseSeconds }.map(\.id) + granted.map(\.lease) + [0]
    )
    let hashes = proof.servedRows().filter { !ids.contains($0.lease) }.map(\.content.key)
    let keys = try SourceLookup(related).keys(Set(hashes)).values
    let subject = DataLoss.Subject.leasesOfKeys(areShortened: claim.result.state != .latest)
    return keys.isEmpty ? [] : [DataLoss(.lost, subject, keys: keys)]
  }
}

extension DataLoss.Subject {
  /// Returns what two subjects are about together; nil if they are about different things.
  fileprivate func joined(with other: Self) -> Self? {
    switch (self, other) {
    case (.revisions(let own), .revisions(let more)): .revisions((own + more).merged())
    case (.unreadableRows(let own), .unreadableRows(let more)):
      .unreadableRows((own + more).merged())
    case (.entries(let own), .entries(let more)) where own.overlaps(more):
      .entries(min(own.lowerBound, more.lowerBound)...max(own.upperBound, more.upperBound))
    case (_, _): self == other ? self : nil
    }
  }
}

extension LoggedWrite {
  fileprivate var key: Range<Int>? {
    switch self {
    case .put(let key, _, _), .update(let key), .deletion(let key): key
    case .deletions: nil
    }
  }
}
