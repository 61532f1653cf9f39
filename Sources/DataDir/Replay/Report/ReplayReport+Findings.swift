internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
package import Findings
internal import SchemaFormat

/// What `verify` reports about a replay.
extension ReplayReport {
  /// Whether the replay suggests a divergence, which takes a second pass to check.
  var mayShowOtherHistory: Bool {
    rows.different - rows.missing > 1 || differences.contains { $0.kind == .extra || $0.isResized }
      || rows.different > 0 && (drift > 0 || endsBeforeDatabase)
      || rows.proven < 4 || hasUnmadeTail || hasUntracedEnd || lostWrites.count > 1
  }

  /// The summary of the rows that match the log.
  var provenText: String {
    let total = rows.storedCount
    guard rows.proven < total else {
      return total == 1
        ? "its row matches the WAL" : "all \(grouped(total)) rows match the WAL"
    }
    let isOne = rows.proven == 1
    return
      "\(grouped(rows.proven)) of \(grouped(total)) rows \(isOne ? "matches" : "match") the WAL"
  }

  /// The line about unproven rows; nil if all are proven.
  var unprovenText: String? {
    guard rows.unproven > 0 else { return nil }
    let what = rows.unproven == 1 ? "1 row matches" : "\(grouped(rows.unproven)) rows match"
    let text = "whether \(what) the entries of the WAL: "
    if let untraced { return text + untraced.text + " (C2)" }
    if endsBeforeDatabase {
      return text + "the WAL's valid entries end with \(lastIndex), at revision \(revision) (C2)"
    }
    let index = logFirstIndex ?? firstIndex
    let first =
      index == 1
      ? "the directory was restored, with a new WAL" : "the WAL begins with entry \(index)"
    guard let main = logFirstRevision else { return text + first + " (C2)" }
    return text + first + ", and has all entries from revision \(main) on (C2)"
  }

  /// Returns the findings about entries without a trace.
  private func findingsOfOrigins(in file: String?) -> [Finding] {
    var collector = FindingCollector()
    for lost in lostWrites {
      let place = Place(
        file: file,
        bucket: lost.bucket.rawValue,
        index: lost.index,
        revision: lost.revision.map(Place.Row.at),
        key: lost.placeKey
      )
      collector.add(
        Finding(
          .writeLost,
          at: place,
          observed: lost.observed,
          expected: "the effect of `\(lost.request)`",
          consequence: isRestoreUnused && lost.bucket == .key
            ? "a restore has made the WAL, and no row is from its entries, as in the backup "
              + "itself; etcd skips all entries up to the consistent index" : nil
        )
      )
    }
    if deniedKeyCount > 0 {
      collector.add(
        Finding(
          .outcomesUnknown,
          at: Place(file: file, bucket: EtcdBucket.key.rawValue, index: logFirstIndex),
          observed:
            "no row from any put, although the WAL puts \(countedGrouped(deniedKeyCount, "key"))",
          expected: "the rows of these puts",
          consequence: "either an alarm or auth has refused every write, or the database is that "
            + "of another cluster with the same ids; if it was copied here, give `assay repair` "
            + "the option --keep wal"
        )
      )
    }
    return collector.findings
  }

  /// Returns the differences as findings.
  ///
  /// If the database is at another revision than its log entries lead to, all later rows differ.
  /// Then only the first one is reported, with the cause.
  package func findings(in file: String?) -> [Finding] {
    let isShifted = drift != 0 && rows.different > 0
    var found = findingsOfOrigins(in: file)
    if let staleIndex, let provenIndex {
      found.append(
        Finding(
          .indexBehindRows,
          at: Place(file: file, bucket: EtcdBucket.meta.rawValue, index: staleIndex),
          observed: "consistent index \(staleIndex), and all rows up to entry \(provenIndex)",
          expected: "consistent index \(provenIndex)"
        )
      )
    }
    found += refusedWrites.map { index in
      Finding(
        .refusedWriteApplied,
        at: Place(file: file, bucket: EtcdBucket.key.rawValue, index: index),
        observed: "the writes of a transaction that is refused for one of its ranges",
        expected: "no row"
      )
    }
    if let untraced {
      found.append(
        Finding(
          .outcomesUnknown,
          at: Place(file: file, bucket: EtcdBucket.key.rawValue, index: untraced.firstIndex),
          observed: untraced.text,
          expected: "outcomes that lead to the revision of the database"
        )
      )
    }
    if isShifted, let first = differences.first {
      found.append(
        Finding(
          drift > 0 ? .surplusRevisions : .writesSkipped,
          at: first.place(in: file),
          observed: "revision \(provenRevision + drift) and \(grouped(rows.different)) rows that"
            + " differ, from here on",
          expected: "revision \(provenRevision)"
        )
      )
    }
    var collector = FindingCollector()
    for difference in differences where !isShifted || difference.revision == nil {
      collector.add(difference.finding(in: file))
    }
    for user in buckets.flatMap(\.emptyPasswordUsers) {
      collector.add(Self.finding(ofEmptyPassword: user, in: file))
    }
    found += collector.findings
    let unlisted = rows.different - differences.count { $0.revision != nil }
    if !isShifted, unlisted > 0,
      var last = collector.findings.last(where: { $0.place.revision != nil })
    {
      last.observed = "\(grouped(unlisted)) more rows that differ"
      last.expected = "none"
      found.append(last)
    }
    return found
  }

  private static func finding(ofEmptyPassword user: [UInt8], in file: String?) -> Finding {
    let bucket = EtcdBucket.authUsers
    return Finding(
      .passwordEmpty,
      at: Place(file: file, bucket: bucket.rawValue, key: .decoded(user, in: bucket)),
      observed: "the hash of an empty password",
      expected: "the hash in the WAL"
    )
  }
}

extension ReplayDifference {
  /// Returns the location for a finding: bucket, revision, key and raft index.
  fileprivate func place(in file: String?) -> Place {
    Place(file: file, bucket: bucket, index: index, revision: revision.map(Place.Row.at), key: key)
  }

  /// Returns the difference as a finding.
  func finding(in file: String?) -> Finding {
    let problem: Problem =
      if revision == nil { .stateChanged } else {
        switch kind {
        case .changed: .rowChanged
        case .missing: .rowLost
        case .extra: .rowUnmade
        }
      }
    let request = request.map { ", by `\($0)`" } ?? ""
    return Finding(
      problem,
      at: place(in: file),
      observed: observed,
      expected: expected + request
    )
  }
}
