internal import ByteCoding
package import DataDirCheck
internal import DataDirReading
package import Environment
internal import EtcdMessages
internal import Findings
internal import SchemaFormat

/// Compares the rows of a database with a digest.
///
/// Damage hits few rows and keeps their size, and the rows after them agree again. After a fork,
/// such as a restore of an older backup, the later rows differ instead. That is no damage.
private struct DigestProof {
  /// A row that the digest has with other bytes.
  private struct Difference {
    let row: WitnessRow
    let key: Place.Key
    let earlier: RowSum
    /// Number of rows before it that agree.
    let sameCount: Int
  }

  private let digest: Digest
  private let report: TargetReport
  private var sameCount = 0
  private var differences: [Difference] = []

  /// More rows that differ are taken for another history.
  private static let differenceCountMax = 200

  /// Reads the database again.
  init(_ digest: Digest, _ source: Witnesses, _ report: TargetReport) throws {
    (self.digest, self.report) = (digest, report)
    var found: [(row: WitnessRow, earlier: RowSum, sameCount: Int)] = []
    try source.forEachWitness { row in
      let place = digest.rows.partitioningIndex { $0.at.revision >= row.revision }
      guard row.isReached, row.isIntact, place < digest.rows.count,
        case let earlier = digest.rows[place], earlier.at.revision == row.revision
      else { return }
      if earlier.isEqual(to: row.sum) {
        sameCount += 1
      } else if found.count <= Self.differenceCountMax {
        found.append((row, earlier, sameCount))
      }
    }
    differences = try found.map { row, earlier, sameCount in
      let key = Place.Key.text(try source.name(of: row))
      return Difference(row: row, key: key, earlier: earlier, sameCount: sameCount)
    }
  }

  /// Position of the first difference that is no damage; nil if all are.
  private var fork: Int? {
    guard sameCount > 0, differences.count <= Self.differenceCountMax else {
      return differences.indices.first
    }
    return differences.indices.first { place in
      let (found, count) = (differences[place], differences.count - place)
      let laterCount = sameCount - found.sameCount
      let isResized = found.earlier.byteCount != found.row.sum.byteCount
      return count > laterCount && (count > 1 || isResized)
    }
  }

  /// Whether both are known to have the same ids.
  private var isSameMember: Bool {
    let metadata = report.parts?.wal?.metadata
    return report.kind == .dataDir && metadata?.nodeID == digest.memberID
      && metadata?.clusterID == digest.clusterID
  }

  /// Whether the member had applied writes that its files no longer reach.
  private var hasLaterWrites: Bool {
    let last = max(report.facts.walLastIndex ?? 0, report.facts.consistentIndex ?? 0)
    return isSameMember && digest.index > last && digest.revision > report.facts.revision ?? 1
  }

  /// Why the digest is not of this history, as a clause; nil if nothing speaks against that.
  private var doubt: String? {
    if digest.report?.verdict == .errors { return "it is of files with errors" }
    if let fork {
      let revision = differences[fork].row.sum.main
      return "it has other rows from revision \(revision) on, as after a restore"
    }
    let cluster = report.parts?.wal?.metadata?.clusterID ?? 0
    if sameCount == 0, cluster != 0, digest.clusterID != 0, cluster != digest.clusterID {
      return "it is of cluster \(hexadecimal(digest.clusterID)), and has no row in common"
    }
    guard hasLaterWrites, !isRolledBack else { return nil }
    return "it has writes up to revision \(digest.revision) that the member lacks, as after a "
      + "restore or a rollback of its disk"
  }

  /// Whether the files have gone back in time; a restore begins the indexes again instead.
  private var isRolledBack: Bool {
    hasLaterWrites && sameCount > 0 && fork == nil && report.parts?.wal?.isRestored == false
  }

  var findings: [Finding] {
    let (file, name) = (report.parts?.layout.database?.name, shown(digest.path))
    let changed = differences.prefix(fork ?? .max).map { found in
      Finding(
        .rowChangedSinceDigest,
        at: Place(
          file: file,
          bucket: EtcdBucket.key.rawValue,
          revision: .at(found.row.sum.at),
          key: found.key
        ),
        observed: "checksum \(hexadecimal(UInt64(found.row.sum.crc), digits: 8))",
        expected: "\(hexadecimal(UInt64(found.earlier.crc), digits: 8)), as in \(name)"
      )
    }
    guard isRolledBack else { return changed }
    return changed + [
      Finding(
        .behindDigest,
        at: Place(index: digest.index),
        observed: "a WAL that ends with entry \(report.facts.walLastIndex ?? 0)",
        expected: "entry \(digest.index) and revision \(digest.revision), as in \(name)"
      )
    ]
  }

  var use: DigestUse {
    let count = fork.map { differences[$0].sameCount } ?? sameCount
    var use = DigestUse(
      path: digest.path,
      rowCount: count,
      isError: !findings.isEmpty,
      doubt: doubt
    )
    use.mayShowLoss = hasLaterWrites && !isRolledBack && fork == nil
    return use
  }
}

extension TargetReport {
  /// Compares the database with some digests, and adds what that shows.
  ///
  /// - Throws: `FileError` if the database cannot be read a second time.
  /// - Complexity: O(*n* log *n*) in the rows, for each digest
  package mutating func prove(
    by digests: [Digest],
    on fileSystem: any FileSystem,
    runner: any WorkRunner,
    progress: any ProgressSink
  ) throws {
    for digest in digests {
      guard let source = try Witnesses(self, on: fileSystem, runner: runner, progress: progress)
      else { return }
      let proof = try DigestProof(digest, source, self)
      addDamage(proof.findings)
      self.digests.append(proof.use)
    }
  }
}
