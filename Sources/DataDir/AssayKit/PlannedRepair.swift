internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
package import DataDirRepair
package import DataDirWriting
internal import Environment
internal import Findings
internal import RemoteFiles
internal import SystemIO
internal import Unpacking

/// A repair that was planned and checked; nothing is written until it is carried out.
public struct PlannedRepair: Sendable {
  /// What the plan has come to.
  public enum Outcome: Sendable {
    /// Nothing needs to be repaired; ``losses`` may still list data that the member has lost.
    case sound
    /// The repair can be carried out.
    case possible
    /// No repair is safe with these sources; ``text`` says why, and what to do instead.
    case refused
  }

  /// The plan.
  package let plan: RepairPlan
  /// What was left out of folders of sources, or is not known of the deployment; a line for each.
  public internal(set) var remarks: [String] = []
  /// The keys that may be out of date, because a later revision is lost; in order.
  public let staleKeys: [[UInt8]]
  let fileSystem: UnpackingFileSystem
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

  /// What the result lacks or may have wrong, the worst first.
  public var losses: [Loss] { plan.losses.map(Loss.init) }

  /// The newest state that the cluster really had, if something must be lost and the files prove one.
  ///
  /// To write it, plan again with ``RepairOptions/isConsistent``.
  public var consistentState: (revision: Int64, losses: [Loss])? {
    plan.consistent.map { ($0.revision, $0.losses.map(Loss.init)) }
  }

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
    let repair = try repair(acceptsLoss: acceptsLoss)
    try writing { try repair.write(to: target) }
  }

  /// Exchanges `member` for a repaired one, and keeps the old one as `member.before-repair`.
  ///
  /// - Parameter acceptsLoss: Whether to do so although ``losesData`` is true.
  /// - Throws: ``AssayError``.
  public func applyInPlace(acceptsLoss: Bool = false) throws(AssayError) {
    _ = try replaceMember(acceptsLoss: acceptsLoss)
  }

  /// Does the same, and returns where everything is.
  package func replaceMember(acceptsLoss: Bool) throws(AssayError) -> ReplacedMember {
    let repair = try repair(acceptsLoss: acceptsLoss)
    guard let layout = plan.report.parts?.layout, layout.kind == .dataDir else {
      throw AssayError(description: "\(plan.path): only a data directory is repaired in place")
    }
    if RemotePath(plan.path) != nil {
      throw AssayError(description: "\(plan.path): another host is only read; repair it there")
    }
    return try writing {
      let snap = layout.snap.map { $0.path + "/.." } ?? plan.path
      let room = try fileSystem.room(at: fileSystem.exists(snap) ? snap : plan.path)
      return try repair.replaceMember(room: room?.byteCount ?? .max)
    }
  }

  private func writing<Value>(_ work: () throws -> Value) throws(AssayError) -> Value {
    do { return try AssayError.describing(work) } catch {
      throw fileSystem.isCanceled?() == true ? .canceled : error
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
