internal import ByteCoding
internal import DataDirCheck
internal import Environment
internal import Findings
internal import Histories
internal import SchemaFormat

extension MemberComparer {
  /// Compares leases, users, roles, members, alarms and versions of the cluster's databases.
  func compareBuckets(_ state: inout Comparison) throws(FileError) {
    let places = state.grouping.places.filter { place in
      state.faults[place] == nil && state.members[place].hasSoundDatabase
        && state.members[place].appliedIndex > 0
    }
    guard places.count > 1 else { return }
    for member in places.map({ state.members[$0] }) where member.witnesses.isFar {
      guard member.database?.isComplete(EtcdBucket.authRoles.rawValue) == false else { continue }
      state.report.addUnproven("the roles of \(member.path): they name keys, so no digest has them")
    }
    var found: [Int: [(other: Int, difference: BucketComparison.Difference)]] = [:]
    for (position, one) in places.enumerated() {
      for other in places[..<position] {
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
    guard let witness = witness(between: one, other), let log = members[witness].log,
      let entries = logs[witness]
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
    for place in odd {
      for (other, difference) in found[place] ?? [] {
        guard reported.insert(difference.name).inserted else { continue }
        add(
          .bucketsDiffer,
          place,
          key: .words(difference.name),
          observed: difference.values[0] ?? "nothing",
          expected: "\(difference.values[1] ?? "nothing"), as in \(members[other].path)"
        )
      }
    }
  }
}
