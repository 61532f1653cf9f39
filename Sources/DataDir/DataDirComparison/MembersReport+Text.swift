internal import ByteCoding
internal import DataDirReading
package import Findings
internal import SchemaFormat

/// The text form of a comparison, which follows the reports of the directories.
extension MembersReport {
  /// The lines of the report, which the plan or the verdict follows.
  ///
  /// - Returns: Lines without line ends.
  package func lines(_ form: ReportForm) -> [String] {
    var lines = form.wrap(clusterText, after: label("compared"))
    if let logMatching { lines += form.wrap(logMatching, after: label("logs")) }
    if let rowText { lines += form.wrap(rowText, after: label("rows")) }
    if !isUndecided { lines += sourceLines }
    for member in members where !isUndecided && !member.ownKeys.isEmpty {
      let keys = countedGrouped(member.ownKeys.count, "key")
      lines += form.wrap(
        "\(shown(member.path)) has \(keys) that the others lack, or have otherwise:",
        after: label("keys")
      )
      lines += History.lines(of: member.ownKeys).map { label("") + "  " + $0 }
    }
    for history in histories {
      lines += form.wrap(history.text, after: label(isOneHistory ? "copy" : "history"))
      lines += history.keyLines.map { label("") + "  " + $0 }
      // With two histories, these are the keys of the other one.
      guard histories.count > 2, let count = history.lackedKeyCount, count > 0 else { continue }
      lines += form.wrap(
        "it lacks \(countedGrouped(count, "key")) of the others, or has them otherwise",
        after: label("")
      )
    }
    if histories.count > 2 {
      lines += form.wrap(
        "keys that two histories share are not listed; `assay diff` compares any two",
        after: label("")
      )
    }
    if !findings.isEmpty { lines.append("") }
    for finding in findings { lines += finding.lines(form) }
    for text in unproven { lines += form.wrap(text, after: "unproven  ") }
    return lines
  }

  /// Returns the verdict, for a comparison that no plan follows.
  package func lastLine(_ form: ReportForm) -> String {
    let worst = findings.map(\.severity).max()
    let isLevel = Set(members.compactMap(\.revision)).count <= 1
    let agreement =
      isLevel
      ? "no difference"
      : "no conflict, but they end at different revisions; `assay diff` lists the changes"
    return form.paint(findings.isEmpty ? agreement : "they differ", worst)
  }

  private func label(_ text: String) -> String { ReportForm.padded(text, 9) }

  /// The directories and the cluster, such as `m1 (m1), m2 (m2, older copy); cluster 1f has 3
  /// voters`.
  private var clusterText: String {
    let names = members.map { member in
      let role = member.standing.text.map { ", \($0)" } ?? ""
      let name = member.name ?? member.memberID
      let content = member.revision == nil ? "no data" : "only a database"
      return "\(member.path) (\(name.map { $0 + role } ?? content))"
    }
    let voters = voterCount == 1 ? "1 voter" : "\(voterCount) voters"
    let cluster = clusterID.map { "; cluster \($0) has \(voters)" } ?? ""
    return names.joined(separator: ", ") + cluster
  }

  /// How far the rows agree; nil if they were not compared.
  package var rowText: String? {
    guard let commonRevision else { return nil }
    if let firstDivergence {
      return "they differ from revision \(firstDivergence.revision) on, key \(firstDivergence.key)"
    }
    if isCommonRevisionCompacted {
      return "no difference in what compactions have left up to revision \(commonRevision)"
    }
    return "the same up to revision \(commonRevision)" + (commonHash.map { ", hash \($0)" } ?? "")
      + (isUndecided ? ", within one of the histories" : "")
  }

  /// One line for each directory that a recovery could use, the best first.
  private var sourceLines: [String] {
    let width = sources.map { members[$0.position].path.count }.max() ?? 0
    return sources.enumerated().map { rank, source in
      let member = members[source.position]
      let head = label(rank == 0 ? "sources" : "") + ReportForm.padded(member.path, width + 1)
      guard case .unusable(let reason) = source.method else {
        let revision = member.revision.map { ", revision \($0)" } ?? ""
        guard source.hasIndexes else { return "\(head) \(source.lossClause)" }
        guard source.method == .repairedDirectory else {
          return "\(head) entry \(source.lastIndex)\(revision); \(source.lossClause)"
        }
        return "\(head) entry \(source.lastIndex), once it is repaired; \(source.lossClause)"
      }
      return "\(head) not usable as it is: \(reason)"
    }
  }
}

extension MembersReport.History {
  /// Greatest number of keys in the text form.
  private static let listedCountMax = 8

  /// The directories, how far they have come, and how many keys only they have.
  package var text: String {
    let keys = ownKeys.map { keys in
      keys.isEmpty
        ? "no key of its own"
        : "\(countedGrouped(keys.count, "key")) only here, or with another value here:"
    }
    let nouns: [EtcdBucket: String] = [
      .lease: "leases", .alarm: "alarms", .auth: "the auth setting", .authUsers: "users",
      .authRoles: "roles",
    ]
    let changed = ownBuckets.compactMap { nouns[$0] }
    return "\(listed(paths.map(shown))): up to entry \(lastIndex)"
      + (revision.map { ", revision \($0)" } ?? "")
      + (changed.isEmpty ? "" : "; only here: changes of \(listed(changed))")
      + "; \(keys ?? "its keys cannot be compared, because a database is missing or damaged")"
  }

  /// The first of these keys and the number of the others; then the same for its deleted keys.
  package var keyLines: [String] {
    let heading =
      "it has deleted \(countedGrouped(deletedKeys.count, "key")) that the others still have:"
    return Self.lines(of: ownKeys ?? [])
      + (deletedKeys.isEmpty ? [] : [heading] + Self.lines(of: deletedKeys))
  }

  fileprivate static func lines(of keys: [[UInt8]]) -> [String] {
    let names = keys.prefix(listedCountMax).map { printable($0, limit: 120) }
    let rest = keys.count - names.count
    return names + (rest > 0 ? ["and \(grouped(rest)) more, which -w json lists"] : [])
  }
}

extension MemberStanding {
  /// Role of the directory for people; nil for a voter or a single database.
  package var text: String? {
    switch self {
    case .voter, .database: nil
    case .learner: "learner"
    case .olderCopy: "older copy"
    case .sameCopy: "copy"
    case .secondHistory, .otherHistory: "another history"
    case .removed: "removed"
    case .unknown: "unknown"
    case .foreign: "other cluster"
    }
  }

  /// The standing in the JSON report.
  package var word: String {
    switch self {
    case .voter: "voter"
    case .learner: "learner"
    case .database: "database"
    case .olderCopy: "older-copy"
    case .sameCopy: "copy"
    case .secondHistory: "second-history"
    case .otherHistory: "other-history"
    case .removed: "removed"
    case .unknown: "unknown"
    case .foreign: "foreign"
    }
  }
}
