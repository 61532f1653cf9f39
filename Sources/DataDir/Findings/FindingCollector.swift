/// Collects findings; keeps the first of each kind and counts the rest.
///
/// This keeps the report short, even if a database has a million damaged rows.
package struct FindingCollector: Sendable {
  /// Maximum number of findings of one kind that are listed one by one.
  package static let listedCountMax = 20

  private var listed: [Finding] = []
  private var counts: [Tally] = []

  /// Findings of one problem.
  private struct Tally: Sendable {
    var count: Int
    var last: Finding
    var worst: Severity
  }

  /// Creates an empty collector.
  package init() {}

  /// Whether nothing was found.
  package var isEmpty: Bool { listed.isEmpty }

  /// Adds a finding.
  ///
  /// - Complexity: O(number of different kinds)
  package mutating func add(_ finding: Finding) {
    guard let kind = counts.firstIndex(where: { $0.last.problem == finding.problem }) else {
      counts.append(Tally(count: 1, last: finding, worst: finding.severity))
      listed.append(finding)
      return
    }
    counts[kind].count += 1
    if counts[kind].count <= Self.listedCountMax {
      listed.append(finding)
    } else {
      counts[kind].last = finding
      counts[kind].worst = max(counts[kind].worst, finding.severity)
    }
  }

  /// Adds several findings.
  package mutating func add(contentsOf findings: [Finding]) {
    for finding in findings { add(finding) }
  }

  /// Adds the findings of another collector, also those that it has only counted.
  package mutating func add(contentsOf other: FindingCollector) {
    add(contentsOf: other.listed)
    for tally in other.counts where tally.count > Self.listedCountMax {
      guard let kind = counts.firstIndex(where: { $0.last.problem == tally.last.problem }) else {
        continue
      }
      counts[kind].count += tally.count - Self.listedCountMax
      (counts[kind].last, counts[kind].worst) = (tally.last, max(counts[kind].worst, tally.worst))
    }
  }

  /// The listed findings in the order they came, then one line for each kind that had more.
  package var findings: [Finding] {
    listed
      + counts.filter { $0.count > Self.listedCountMax }.map { tally in
        let more = tally.count - Self.listedCountMax
        var finding = tally.last
        finding.severity = tally.worst
        finding.count = more
        finding.observed = "\(more) more of \(finding.problem.id); the last: \(tally.last.observed)"
        return finding
      }
  }
}
