internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirReading
internal import Environment
internal import EtcdMessages
internal import Findings
internal import Histories
internal import ProofReading
internal import RepairProof
internal import SchemaFormat
internal import SnapFormat

/// The facts of all sources of a repair, each read once and when it is first needed.
final class SourcePool {
  let related: RelatedSources
  private let goal: RepairGoal
  private let segments: [String]
  private let files: any FileSystem
  private var known: [SourceFacts]?
  private var knownLog: ClusterLog?

  /// Prepares to read the sources.
  ///
  /// - Parameters:
  ///   - related: The member and the other sources.
  ///   - goal: Tells whether other members are dropped.
  ///   - segments: Single segments that are named.
  ///   - files: File system of the segments.
  init(
    _ related: RelatedSources,
    _ goal: RepairGoal,
    segments: [String],
    on files: any FileSystem
  ) {
    (self.related, self.goal, self.segments, self.files) = (related, goal, segments, files)
  }

  private var readers: [SourceReader] { [related.own] + related.relatives.map(\.source) }

  /// Returns the member, the named sources, and the files in their directories that etcd ignores.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  func all() throws -> [SourceFacts] {
    if let known { return known }
    var found = try readers.map(read)
    for source in readers where source.report?.origin?.isConnected != false {
      let folder = source.layout.wal?.path ?? source.path
      for name in source.report?.parts?.wal?.strayNames ?? [] {
        var facts = try segment(at: folder + "/" + name)
        facts.isOwn = source === related.own
        facts.configurations = source.report?.parts.map { [$0.members] } ?? []
        facts.memberID = source.report?.parts?.wal?.metadata?.nodeID
        found.append(facts)
      }
    }
    found += try segments.map(segment)
    for digest in related.own.report?.digests ?? [] {
      var facts = SourceFacts(path: digest.path)
      let peer = goal.goesOnAlone ? digest.lastIndexOfPeer : 0
      facts.snapshotIndex = digest.mayShowLoss ? WALReport.indexBound : peer
      found.append(facts)
    }
    known = found
    return found
  }

  /// Returns the facts of a source, which may be another view of one that is named.
  func facts(of source: SourceReader) throws -> SourceFacts {
    try readers.firstIndex { $0 === source }.map { try all()[$0] } ?? read(source)
  }

  /// Returns the log of the member's history; its own WAL is the first.
  ///
  /// A single segment belongs to it if its entries show that.
  func log() throws -> ClusterLog {
    if let knownLog { return knownLog }
    let wals = try related.logs.compactMap { try facts(of: $0).log }
    let segments = try all().dropFirst(readers.count).compactMap(\.log)
    var log = try ClusterLog(wals + segments)
    if !segments.isEmpty {
      let history = wals.first.map(log.history) ?? []
      log = try ClusterLog(wals + segments.filter { history.contains($0.path) })
    }
    knownLog = log
    return log
  }

  private func read(_ source: SourceReader) throws -> SourceFacts {
    var facts = try SourceFacts(source)
    let own = related.own
    facts.isOwn = source.path == own.path || isIn(own, source)
    if isIn(own, source),
      case .defragmentation = SnapName(String(source.path.split(separator: "/").last ?? ""))
    {
      facts.memberID = own.report?.parts?.wal?.metadata?.nodeID
    }
    guard source === own else { return facts }
    // The WAL of a wiped member is new, and says nothing about the entries that it had confirmed.
    if related.wasWiped {
      facts.log?.end = .cut
      facts.log?.vote = nil
    }
    return facts
  }

  /// A segment that cannot be read is a mark without bound.
  private func segment(at path: String) throws -> SourceFacts {
    do {
      return try SourceFacts(segment: path, on: files)
    } catch is FileError {
      var facts = SourceFacts(path: path)
      facts.snapshotIndex = WALReport.indexBound
      return facts
    }
  }

  /// Whether a source is a file beside the database of a directory.
  private func isIn(_ directory: SourceReader, _ source: SourceReader) -> Bool {
    directory.layout.snap.map { source.path.hasPrefix($0.path + "/") } ?? false
  }

}

extension RelatedSources {

  /// Whether the other members show that this one has served before it got an empty directory.
  var wasWiped: Bool {
    let peers = logs.dropFirst().compactMap(\.report?.parts).filter(\.needsOthers)
    return own.report?.parts?.wasWiped(accordingTo: peers.flatMap(\.members)) == true
  }
}
