internal import DataDirCheck
internal import DataDirReading
internal import Findings
internal import SchemaFormat

/// What `verify` has found wrong with a database.
struct KnownDamage {
  /// Whether it has an error in pages or rows.
  var isDamaged = false
  /// Whether the tree may be an old one, so that it does not show where the rows begin and end.
  var hidesEnds = false
  /// Whether it has pages of other commits, so that a leaf without an error may be an old one.
  var isMixed = false
  /// Whether its rows as a whole are not what the log beside it makes.
  var contradictsLog = false
  /// Whether a tool has put pairs among the rows, which hide none of them.
  var hasStrays = false
  /// Pages with an error, which may stand in the place of others.
  var pages: Set<UInt64> = []
  /// Rows that are wrong in themselves.
  var revisions: Set<Revision> = []

  init() {}

  init(_ report: TargetReport) {
    let errors = report.findings.filter { $0.severity == .error && !$0.has(.deletable) }
    let ofRows = errors.filter { finding in
      [.bolt, .mvcc].contains(finding.problem.layer) && !finding.has(.rowsBeyondLog)
        || finding.isOne(of: [.unreadableSectors, .tornCopy, .indexMissing, .rowLost])
    }
    // An old root page in the place of another looks like stray buckets.
    let hasStrayRoot =
      report.parts?.backend?.nestedBuckets.contains {
        $0.name == Array(EtcdBucket.meta.rawValue.utf8)
      } == true
    isDamaged = !ofRows.isEmpty || hasStrayRoot
    hasStrays = !isDamaged && report.findings.contains { $0.has(.deletable) }
    hidesEnds =
      hasStrayRoot
      || ofRows.contains {
        $0.isOne(of: [.orphanRows, .revisionBelowLog, .lastWritesMissing, .tornCopy])
      }
    contradictsLog = errors.contains {
      $0.has(.rowsBeyondLog) || $0.isOne(of: [.writesSkipped, .databaseForeign])
    }
    let misplaced: [Problem] = [.keyOrder, .keyBounds, .freeAndReachable, .doubleReference]
    pages = Set(errors.filter { $0.isOne(of: misplaced) }.compactMap(\.place.page))
    isMixed =
      hidesEnds || errors.contains { $0.isOne(of: misplaced + [.cycle, .pageNumber, .writeLost]) }
    let wrong: [Problem] = [.rowChain, .rowChanged, .rowUnmade, .indexRebuild]
    let causes = report.groups.flatMap(\.causes).filter { $0.severity == .error }
    revisions = Set(
      causes.filter { $0.isOne(of: wrong) }.compactMap(\.place.revision?.key?.revision)
    )
  }
}
