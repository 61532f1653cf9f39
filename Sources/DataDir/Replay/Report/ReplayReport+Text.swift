internal import DataDirCheck
internal import DataDirReading
package import Findings
internal import SchemaFormat

extension ReplayReport {
  /// Returns the report as text: the entries, the resulting state, and the comparison of each
  /// bucket.
  ///
  /// - Parameter paint: Colors text by severity; nil stands for a clean result.
  /// - Returns: Lines without line ends.
  package func lines(paint: ReportForm.Paint) -> [String] {
    var lines = [Self.line("wal", logText), Self.line("state", stateText)]
    if let provenIndex {
      let place =
        endsBeforeDatabase ? "the last entry," : staleIndex == nil ? "consistent index" : "entry"
      let at = provenIndex == 0 ? "" : " at \(place) \(provenIndex)"
      lines.append(Self.line("key", Self.text(rows, paint) + at))
      for proof in buckets where !proof.isEmpty {
        lines.append(Self.line(proof.bucket.rawValue, Self.text(proof.counts, paint)))
      }
    }
    for difference in differences {
      lines.append("  \(paint("differs", .error)) \(difference.place)")
      lines.append("    in the database  \(difference.observed)")
      lines.append("    by the WAL       \(difference.expected)")
      guard let index = difference.index, let request = difference.request else { continue }
      lines.append("    from entry       \(index): \(request)")
    }
    let unlisted = rows.different - differences.count { $0.revision != nil }
    if unlisted > 0 {
      lines.append("  and \(countedGrouped(unlisted, "more row")) in bucket \"key\"")
    }
    lines += refusedWrites.map { index in
      "  \(paint("error", .error)) entry \(index) is refused for one of its ranges, but the database"
        + " has its writes: a known bug of etcd (etcd#18667)"
    }
    lines += lostWrites.prefix(RowProof.listedCountMax).map { lost in
      "  \(paint("error", .error)) entry \(lost.index) counts as applied, but \(lost.observed)"
    }
    lines += faults.map { "  " + paint("error", .error) + " " + $0 }
    lines += remarks.map { "  " + $0 }
    lines.append(verdict(paint))
    return lines
  }

  private var logText: String {
    guard lastIndex >= firstIndex else { return "no entry after \(lastIndex); \(base)" }
    var text = "entries \(firstIndex)…\(lastIndex), term \(term)"
    if commit < lastIndex { text += ", commit \(commit)" }
    return "\(text); \(base), by the rules of \(rules)"
  }

  private var stateText: String {
    var text = "revision \(revision)"
    text += compactRevision > 0 ? ", compacted at \(compactRevision)" : ", never compacted"
    return text + ", hash \(hashKV), \(countedGrouped(leaseCount, "lease")), "
      + countedGrouped(memberCount, "member")
  }

  private static func text(_ counts: RowCounts, _ paint: ReportForm.Paint) -> String {
    let total = counts.storedCount
    var parts: [String] = []
    if counts.proven == total, counts.different == 0 {
      parts.append(paint("\(countedGrouped(total, "row")) proven", nil))
    } else {
      parts.append("\(grouped(counts.proven)) of \(countedGrouped(total, "row")) proven")
    }
    if counts.unproven > 0 { parts.append("\(grouped(counts.unproven)) unproven") }
    if counts.different > 0 {
      let text = counts.different == 1 ? "1 differs" : "\(grouped(counts.different)) differ"
      parts.append(paint(text, .error))
    }
    return parts.joined(separator: ", ")
  }

  private func verdict(_ paint: ReportForm.Paint) -> String {
    if differentCount > 0 {
      return paint("The database does not match its WAL.", .error) + " Nothing was written."
    }
    if staleIndex != nil {
      return paint("The consistent index is lower than the rows require.", .error)
        + " Nothing was written."
    }
    if !faults.isEmpty || !refusedWrites.isEmpty {
      return paint("There are errors in the WAL or the database.", .error) + " Nothing was written."
    }
    if let untraced {
      return paint("The revisions could not be traced to the WAL:", .warning)
        + " \(untraced.text). Nothing was written."
    }
    guard provenIndex != nil else { return "There is no database to compare it with." }
    if rows.unproven > 0 {
      return "No row differs from the WAL, but not all rows could be proven. Nothing was written."
    }
    return paint("The database matches its WAL.", nil) + " Nothing was written."
  }

  private static func line(_ name: String, _ text: String) -> String {
    name + String(repeating: " ", count: max(1, 16 - name.count)) + text
  }
}
