import ClusterState
import DamageRecipes
import DataDirAdvice
import DataDirCheck
import DataDirReading
import DataDirWriting
import Environment
import EtcdMessages
import Findings
import Replay
import TestRunning
import Testing

/// Whatever is damaged, everything that writes ends with a sound result or with an error.
///
/// An error needs a cause: what `verify` finds sound is never refused.
@Suite(.deadline)
struct DamagedSourceTests {
  /// A damaged directory or file, below `demo`.
  struct Damage: Sendable, CustomTestStringConvertible {
    var testDescription: String
    var files: @Sendable () -> [String: [UInt8]]

    /// The path to read: the directory, or its only file.
    var path: String {
      let names = files().keys
      let isDirectory = names.contains { $0.hasPrefix("member/") }
      return isDirectory ? "demo" : "demo/" + (names.min() ?? "")
    }
  }

  static let damages: [Damage] =
    DamageRecipe.all.map { recipe in
      Damage(testDescription: recipe.name) { recipe.files() }
    }
    + DatabaseRecipe.all.map { recipe in
      Damage(testDescription: recipe.name, files: recipe.files)
    }
    + WALRecipes.all.map { recipe in
      Damage(testDescription: recipe.name) {
        // A database that is older than the log.
        var image = MemberImage()
        image.rollBackDatabase(to: 1)
        let others = image.files().filter { !$0.key.hasSuffix(".wal") }
        return recipe.make().merging(others) { old, _ in old }
      }
    }

  private func disk(_ damage: Damage) -> InMemoryFileSystem {
    InMemoryFileSystem(
      Dictionary(uniqueKeysWithValues: damage.files().map { ("demo/" + $0.key, $0.value) })
    )
  }

  /// Runs a body that may refuse its work, but only for reasons that have a line for people.
  ///
  /// - Returns: Whether it did the work.
  private func work(mayRefuse: Bool, _ body: () throws -> Void) throws -> Bool {
    do {
      try body()
      return true
    } catch let error where mayRefuse {
      switch error {
      case is FileError, is NotEtcd, is DatabaseRefusal, is MaintenanceRefusal, is ReplayError,
        is LogMomentError, is RangeError, is BoltBrowserError:
        return false
      default: throw error
      }
    }
  }

  /// The report on a source that has rows and no error; nil for any other.
  private func soundReport(_ damage: Damage) throws -> TargetReport? {
    do {
      let report = try ReplayAudit(disk(damage)).verify(damage.path).report
      // An entry that cannot be read is a hole.
      return report.count(.error) == 0 && report.parts?.backend?.lastRowRevision != nil
        && !report.findings.contains { $0.problem == .entryUnread }
        ? report : nil
    } catch is NotEtcd {
      return nil
    }
  }

  @Test func `many of the sources must not be refused, and many may`() throws {
    let soundCount = try Self.damages.count { try soundReport($0) != nil }
    #expect(soundCount > 30 && Self.damages.count - soundCount > 30)
  }

  private func requireSound(_ path: String, _ disk: InMemoryFileSystem) throws {
    let report = try Verifier(disk, runner: SerialRunner()).verify(path)
    let errors = report.findings.filter {
      $0.severity == .error && [.bolt, .mvcc].contains($0.problem.layer)
    }
    #expect(errors.isEmpty, "\(errors.map(\.problem.title))")
  }

  @Test(arguments: damages.sampled(oneIn: 7)) func `new directories and backups are sound`(
    damage: Damage
  ) throws {
    let founders = try InitialCluster(parsing: "a=http://127.0.0.1:1")
    let disk = disk(damage)
    let before = disk.files
    let sound = try soundReport(damage)
    let restored = try work(mayRefuse: sound == nil) {
      let source = try CheckedDatabase(damage.path, on: disk, runner: SerialRunner())
      defer { source.close() }
      try MemberRestore(source, as: founders, on: disk, runner: SerialRunner()).writeAll(to: "new")
    }
    if restored { try requireSound("new/a", disk) }
    let saved = try work(mayRefuse: sound == nil) {
      let source = try CheckedDatabase(damage.path, on: disk, runner: SerialRunner())
      defer { source.close() }
      _ = try DatabaseBackup(of: source, on: disk, runner: SerialRunner()).write(to: "backup.db")
    }
    if saved { try requireSound("backup.db", disk) }
    let revision = sound?.parts?.backend?.lastRowRevision ?? 2
    let isCompacted = sound?.parts?.backend?.scheduledCompactRevision ?? 0 >= revision
    // A compaction of one member of several would make it differ from the others.
    let hasOthers = sound?.facts.members.count ?? 0 > 1
    let changes: [(String, MaintenanceChange, mayRefuse: Bool)] = [
      ("defragmented", .defragment, sound == nil),
      ("compacted", .compact(at: revision), sound == nil || isCompacted || hasOthers),
    ]
    for (name, change, mayRefuse) in changes {
      let changed = try work(mayRefuse: mayRefuse) {
        let source = try CheckedDatabase(damage.path, on: disk, runner: SerialRunner())
        defer { source.close() }
        _ = try DatabaseMaintenance(of: source, on: disk, runner: SerialRunner())
          .write(change, to: name)
      }
      if changed { try requireSound(name, disk) }
    }
    #expect(try disk.holds(before))
  }

  @Test(arguments: damages.sampled(oneIn: 7)) func `keys are exported, or there is a reason`(
    damage: Damage
  ) throws {
    let disk = disk(damage)
    let sound = try soundReport(damage)
    let last = sound?.parts?.backend?.lastRowRevision ?? 3
    let isBehind = ["a .snap is newer than the log", "root-lost-newer-rows-no-log"]
      .contains(damage.testDescription)
    // The other moments may lie before a compaction, or before the beginning of the log.
    let moments: [(LogMoment, mayRefuse: Bool)] = [
      (.end, sound == nil), (.revision(last), sound == nil), (.revision(3), true),
      (.index(5), true), (.beforeDeletion(of: Array("key".utf8)), true),
    ]
    for (moment, mayRefuse) in moments {
      _ = try work(mayRefuse: mayRefuse) {
        let keys = try ExportQuery(ClusterHistory(damage.path, in: disk), .all, at: moment).run()
        for key in keys.keys { _ = try keys.pair(of: key) }
        #expect(mayRefuse || keys.damage.isEmpty != (isBehind && moment == .end), "\(moment)")
        if !mayRefuse, case .revision = moment {
          #expect(keys.keys.count == sound?.parts?.backend?.keyCount)
        }
      }
    }
    _ = try work(mayRefuse: true) {
      _ = try ReplayedState.changes(
        of: .all,
        through: .max,
        in: try ClusterHistory(damage.path, in: disk)
      )
    }
  }
}
