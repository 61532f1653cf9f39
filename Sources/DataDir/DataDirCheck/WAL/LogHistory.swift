internal import ByteCoding
internal import DataDirReading
internal import EtcdMessages
internal import Findings
internal import ProtoWire
internal import WALFormat

/// Joins the scans of all segments, in order, into the report of the whole log.
///
/// The history keeps what raft would keep: the entries that ``ValidEntries`` counts, the last hard
/// state and the snapshots.
///
/// One damaged place makes one finding. Oddities right after it are a result of it and are not
/// reported.
///
/// > Source: formats.md §2.5, §2.6, §2.11; `WAL.ReadAll` in etcd@c34dc7e.
struct LogHistory {
  /// The report so far, without the findings in `collector`.
  var report: WALReport
  /// Findings so far.
  var collector = FindingCollector()
  /// Path before the segment's name in the places of findings.
  let displayPrefix: String
  /// Number of segments; only the last one can end in a torn write.
  let segmentCount: Int
  /// Index of the last entry that the database has applied; nil if that is not known.
  let consistentIndex: UInt64?
  /// The proof that the damage in the current segment is corruption, not a torn write; nil without
  /// one.
  var corruptionEvidence: UnfinishedWrite.CorruptionEvidence?

  /// Path of the current segment, as findings name it.
  var file = ""
  /// Number of entry records in the segments before.
  var entryCount = 0
  /// How much of ``WALReport/keptEntries`` and ``WALReport/clientV2Requests`` was there when each
  /// part of ``ValidEntries`` began.
  var parts: [(keptCount: Int, clientV2Count: Int)] = []
  /// Whether oddities of the next records result from damage that was already reported.
  var isAfterDamage = false
  /// Checksum at the end of the previous segment; nil if unknown or without one.
  var previousCRC: UInt32?
  var firstMetadata: [UInt8]?
  var segmentHasMetadata = false
  var filesWithoutMetadata: [String] = []
  /// Whether the current segment has a finding.
  private var hasFinding = false
  /// An overwrite by entries of a lower term.
  ///
  /// It is valid if the next hard state has a new term.
  var openOverwrite: (finding: Finding, oldTerm: UInt64)?
  /// Gaps, each with the first entry after it.
  ///
  /// Their severity depends on the newest snapshot.
  var gaps: [(finding: Finding, firstAfter: UInt64)] = []
  /// Highest term of all hard states so far.
  var highestTerm: UInt64 = 0

  /// Creates the history of a log before its first segment.
  init(directory: String, displayPrefix: String, segmentCount: Int, consistentIndex: UInt64?) {
    report = WALReport(directory: directory)
    report.isWhole = true
    self.displayPrefix = displayPrefix
    self.segmentCount = segmentCount
    self.consistentIndex = consistentIndex
  }

  /// Joins the next segment.
  mutating func join(_ segment: ScannedSegment) {
    report.traces.append(SegmentTrace(segment.whole))
    let isLast = report.segments.count == segmentCount - 1
    corruptionEvidence = segment.write?.corruptionEvidence
    join(isLast ? segment.asLast : segment.whole, isLast: isLast)
    report.rest = segment.rest
    entryCount += segment.whole.entryCount
  }

