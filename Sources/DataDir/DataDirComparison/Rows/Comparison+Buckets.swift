internal import ByteCoding
internal import DataDirCheck
internal import Environment
internal import Findings
internal import Histories
internal import SchemaFormat

extension MemberComparer {
  /// Compares leases, users, roles, members, alarms and versions of the cluster's databases.
  func compareBuckets(_ state: inout Comparison) throws(FileError) {
    let positions = state.grouping.positions.filter { position in
      state.faults[position] == nil && state.members[position].hasSoundDatabase
        && state.members[position].appliedIndex > 0
    }
    guard positions.count > 1 else { return }
    for member in positions.map({ state.members[$0] }) where member.reader.isFar {
      guard member.database?.isComplete(EtcdBucket.authRoles.rawValue) == false else { continue }
      state.report.addUnproven("the roles of \(member.path): they name keys, so no digest has them")
    }
    var found: [Int: [(other: Int, difference: BucketComparison.Difference)]] = [:]
    for (count, one) in positions.enumerated() {
      for other in positions[..<count] {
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
    }
    state.reportBuckets(found)
  }
}

extension Comparison {
  /// Differences between two databases that no entry explains; nil if no log has every entry
  /// between their consistent indexes.
  fileprivate func bucketDifferences(_ one: Int, _ other: Int) -> [BucketComparison.Difference]? {
    guard let left = members[one].database, let right = members[other].database else { return [] }
    let start = min(members[one].appliedIndex, members[other].appliedIndex)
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
      return counts.0 == counts.1 ? left > right : counts.0 > counts.1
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
      }
    }
  }
}
