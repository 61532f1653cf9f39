internal import DataDirCheck
internal import DataDirReading
internal import EtcdMessages
internal import Findings
internal import Histories
internal import SchemaFormat

/// Tells whether other voters have joined after the end of the member's WAL.
///
/// A cluster often grows from one member. If the WAL of that member has lost its end, it seems to be
/// alone. Repaired as such, it would serve beside the others under the same cluster id, or make them
/// exit as removed members.
struct LaterVoters {
  /// The voters and the removed members at a raft index, according to one file.
  private typealias Sighting = (index: UInt64, voters: [UInt64], removed: [UInt64])

  private let input: RepairInput

  private var parts: DirectoryParts { input.parts }
  private var related: RelatedSources { input.related }
  private var peers: [Source] { input.peers }
  private var report: TargetReport { input.report }

  init(_ input: RepairInput) { self.input = input }

  /// Returns why the member must not become the only voter without `--alone`; nil if it may.
  ///
  /// It uses the membership with the highest index, if that is beyond the end of the WAL.
  ///
  /// - Throws: `FileError` if the database cannot be read.
  func objectionToBeingAlone() throws -> RepairRefusal? {
    guard report.kind == .dataDir, !input.goal.goesOnAlone, let wal = parts.wal,
      let id = wal.metadata?.nodeID,
      let last = try sightings().max(by: { $0.index < $1.index }), last.index > wal.lastValidIndex
    else { return nil }
    if last.removed.contains(id), !last.voters.isEmpty { return .removed(member: id) }
    return last.voters.count > 1 && last.voters.contains(id) ? .othersJoined : nil
  }

  /// Returns ``objectionToBeingAlone()`` if the member seems alone and no source shares its log.
  ///
  /// With such a source, a plan may still repair it as one member of several.
  func unloggedVoters() throws -> RepairRefusal? {
    input.isAlone && peers.isEmpty ? try objectionToBeingAlone() : nil
  }

  /// Returns the memberships in its database, its snapshot files and the sources with its log.
  private func sightings() throws -> [Sighting] {
    let isSnapshotAhead = report.findings.contains {
      $0.problem == .snapshotAhead && $0.severity == .error
    }
    let ofSnapshots = (isSnapshotAhead ? parts.snap?.candidates ?? [] : []).compactMap { file in
      file.metadata.map { ($0.index, $0.confState.voters, [UInt64]()) }
    }
    let ofPeers = peers.map(\.parts).map { parts -> Sighting in
      let index = max(parts.lastIndexWithMembers, parts.backend?.consistentIndex ?? 0)
      return (index, parts.membership(at: index).confState.voters, [])
    }
    return try [sightingInDatabase()].compactMap { $0 } + ofSnapshots + ofPeers
  }

  private func sightingInDatabase() throws -> Sighting? {
    guard let index = related.own.consistentIndex else { return nil }
    var membership = parts.membership(at: index)
    guard parts.backend == nil else {
      return (index, membership.confState.voters, membership.removed)
    }
    membership.members = try related.own.pairs(of: .members).pairs.values.compactMap(
      MemberRecord.init(ifValid:)
    )
    // 3.5.1 leaves a promoted member as a learner in its row.
    let state = try related.own.pairs(of: .meta).pairs[Array(MetaKey.confState.rawValue.utf8)]
      .flatMap(ConfState.init(ifValidRecord:))
    let promoted = membership.members.map(\.id).filter((state?.voters ?? []).contains)
    return (index, Set(membership.confState.voters + promoted).sorted(), membership.removed)
  }
}