  private mutating func join(_ scan: SegmentScan, isLast: Bool) {
    file = displayPrefix + scan.summary.name
    if let last = report.segments.last?.sequence, scan.summary.sequence != last &+ 1 {
      // The findings about names report this already.
      previousCRC = nil
      passDamage()
      report.isWhole = false
      if scan.summary.sequence <= last {
        report.segments.append(scan.summary)
        return
      }
    }
    if isLast, scan.summary.isHeadIncomplete, scan.summary.damageCount == 0 {
      addHeadDamage(nil, observed: observedHead(scan.summary), at: scan.summary.validByteCount)
      report.segments.append(scan.summary)
      return
    }
    let headIsWrong = checkHead(scan)
    checkName(scan)
    var keptAt = 0
    var clientV2At = 0
    segmentHasMetadata = false
    hasFinding = false
    for event in scan.events {
      switch event {
      case .entries(let run):
        take(run)
        report.keptEntries += scan.kept[keptAt..<keptAt + run.keptCount]
        for request in scan.clientV2[clientV2At..<clientV2At + run.clientV2Count] {
          report.clientV2Requests.append(
            ClientV2Request(
              index: request.index,
              segment: report.segments.count,
              offset: request.offset
            )
          )
        }
        keptAt += run.keptCount
        clientV2At += run.clientV2Count
      case .state(let state, let offset): take(state, at: offset)
      case .snapshot(let snapshot, let offset): take(snapshot, at: offset, in: scan)
      case .metadata(let bytes, let offset): takeMetadata(bytes, at: offset)
      case .damage(let place):
        hasFinding = true
        // The first record after a wrong seed fails for the same reason.
        if headIsWrong, place.first.offset == scan.headEnd { continue }
        take(place, isLast: isLast)
      case .defect(let finding): take(defect: finding)
      }
    }

    if !segmentHasMetadata, !hasFinding, scan.summary.recordCount > 0 {
      filesWithoutMetadata.append(file)
    }
    // After damage at the end, the checksum is unknown, and the damage is reported already.
    previousCRC = if case .damage = scan.events.last { nil } else { scan.finalCRC }
    report.segments.append(scan.summary)
    report.recordCount += scan.summary.recordCount
    report.byteCount += scan.summary.byteCount
    for put in scan.recentPuts {
      var put = put
      put.mutationCount += report.mutationCount
      report.recentPuts.append(put)
    }
    report.recentPuts.removeFirst(max(0, report.recentPuts.count - RecentPut.keptCountMax))
    report.mutationCount += scan.mutationCount
    report.certainPutCount += scan.certainPutCount
  }

  /// Takes a finding about a record whose checksum is right.
  private mutating func take(defect finding: Finding) {
    collector.add(finding)
    if finding.has(.panicsWhenRead) { passDamage() }
    if finding.problem == .entryUnread { report.isWhole = false }
    let isHole = finding.has(.panicsWhenApplied) || finding.problem == .entryUnread
    // The index in a hard state is that of another record, which may be intact.
    if isHole, finding.problem != .stateAsEntry, let index = finding.place.index {
      report.unusableIndexes.append(index)
    }
  }

  /// Reports what is known only after the last segment.
  mutating func finish() {
    if let open = openOverwrite { collector.add(open.finding) }
    openOverwrite = nil
    finishMetadata()
    let last = report.entries.writtenIndex ?? 0
    if let commit = report.hardState?.commit, commit > last, report.isWhole {
      let end = report.segments.last?.validByteCount ?? 0
      add(
        .commitBeyondEnd,
        at: end,
        index: commit,
        observed: "commit \(commit)",
        expected: "at most \(last), the last entry"
      )
    }
    // The log lacks entries if the database has applied more, even if the log ends cleanly.
    if MissingEntries(report, consistentIndex: consistentIndex) != nil { report.isWhole = false }
    finishGaps()
    dropRequestsAfterGap()
    checkV2Requests()
    report.findings = collector.findings
  }

  /// Notes that records are damaged or missing here, so that entries may be missing.
  mutating func passDamage() {
    isAfterDamage = true
    report.entries.takeDamage()
  }

  /// Reports gaps in the entries.
  ///
  /// A gap before the newest snapshot does no harm.
  private mutating func finishGaps() {
    let snapshotIndex = report.newestSnapshotIndex
    for (finding, firstAfter) in gaps {
      var finding = finding
      if firstAfter - 1 <= snapshotIndex {
        finding.severity = .notice
        finding.consequence = "etcd starts from snapshot \(snapshotIndex), after the gap"
      }
      collector.add(finding)
    }
  }

  /// Adds a finding at an offset of the current segment.
  mutating func add(
    _ problem: Problem,
    at offset: Int,
    index: UInt64? = nil,
    observed: String,
    expected: String,
    severity: Severity? = nil,
    consequence: String? = nil
  ) {
    hasFinding = true
    collector.add(
      Finding(
        problem,
        at: Place(file: file, offset: offset, index: index),
        observed: observed,
        expected: expected,
        severity: severity,
        consequence: consequence
      )
    )
  }

  /// A checksum as `0x` and eight hexadecimal digits.
  func hex(_ crc: UInt32) -> String {
    let digits = String(crc, radix: 16)
    return "0x" + String(repeating: "0", count: 8 - digits.count) + digits
  }
}
