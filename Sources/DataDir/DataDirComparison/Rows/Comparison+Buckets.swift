internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import Environment
internal import Findings
internal import Histories
internal import SchemaFormat

extension MemberComparer {
  /// Compares leases, users, roles, members, alarms and versions of the cluster's databases.
  func compareBuckets(_ state: inout Comparison) throws {
    let positions = try (state.grouping.positions + state.backupsInsideLog()).filter { position in
      state.faults[position] == nil && state.members[position].hasSoundDatabase
        && state.members[position].appliedIndex > 0
    }
    guard positions.count > 1 else { return }
    for member in positions.map({ state.members[$0] }) where member.reader.isFar {
      guard member.database?.isComplete(EtcdBucket.authRoles.rawValue) == false else { continue }
      state.report.addUnproven("the roles of \(member.path): they name keys, so no digest has them")
    }
    var found: [Int: [(other: Int, difference: BucketComparison.Difference)]] = [:]
    let backups = positions.indices.filter { state.members[positions[$0]].reader.isSealed }
      .ordered {
        state.members[positions[$0]].appliedIndex < state.members[positions[$1]].appliedIndex
      }
    for (earlier, later) in ComparedPairs.among(positions.count, chain: backups) {
      let (one, other) = (positions[later], positions[earlier])
      guard let differences = state.bucketDifferences(one, other) else {
        state.report.addUnproven(
          "that leases, users and members of \(state.paths([other, one])) are the same:"
            + " no WAL has every entry between them"
        )
        continue
      }
      for difference in differences {
        found[one, default: []].append((other, difference))
        var reverse = difference
        reverse.values.reverse()
        found[other, default: []].append((one, reverse))
      }
    }
    state.reportBuckets(found)
  }
}

extension Comparison {
  /// Returns the backups that have a row of a member's WAL, and whose last entry that WAL has.
  fileprivate func backupsInsideLog() throws -> [Int] {
    try members.indices.filter { position in
      guard members[position].parts.layout.isSealable else { return false }
      return try grouping.positions.contains { member in
        let relation = try SourceRelation(members[member].reader, members[position].reader)
        return relation.sharesLog && relation.evidence == .loggedRows
          && evidence(between: member, position) != nil
      }
    }
  }

  /// Differences between two databases that no entry explains; nil if no log has every entry
  /// between their consistent indexes.
  fileprivate func bucketDifferences(_ one: Int, _ other: Int) -> [BucketComparison.Difference]? {
    guard let left = members[one].database, let right = members[other].database else { return [] }
    // A backup is made while its member goes on, and may lack the effect of its last entry.
    let start =
      [one, other].map { members[$0].appliedIndex - (members[$0].log == nil ? 1 : 0) }.min() ?? 0
    guard let evidence = evidence(between: one, other), let log = members[evidence].log,
      let entries = logs[evidence]
    else {
      return nil
    }
    return BucketComparison(after: start, log, entries).differences(left, right)
  }

  /// Reports each difference for the directory that differs from most others.
  fileprivate mutating func reportBuckets(
    _ found: [Int: [(other: Int, difference: BucketComparison.Difference)]]
  ) {
    var reported: Set<String> = []
    let odd = found.keys.ordered { left, right in
      let counts = (found[left]?.count ?? 0, found[right]?.count ?? 0)
      // A backup has a checksum.
      let isMember = (members[left].log == nil ? 0 : 1, members[right].log == nil ? 0 : 1)
      return (counts.0, isMember.0, left) > (counts.1, isMember.1, right)
    }
    for position in odd {
      for (other, difference) in found[position] ?? [] {
        guard reported.insert(difference.name).inserted else { continue }
        add(
          .bucketsDiffer,
          position,
          key: .words(difference.name),
          observed: difference.values[0] ?? "nothing",
          expected: "\(difference.values[1] ?? "nothing"), as in \(members[other].path)"
        )
        // After the same entry, a member and its backup differ in who may do what only by damage.
        guard members[position].log == nil || members[other].log == nil,
          members[position].appliedIndex == members[other].appliedIndex,
          [.auth, .authUsers, .authRoles].contains(difference.bucket)
        else { continue }
        report.findings[report.findings.count - 1].severity = .error
        faults[position] = "its \(difference.name) differs from that of \(members[other].path)"
      }
    }
  }
}
