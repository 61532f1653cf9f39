internal import DataDirCheck
internal import DataDirReading
package import Environment
internal import EtcdMessages
internal import Findings
package import Histories
internal import RepairProof
internal import Replay
internal import SchemaFormat

/// The proof for a backup, a restore, an export, or a change of a database.
///
/// These claim only the state of the source that is named: a database, and the entries after it. The
/// result has no WAL, snapshots or free pages, so no later check would see a loss that these show.
package struct CopyProof {
  private let proof: Proof
  /// The last entry that the copy has applied.
  private let last: UInt64

  /// Checks that a database and some entries are all that the sources have.
  ///
  /// - Parameters:
  ///   - base: The source of the database; nil if the entries begin with the first.
  ///   - last: The last entry that the copy has applied.
  ///   - sources: The verified paths; the first is the one that is copied.
  ///   - isDatabase: Whether a database is written, which is then held to the proof, too.
  /// - Throws: `FileError` if a file cannot be read.
  package init(
    of base: SourceReader?,
    through last: UInt64,
    in sources: [SourceReader],
    isDatabase: Bool = false
  ) throws {
    self.last = last
    let all = sources + [base].compactMap { base in sources.contains { $0 === base } ? nil : base }
    var facts = try all.map(SourceFacts.init)
    for position in facts.indices where position == 0 || position >= sources.count {
      facts[position].isOwn = true
    }
    // A healthy member can have a warning about rows, so the verbs print it and go on.
    for position in facts.indices {
      facts[position].database?.warning = nil
      facts[position].database?.zeroedRows = []
    }
    // A single file lacks the later writes of its member anyway, whatever its free pages show.
    if !facts[0].isDirectory {
      facts[0].snapshotIndex = 0
      facts[0].database?.laterRows = []
      facts[0].database?.freeRoots = []
      facts[0].database?.looseRevision = 0
    }
    var claim = Claim(RepairResult(consistentIndex: 0, lastIndex: last))
    if let position = all.firstIndex(where: { $0 === base }) {
      claim.begin(with: all[position], facts[position])
    }
    if claim.start.index == 0, claim.start.rows.isEmpty, last > 0 { claim.base = .empty }
    claim.result.consistentIndex = isDatabase ? max(last, claim.start.index) : claim.start.index
    claim.result.isAlone = sources[0].report?.parts?.needsOthers != true || !facts[0].isDirectory
    claim.log = facts.compactMap(\.log).filter { $0.runs.holds(last) && $0.reader != nil }
      .max { $0.entries.last?.term ?? 0 < $1.entries.last?.term ?? 0 }
    claim.options =
      ApplyChoices(minor: sources[0].report?.facts.minor ?? 5, memberID: facts[0].memberID ?? 0)
      .options
    proof = try Proof(of: claim, in: facts)
  }

  /// Returns the first reason why the copy may lack something; nil if it is proven to be whole.
  ///
  /// - Parameter hasOnlyKeys: Whether it leaves out leases, users, roles and alarms anyway.
  /// - Returns: The reason, as a clause.
  package func doubt(hasOnlyKeys: Bool = false) -> String? {
    // A copy drops no member, and has no v2 store, which the verbs say themselves.
    for clause in Proof.Clause.allCases where clause != .quorum && clause != .result {
      for objection in proof.objections(to: clause) {
        switch objection.subject {
        case .v2Keys, .bucket(.members): continue
        case .bucket where hasOnlyKeys: continue
        case .entries(let range) where clause == .end && range.upperBound < WALReport.indexBound:
          return "the member had reached entry \(range.upperBound), and the result ends with entry "
            + "\(range.lowerBound - 1)"
        case _: return "the result loses " + DataLoss(objection.kind, objection.subject).clause
        }
      }
    }
    return nil
  }

  /// Reads the written database, and returns how it differs from what the entries make; nil if not.
  ///
  /// - Throws: `FileError` if it cannot be read.
  package func fault(in written: SourceReader, on files: any FileSystem, progress: any ProgressSink)
    throws -> String?
  {
    var result = RepairResult(consistentIndex: last, lastIndex: last)
    try result.read(written, on: files, progress: progress)
    // The verbs name the users without a password themselves.
    let objection = proof.objections(toWritten: result).first { $0.subject != .passwords }
    return objection.map { "it loses " + DataLoss($0.kind, $0.subject).clause }
  }
}
