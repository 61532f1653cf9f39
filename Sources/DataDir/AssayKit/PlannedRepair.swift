internal import ByteCoding
internal import DataDirCheck
internal import DataDirComparison
internal import DataDirReading
package import DataDirRepair
package import DataDirWriting
internal import Environment
package import Findings
internal import Histories
package import Replay
internal import SchemaFormat
internal import SystemIO
internal import Unpacking

/// A repair that was planned and audited; nothing is written until it is carried out.
public struct PlannedRepair: Sendable {
  /// What the plan has come to.
  public enum Outcome: Sendable {
    /// Nothing needs to be repaired.
    case sound
    /// The repair can be carried out.
    case possible
    /// No repair is safe with these sources; ``text`` says why, and what to do instead.
    case refused
  }

  /// The plan.
  package let plan: RepairPlan
  let fileSystem: any WritableFileSystem
  let progress: any ProgressSink

  /// What the plan has come to.
  public var outcome: Outcome {
    switch plan.verdict {
    case .sound: .sound
    case .repair: .possible
    case .refused: .refused
    }
  }

  /// Whether the result lacks something, or may have it wrong.
  public var losesData: Bool { plan.losesData }

  /// The keys that are lost or in doubt, as far as any source names them, in order.
  public var affectedKeys: [[UInt8]] { plan.affectedKeys }

  /// The steps and the losses as `assay repair` prints them.
  public var text: String { lines.map { $0 + "\n" }.joined() }

  /// The same as `assay repair -w json` prints them.
  public var json: String {
    var writer = JSONWriter()
    writer.beginObject()
    writeFields(to: &writer)
    writer.endObject()
    return String(decoding: writer.bytes, as: UTF8.self)
  }

  /// Writes the repaired directory or database; it gets its name when it is durable and verified.
  ///
  /// - Parameters:
  ///   - target: Its path; nothing may exist there.
  ///   - acceptsLoss: Whether to write it although ``losesData`` is true.
  /// - Throws: ``AssayError``; the sources are then as they were, and nothing is left behind.
  public func write(to target: String, acceptsLoss: Bool = false) throws(AssayError) {
    _ = try writeCopy(to: target, acceptsLoss: acceptsLoss)
  }

  /// Does the same, and returns the losses that the audit has found in the written files.
  package func writeCopy(to target: String, acceptsLoss: Bool) throws(AssayError) -> [DataLoss] {
    let repair = try repair(acceptsLoss: acceptsLoss)
    return try AssayError.describing { try repair.write(to: target) }
  }

  /// Exchanges `member` for a repaired one, and keeps the old one as `member.before-repair`.
  ///
  /// - Parameter acceptsLoss: Whether to do so although ``losesData`` is true.
  /// - Throws: ``AssayError``.
  public func applyInPlace(acceptsLoss: Bool = false) throws(AssayError) {
    _ = try replaceMember(acceptsLoss: acceptsLoss)
  }

  /// Does the same, and returns where everything is and what the audit has found.
  package func replaceMember(acceptsLoss: Bool) throws(AssayError) -> (
    member: ReplacedMember, losses: [DataLoss]
  ) {
    let repair = try repair(acceptsLoss: acceptsLoss)
    guard let layout = plan.report.parts?.layout, layout.kind == .dataDir else {
      throw AssayError(description: "\(plan.path): only a data directory is repaired in place")
    }
    return try AssayError.describing {
      let snap = layout.snap.map { $0.path + "/.." } ?? plan.path
      let room = try fileSystem.room(at: fileSystem.exists(snap) ? snap : plan.path)
      return try repair.replaceMember(room: room ?? .max)
    }
  }

  private func repair(acceptsLoss: Bool) throws(AssayError) -> Repair<ThreadRunner> {
    guard outcome == .possible else {
      throw AssayError(description: "\(plan.path): there is no repair to carry out")
    }
    guard acceptsLoss || !losesData else {
      throw AssayError(
        description: "\(plan.path): the repair loses data, and that was not accepted"
      )
    }
    return Repair(plan, on: fileSystem, runner: ThreadRunner(), progress: progress)
  }
}

extension Assay {
  /// Does what `assay repair` does before it writes: finds the result that loses least.
  ///
  /// - Parameters:
  ///   - path: A data directory, a database or a backup.
  ///   - others: Directories of other members, and backups; all that is sound in them is used.
  ///   - walDirectory: Directory of the log, if the server runs with `--wal-dir`.
  /// - Returns: The plan.
  /// - Throws: ``AssayError`` if a path cannot be read.
  public func planRepair(
    of path: String,
    using others: [String] = [],
    walDirectory: String? = nil
  ) throws(AssayError) -> PlannedRepair {
    try planRepair(of: path, using: others, walDirectory: walDirectory, goal: RepairGoal())
  }

  /// Does the same with another goal.
  package func planRepair(
    of path: String,
    using others: [String],
    walDirectory: String?,
    mayLackLog: Bool = false,
    goal: RepairGoal
  ) throws(AssayError) -> PlannedRepair {
    try AssayError.describing {
      unpack([path] + others)
      // A wrong directory would look like a lost log.
      if let walDirectory, !mayLackLog { _ = try fileSystem.list(walDirectory) }
      var plan = try RepairPlanner(fileSystem, runner: ThreadRunner(), progress: progress)
        .plan(path, walDirectory: walDirectory, others: others, goal: goal)
      // Sound files are of no use if the other members are going to overwrite them.
      if case .sound = plan.verdict, !goal.goesOnAlone, goal.scope == .everything {
        let comparer = MemberComparer(fileSystem, runner: ThreadRunner(), progress: progress)
        let members = plan.otherReports.filter {
          $0.kind == .dataDir && $0.facts.memberID != plan.report.facts.memberID
        }
        if try comparer.compare([plan.report] + members)?.isUndecided == true {
          plan.verdict = .refused(.historiesDiffer)
        }
      }
      return PlannedRepair(plan: plan, fileSystem: fileSystem, progress: progress)
    }
  }

  /// Verifies some paths, and reads the state of their cluster at a moment from the sound parts.
  package func state(
    at moment: LogMoment,
    of path: String,
    using others: [String],
    walDirectory: String?
  ) throws -> (keys: ExportedKeys, remarks: [(path: String, reason: String)]) {
    let files = SectorSkippingFileSystem(fileSystem)
    let sources = try ([path] + others).enumerated().map { place, path in
      let report = try check(path, walDirectory: place == 0 ? walDirectory : nil, replays: true)
        .report
      guard let source = try Witnesses(report, on: files, progress: progress) else {
        throw AssayError(description: "\(shown(path)): it has no database and no whole log")
      }
      return source
    }
    let lineage = try Lineage(sources[0], Array(sources.dropFirst()))
    let keys = try EarlierState(at: moment, of: lineage).read(in: files, progress: progress)
    return (keys, ClusterHistory(lineage, in: files, progress: progress).remarks)
  }
}
