internal import ByteCoding
internal import DataDirCheck
internal import EtcdMessages
package import Findings
package import Histories
internal import RepairProof
internal import SchemaFormat

/// The proof that the running members have all that the files of another member hold.
///
/// It claims that the member becomes a copy of their database, as the leader will make it.
package struct ReplacementProof {
  /// What the running members have said, and their database.
  package struct Others {
    /// A backup of one of them.
    let backup: SourceReader
    let appliedIndex: UInt64
    let quorum: Claim.RunningQuorum

    /// Describes a quorum that has answered a linearizable read since the files were read.
    ///
    /// - Parameters:
    ///   - backup: A verified backup of one of them.
    ///   - appliedIndex: The last entry that it had applied before the backup.
    ///   - term: Its term.
    ///   - mayBeForced: Whether `--force-new-cluster` may have dropped the member.
    package init(_ backup: SourceReader, appliedIndex: UInt64, term: UInt64, mayBeForced: Bool) {
      (self.backup, self.appliedIndex) = (backup, appliedIndex)
      quorum = Claim.RunningQuorum(term: term, mayBeForced: mayBeForced)
    }
  }

  /// What the others may lack; empty if all clauses hold.
  package let losses: [DataLoss]
  /// Whether their database has errors, so that it proves nothing.
  package let isBackupDamaged: Bool
  /// The number of changes of keys in the member's tree.
  package let rowCount: Int
  /// How many of them the others have with the same revision and bytes.
  package let sameCount: Int
  /// How many of the rest their compaction may have removed.
  package let compactedCount: Int
  /// The keys of the changes in whose place they have other bytes.
  package let differingKeys: [[UInt8]]

  /// Checks the files of a member against the others.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  package init(of member: SourceReader, by others: Others) throws {
    var (own, base) = (try SourceFacts(member), try SourceFacts(others.backup))
    own.isOwn = true
    // Not every entry moves the consistent index.
    let index = max(base.database?.index ?? 0, others.appliedIndex)
    base.database?.index = index
    var claim = Claim(RepairResult(consistentIndex: index, lastIndex: index))
    claim.begin(with: others.backup, base)
    claim.takeStartAsResult()
    (claim.result.isAlone, claim.runningQuorum) = (false, others.quorum)
    let proof = try Proof(of: claim, in: [own])
    isBackupDamaged = proof.outcome(of: .base) != .holds
    let found =
      proof.grade == .whole ? [] : Difference(of: claim, by: proof, in: [own]).losses(by: proof)

    let stored = claim.start.rows
    func theirs(_ row: HashedRow) -> RowSum? {
      stored.at(row.revision).last?.sum
    }
    let rows = own.database?.rows.keeping(\.isReached) ?? []
    let rest = rows.keeping { theirs($0)?.isEqual(to: $0.sum) != true }
    let differing = Set(rest.filter { theirs($0) != nil }.map(\.content.key))
    (rowCount, sameCount) = (rows.count, rows.count - rest.count)
    compactedCount = rest.count { [compaction = claim.start.compaction] in
      theirs($0) == nil && $0.sum.main <= compaction
    }
    let names = try Self.keys(differing.union(found.flatMap(\.allKeys)), in: member)
    differingKeys = differing.compactMap { names[$0] }.sorted { $0.lexicographicallyPrecedes($1) }
    losses = found.map {
      DataLoss($0.kind, $0.subject, keys: $0.allKeys.compactMap { names[$0] } + $0.names)
    }
  }

  /// Returns the keys that have some hashes.
  private static func keys(_ hashes: Set<UInt64>, in source: SourceReader) throws -> [UInt64:
    [UInt8]]
  {
    guard !hashes.isEmpty else { return [:] }
    var keys: [UInt64: [UInt8]] = [:]
    try source.forEachRow { row, view, value in
      if hashes.contains(row.content.key) { keys[row.content.key] = value.array(view.key) }
    }
    try source.forEachWrittenKey { key in
      let hash = WrittenContent(key: key).key
      if hashes.contains(hash) { keys[hash] = key.array() }
    }
    return keys
  }
}
