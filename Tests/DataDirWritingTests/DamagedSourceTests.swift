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
import Testing

/// Whatever is damaged, everything that writes ends with a sound result or with an error.
@Suite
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
  private func mayRefuse(_ body: () throws -> Void) throws -> Bool {
    do {
      try body()
      return true
    } catch RestoreError.unverified(let path, let reason) {
      Issue.record("\(path) was written although it is not sound: \(reason)")
    } catch is FileError {
    } catch is NotEtcd {
    } catch is DatabaseRefusal {
    } catch is MaintenanceRefusal {
    } catch is ReplayError {
    } catch is LogMomentError {
    } catch is RangeError {
    } catch is BoltBrowserError {
    }
    return false
  }

  private func requireSound(_ path: String, _ disk: InMemoryFileSystem) throws {
    let report = try Verifier(disk, runner: SerialRunner()).verify(path)
    let errors = report.findings.filter {
      $0.severity == .error && [.bolt, .mvcc].contains($0.problem.layer)
    }
    #expect(errors.isEmpty, "\(errors.map(\.problem.title))")
  }

  @Test(arguments: damages) func `new directories and backups are sound`(damage: Damage) throws {
    let founders = try InitialCluster(parsing: "a=http://127.0.0.1:1")
    let disk = disk(damage)
    let before = disk.files
    let restored = try mayRefuse {
      let source = try CheckedDatabase(damage.path, on: disk, runner: SerialRunner())
      defer { source.close() }
      try MemberRestore(source, as: founders, on: disk, runner: SerialRunner()).writeAll(to: "new")
    }
    if restored { try requireSound("new/a", disk) }
    let saved = try mayRefuse {
      let source = try CheckedDatabase(damage.path, on: disk, runner: SerialRunner())
      defer { source.close() }
      _ = try DatabaseBackup(of: source, on: disk, runner: SerialRunner()).write(to: "backup.db")
    }
    if saved { try requireSound("backup.db", disk) }
    for (name, change) in [("defragmented", .defragment), ("compacted", .compact(at: 2))]
      as [(String, MaintenanceChange)]
    {
      let changed = try mayRefuse {
        let source = try CheckedDatabase(damage.path, on: disk, runner: SerialRunner())
        defer { source.close() }
        _ = try DatabaseMaintenance(of: source, on: disk, runner: SerialRunner())
          .write(change, to: name)
      }
      if changed { try requireSound(name, disk) }
    }
    #expect(try disk.holds(before))
  }

  @Test(arguments: damages) func `keys are exported, or there is a reason`(damage: Damage) throws {
    let disk = disk(damage)
    let moments: [LogMoment] = [
      .end, .revision(3), .index(5), .beforeDeletion(of: Array("key".utf8)),
    ]
    for moment in moments {
      _ = try mayRefuse {
        let keys = try ExportQuery(damage.path, .all, at: moment)
          .run(on: disk, progress: SilentProgress())
        for key in keys.keys { _ = try keys.pair(of: key) }
      }
    }
    _ = try mayRefuse {
      _ = try ReplayedState.changes(
        of: .all,
        through: .max,
        in: try DataDirLayout(damage.path, on: disk),
        disk,
        progress: SilentProgress()
      )
    }
  }
}
