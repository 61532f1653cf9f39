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
    let row: HashedRow
    let key: Place.Key
    let earlier: RowSum
    /// Number of rows before it that agree.
    let sameCount: Int
    /// Whether a repair may have guessed its `version` and `create_revision`; the rest is the same.
    let isRenumbered: Bool
  }

  private let digest: Digest
  private let report: TargetReport
  private var sameCount = 0
  private var differences: [Difference] = []

  /// More rows that differ are taken for another history.
  private static let differenceCountMax = 200
  /// The revisions and the version end within this many bytes of a row, not counting its key.
  private static let numberByteCount = 64

  /// Reads the database again.
  init(_ digest: Digest, _ source: SourceReader, _ report: TargetReport) throws {
    (self.digest, self.report) = (digest, report)
    var found: [(row: HashedRow, position: Int, sameCount: Int)] = []
    var changedCount = 0
    try source.forEachHashedRow { row in
      let position = digest.rows.partitioningIndex { $0.at.revision >= row.revision }
      guard row.isReached, row.isIntact, position < digest.rows.count,
        case let earlier = digest.rows[position], earlier.at.revision == row.revision
      else { return }
      if earlier.isEqual(to: row.sum) {
        sameCount += 1
      } else if changedCount <= Self.differenceCountMax {
        found.append((row, position, sameCount))
        if !digest.hasContent(of: row, at: position) { changedCount += 1 }
      }
    }
    // Only the first renumbered rows are reported, but each is examined: it may be corrupt instead.
    var renumberedCount = 0
    for (row, position, sameCount) in found
    where differences.count - min(renumberedCount, Self.differenceCountMax)
      <= Self.differenceCountMax
    {
      let (key, earlier) = (try source.name(of: row), digest.rows[position])
      let isRenumbered =
        digest.hasContent(of: row, at: position)
        && !Self.differInOneByte(row.sum, earlier, keyByteCount: key.count)
      if isRenumbered { renumberedCount += 1 }
      guard !isRenumbered || renumberedCount <= Self.differenceCountMax else { continue }
      differences.append(
        Difference(
          row: row,
          key: .text(key),
          earlier: earlier,
          sameCount: sameCount,
          isRenumbered: isRenumbered
        )
      )
    }
  }

  /// How a checksum changes with each change of one byte among the last ``numberByteCount``.
  private static let oneByteChanges = Set(
    (1...UInt8.max).flatMap { byte in
      let change = CRC32C.checksum([byte].rawSpan) ^ CRC32C.checksum([0 as UInt8].rawSpan)
      return (0..<numberByteCount).map { CRC32C.combine(change, 0, secondByteCount: $0) }
    }
  )

  /// Returns whether one corrupt byte between key and value explains the different checksums.
  ///
  /// A wrong guess changes two fields. A CRC is linear, so the difference of two checksums depends only
  /// on the changed bits and on the number of bytes after them.
  private static func differInOneByte(_ one: RowSum, _ other: RowSum, keyByteCount: Int) -> Bool {
    let after = max(Int(one.byteCount) - keyByteCount - numberByteCount, 0)
    return one.byteCount == other.byteCount
      && oneByteChanges.contains(CRC32C.difference(one.crc ^ other.crc, beforeLast: after))
  }

  /// Position of the first difference that is no damage; nil if all are.
  private var fork: Int? {
    let positions = differences.indices.filter { !differences[$0].isRenumbered }
    guard sameCount > 0, positions.count <= Self.differenceCountMax else { return positions.first }
    return positions.enumerated().first { number, position in
      let (found, count) = (differences[position], positions.count - number)
      let laterCount = sameCount - found.sameCount
      let isResized = found.earlier.byteCount != found.row.sum.byteCount
      return count > laterCount && (count > 1 || isResized)
    }?.element
  }

  /// Whether both are known to have the same ids.
  private var isSameMember: Bool {
    let metadata = report.parts?.wal?.metadata
    return report.kind == .dataDir && metadata?.nodeID == digest.memberID
      && metadata?.clusterID == digest.clusterID
  }

  /// Whether the cluster ids differ, and no row agrees.
  private var isOtherCluster: Bool {
    let cluster = report.parts?.wal?.metadata?.clusterID ?? 0
    return sameCount == 0 && cluster != 0 && digest.clusterID != 0 && cluster != digest.clusterID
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
    if isOtherCluster {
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
      var finding = Finding(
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
      guard found.isRenumbered else { return finding }
      finding.severity = .warning
      finding.consequence =
        "only its version or create_revision differs, as after a repair that had to guess them; "
        + "write a new digest"
      return finding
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
      isError: findings.contains { $0.severity == .error },
      doubt: doubt
    )
    use.mayShowLoss = hasLaterWrites && !isRolledBack && fork == nil
    if let peer = digest.report, peer.kind == .dataDir, !isSameMember, fork == nil, !isOtherCluster
    {
      use.lastIndexOfPeer = peer.marks(isAlone: true).max() ?? 0
    }
    return use
  }
}

extension Digest {
  /// Returns whether its row at a position has the key, value and lease of a put.
  fileprivate func hasContent(of row: HashedRow, at position: Int) -> Bool {
    position < contents.count && contents[position] == row.content && !row.isTombstone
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
      guard let source = try SourceReader(self, on: fileSystem, runner: runner, progress: progress)
      else { return }
      let proof = try DigestProof(digest, source, self)
      addDamage(proof.findings)
      self.digests.append(proof.use)
    }
  }
}
