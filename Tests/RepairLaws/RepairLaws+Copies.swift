internal import DataDirCheck
internal import DataDirReading
internal import DataDirWriting
internal import Environment
internal import EtcdMessages
internal import Histories
package import PropertyTesting
internal import Replay
internal import SchemaFormat

extension RepairLaws {
  /// Returns the law for `export` and `snap backup`, which leave the evidence of a loss behind.
  package static func copies(_ traffic: Traffic = .plain, cases: Int = 20) -> Law {
    traffic.law(
      "an export or a backup without a warning has every acknowledged write",
      cases: cases,
      reaching: ["a copy of a sound member", "a warning or a refusal"]
    ) { choices in
      // Files that have gone back in time look sound by themselves.
      let quiet: [FileDamage] = [.rollBackDatabase, .losePages, .rollBackLog, .dropRecords]
      let any = FileDamage.allCases.filter { ![.badDatabaseSector, .badLogSector].contains($0) }
      let (count, damages) = choices.bool() ? (2...3, quiet) : (0...2, any)
      var trial = try lone(choices, traffic, mayBeForced: false, damageCount: count, of: damages)
      trial.sources = []
      // Later rows then look like free pages that came with the backup (losses.md).
      if trial.cluster.isRestored, !trial.oracle.hasLoggedKey, !trial.files.isLogSpared {
        try choices.discard()
      }
      let disk = InMemoryFileSystem(trial.files.files)
      for (name, copy) in [("export", export), ("backup", backup)] {
        let result = Result { try copy(disk) }
        guard case .success(let pairs?) = result else {
          try choices.hold(!trial.files.damages.isEmpty, "no \(name) of a sound member: \(result)")
          choices.sometimes("a warning or a refusal")
          continue
        }
        choices.note("the \(name) ends with status 0")
        choices.sometimes("a copy of a sound member", if: trial.files.damages.isEmpty)
        choices.tally("a copy of a damaged member", if: !trial.files.damages.isEmpty)
        let served = Ledger.State(pairs)
        try trial.oracle.check(RepairTrial.Outcome(served: served, losses: [], buckets: [.key]))
      }
    }
  }

  /// Exports the keys of `m1`; nil if that warns of a loss.
  private static func export(_ disk: InMemoryFileSystem) throws -> [KeyValue]? {
    let history = try ClusterHistory("m1", in: disk)
    let keys = try ExportQuery(history, .all, at: .end).run()
    guard keys.damage.isEmpty else { return nil }
    return try keys.keys.map(keys.pair)
  }

  /// Makes a backup of `m1`, and reads its keys; nil if that warns of a loss.
  private static func backup(_ disk: InMemoryFileSystem) throws -> [KeyValue]? {
    let source = try CheckedDatabase("m1", on: disk, runner: SerialRunner())
    defer { source.close() }
    let backup = try DatabaseBackup(of: source, on: disk, runner: SerialRunner())
    guard backup.log.missing.isEmpty else { return nil }
    _ = try backup.write(to: "new.db")
    let keys = try ExportedKeys(ofDatabase: "new.db", .all, in: disk, progress: SilentProgress())
    return try keys.keys.map(keys.pair)
  }
}
