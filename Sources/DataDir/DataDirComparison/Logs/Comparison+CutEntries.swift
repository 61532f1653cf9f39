internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import Findings
internal import Histories

extension Comparison {
  /// N3: reports committed entries that a quorum has lost, and that are only left in old files.
  ///
  /// The members may be consistent again, so this is reported as a loss and not as a fork.
  mutating func checkCutEntries() throws {
    let places = grouping.places.filter { grouping.standings[$0].isMember }
    guard rivals.isEmpty, places.count > 1,
      let newest = places.map({ members[$0] }).max(by: { $0.lastEntry < $1.lastEntry }),
      let wal = newest.log
    else { return }
    for place in places {
      let cuts = try members[place].witnesses.cutEntries(beside: wal)
      guard let first = cuts.map(\.indexes.lowerBound).min(),
        let last = cuts.map(\.indexes.upperBound).max()
      else { continue }
      let served = try newestDatabase(of: places)?.witnesses.liveRows(at: .max) ?? [:]
      let keys = try cuts.flatMap { $0.keys(lackedBy: served, after: try newest.witnesses.log()) }
      ownKeys[place] = Set(keys + (ownKeys[place] ?? [])).sorted {
        $0.lexicographicallyPrecedes($1)
      }
      report.hasLostCommits = true
      add(
        .commitOnMinority,
        place,
        index: last,
        observed: "committed \(DataLoss.text(ofEntries: first...last)), which no member uses",
        expected: "the same entries in the WAL of \(newest.path)",
        consequence:
          "the acknowledged writes of \(DataLoss.text(ofEntries: first...last)) are lost; "
          + "`assay wal dump --index \(first)..\(last)` shows what is left of them in "
          + listed(cuts.map { shown($0.path) })
      )
    }
  }
}
