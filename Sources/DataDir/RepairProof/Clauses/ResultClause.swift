internal import ByteCoding
internal import DataDirCheck
internal import Findings
internal import SchemaFormat

/// The files are what the run makes of the base, but for the voters, a bump, a compaction and the
/// alarms of an earlier state.
///
/// It keeps what it expects, so it checks first the plan and then the written files.
struct ResultClause: Sendable {
  private let rows: RowList
  /// The state that the database must have; nil if the run does not lead there.
  private let moment: History.Moment?
  private let revision: Int64
  /// Whether the keys are those of an older revision than the leases, users and roles.
  private let isOfTwoMoments: Bool
  /// The entries that etcd is still to apply, and their writes.
  private let entries: ArraySlice<HashedEntry>
  private let writes: ArraySlice<HashedWrite>
  /// The users who had no password in the first place.
  private let usersWithoutPassword: [[UInt8]]
  /// Whether no client has used the v2 API, or a snapshot and the run have all its requests.
  private let hasV2Store: Bool

  /// A row without a key or a value, which `--bump-revision` writes, has only its revision.
  private static let bumpByteCount = 17

  init(_ pool: Pool) {
    let (claim, result) = (pool.claim, pool.claim.result)
    let index = result.state == .latest ? result.consistentIndex : claim.lastIndex
    (rows, moment) = (pool.history.rows, pool.history.moments[index])
    if case .earlier(let last, _) = result.state {
      revision = (claim.start.compaction...pool.history.revision).contains(last) ? last : 0
    } else {
      revision = moment?.revision ?? 0
    }
    isOfTwoMoments = result.state != .latest && revision < pool.history.revision
    (entries, writes) = (pool.run.entries.after(index), pool.run.writes.after(index))
    usersWithoutPassword = Settings(pool.own.database?.buckets ?? [:]).usersWithoutPassword
    let snapshots =
      pool.sources.filter(pool.isOfHistory).flatMap(\.v2Snapshots) + pool.own.v2Snapshots
    let last = result.consistentIndex - (result.state == .latest ? 0 : 1)
    let runs = pool.sources.filter(pool.isOfHistory).flatMap { $0.log?.runs ?? [] }.merged()
    hasV2Store =
      !pool.sources.contains(where: \.usesV2)
      || (snapshots + [0]).contains { $0 == last || $0 < last && runs.covers($0 + 1...last) }
  }

  func objections(to result: RepairResult) -> [Objection] {
    guard let moment, revision > 0 else {
      return [.anything]
    }
    let unproven = isOfTwoMoments ? Settings.buckets : []
    return keys(of: result) + settings(of: result, moment.settings) + log(of: result)
      + unproven.map { Objection(.mayBeLost, .bucket($0)) }
      + (hasV2Store || result.newLog == nil ? [] : [Objection(.mayBeLost, .v2Keys)])
  }

  /// The result has only rows of the history, all after its compaction, and the same keys.
  private func keys(of result: RepairResult) -> [Objection] {
    var rest = result.rows.lazy.filter { $0.byteCount > Self.bumpByteCount }[...]
    let compaction = result.state == .latest ? result.compaction : .max
    var (isEqual, lacksRows) = (true, false)
    for row in rows.prefix(while: { $0.sum.main <= revision })
    where row.sum.byteCount > Self.bumpByteCount {
      if let sum = rest.first, sum.isOfRow(row.sum) {
        rest = rest.dropFirst()
        isEqual = isEqual && sum.isEqual(to: row.sum)
      } else {
        (isEqual, lacksRows) = (isEqual && row.sum.main <= compaction, true)
      }
    }
    guard !isEqual || !rest.isEmpty || lacksRows else { return [] }
    let written = LiveKeys(rows, at: revision) { Self.has(result.rows, $0.sum) }
    let keys = LiveKeys(rows, at: revision).differences(from: written)
    return isEqual && rest.isEmpty && keys.isEmpty
      ? [] : [Objection(.contradicted, about: keys)]
  }

  private static func has(_ sums: [RowSum], _ sum: RowSum) -> Bool {
    sums[sums.partitioningIndex { !$0.isBelow(sum) }...].first
      .map { $0.isOfRow(sum) && $0.isEqual(to: sum) } ?? false
  }

  private func settings(of result: RepairResult, _ expected: Settings) -> [Objection] {
    let written = Settings(result.buckets)
    // A key whose lease is missing gets a placeholder, or in an earlier state a short lease.
    let added = written.names(in: .lease).subtracting(expected.names(in: .lease))
      .filter { result.state != .latest || written.placeholders.contains($0) }
    var found = Settings.buckets.compactMap { bucket -> Objection? in
      let names = written.differences(from: expected, in: bucket)
        .filter { bucket != .lease || !added.contains($0) }
      guard !names.isEmpty, bucket != .alarm || result.state == .latest else { return nil }
      return bucket == .auth && !written.isAuthEnabled
        ? Objection(.lost, .bucket(.auth))
        : Objection(.changed, .bucket(bucket), names: bucket == .alarm ? [] : names)
    }
    let refused = writes.filter { added.contains($0.lease.bigEndianBytes) }
    if !refused.isEmpty {
      let revoked = Set(refused.filter(\.isWide).map(\.lease))
      let leased = LiveKeys(rows, at: revision).all.filter { revoked.contains($0.lease) }
      let keys = refused.filter { !$0.isWide }.map(\.content.key) + leased.map(\.content.key)
      found.append(Objection(.refused, about: Set(keys)))
    }
    let users = written.usersWithoutPassword.filter { !usersWithoutPassword.contains($0) }
    return found + (users.isEmpty ? [] : [Objection(.lost, .passwords, names: users)])
  }

  /// A member that goes on alone has empty entries in the place of changes of the members.
  private func log(of result: RepairResult) -> [Objection] {
    let wrong = zip(result.entries, entries).first { written, expected in
      !written.isSame(as: expected)
        && (expected.isUnique || written.hash != 0 || written.term != expected.term)
    }
    guard let index = wrong?.0.index else { return [] }
    return [Objection(.changed, .entries(index...max(index, result.lastIndex)))]
  }
}
