internal import ByteCoding
internal import DataDirCheck
internal import EtcdMessages

/// The entries of all logs of one history: the member's own, and the committed ones of the others.
struct KnownLog: Sendable {
  /// The writes in the order of their entries.
  private(set) var writes: [HashedWrite] = []
  /// Indexes of the entries that any log has.
  private(set) var runs: [ClosedRange<UInt64>] = []
  /// The ranges that entries delete.
  private(set) var ranges: [(index: UInt64, keys: KeyInterval)] = []
  /// Indexes of the entries that grant each lease, in order.
  private(set) var grants: [Int64: [UInt64]] = [:]
  /// The contents of all puts.
  private var puts = ContentTable([], onlyPuts: true)
  /// Keys with puts that keep the old value or lease, so that no entry shows their rows.
  private(set) var updatedKeys: Set<UInt64> = []
  /// Whether a restore began the log.
  private(set) var isRestored = false
  /// Entries that were committed.
  private(set) var committed: Range<UInt64> = 0..<0
  /// Those of them that neither an alarm nor auth can have refused.
  var unrefused: [ClosedRange<UInt64>] = []
  /// The member's own log; nil if it has none.
  let own: HashedLog?

  /// Joins the logs.
  ///
  /// - Parameters:
  ///   - logs: The sources with a log of this history, the member itself first.
  ///   - sources: All sources with rows.
  ///   - overwritten: The first entry of the member's log that does not count; nil if all do.
  /// - Throws: `FileError` if a file cannot be read.
  init(_ logs: [SourceReader], _ sources: [HistorySource], overwritten: UInt64? = nil) throws {
    own = try logs.first?.log()
    var mayRefuse = try sources.contains { try $0.reader.mayRefuse() }
    var (first, end) = (0 as UInt64, (sources.compactMap(\.appliedIndex).max() ?? 0) &+ 1)
    for (position, source) in logs.enumerated() {
      let (log, known) = (try source.log(), runs)
      let valid = position == 0 ? 0..<(overwritten ?? .max) : log.committed
      func isNew(_ index: UInt64) -> Bool { valid.contains(index) && !known.holds(index) }
      if position == 0 { (first, isRestored) = (log.committed.lowerBound, log.restoreIndex != nil) }
      (mayRefuse, end) = (mayRefuse || log.mayRefuse, max(end, log.committed.upperBound))
      // The first log is shared as long as nothing is left out or added.
      let new =
        log.writes.allSatisfy { isNew($0.index) }
        ? log.writes : log.writes.filter { isNew($0.index) }
      if writes.isEmpty { writes = new } else { writes += new }
      ranges += log.ranges.filter { isNew($0.index) }.map { ($0.index, $0.keys) }
      for grant in log.grants where isNew(grant.index) {
        grants[grant.lease, default: []].append(grant.index)
      }
      runs = (runs + log.runs.compactMap { $0.clipped(to: valid) })
        .merged()
    }
    if logs.count > 1 {
      (writes, grants) = (writes.ordered { $0.index < $1.index }, grants.mapValues { $0.sorted() })
      ranges = ranges.ordered { $0.index < $1.index }
    }
    committed = first..<max(first, end)
    let admitted = mayRefuse ? try logs.first.map(Self.admitted) ?? [] : [committed]
    unrefused = admitted.compactMap { (0 ... .max).clipped(to: $0.clamped(to: committed)) }
    puts = ContentTable(writes[...], onlyPuts: true)
    updatedKeys = Set(writes.lazy.filter { $0.kind == .update }.map(\.content.key))
  }

  /// Returns the entries that cannot have been refused, in a history that has an alarm or auth.
  ///
  /// A new cluster has neither. If no entry can have begun them, the database is from elsewhere.
  private static func admitted(by source: SourceReader) throws -> [Range<UInt64>] {
    let log = try source.log()
    guard let run = log.runs.first, log.isFounding,
      !log.beginsWithAlarm, !source.damage.contradictsLog
    else { return [] }
    let logged = 0..<run.upperBound
    guard log.mayRefuse else { return source.consistentIndex ?? 0 > run.upperBound ? [logged] : [] }
    return ([0..<log.firstRefusalIndex] + log.disarmed).map { $0.clamped(to: logged) }
  }

  /// All committed entries, in the form of ``unrefused``.
  var allCommitted: [ClosedRange<UInt64>] { committed.isEmpty ? [] : [ClosedRange(committed)] }

  /// Whether some entry writes a key with a value.
  func hasPut(of content: WrittenContent) -> Bool { puts.contains(content) }
}
