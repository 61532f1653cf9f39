internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import Environment

extension PlanSearch {
  /// Returns a plan with a database that has what can be read of the old one, or the refusal.
  ///
  /// - Parameter reason: Why the database cannot be repaired without loss.
  /// - Returns: The plan; it loses data.
  /// - Throws: `FileError` if a file cannot be read.
  func salvagePlan(because reason: String) throws -> RepairPlan {
    guard let path = parts.layout.database?.path, try fileSystem.exists(path) else {
      return refused(reason)
    }
    guard report.kind != .dataDir || parts.members.count <= 1 else {
      let output = shellWord(report.path + ".db")
      return RepairPlan(
        report,
        .refused(
          RepairRefusal(
            reason:
              "\(reason), and without some rows this member would answer other than the others",
            advice: "replace the member; if the others are lost, take what can be read for a new"
              + " cluster: assay repair \(shellWord(path)) --output \(output) --accept-loss"
          )
        )
      )
    }
    let salvage: DatabaseSalvage
    do {
      salvage = try DatabaseSalvage(path, on: fileSystem)
    } catch let missing as MissingProof {
      return refused("\(reason), and \(missing.reason)")
    }
    let problems = DatabaseSalvage.acceptedProblems
    if salvage.report.addsNothing, report.firstError(except: problems) == nil {
      let reason = "the database lacks rows that no page and no log has; etcd runs without them"
      return refused(reason)
    }
    let choice = DatabaseChoice(salvage)
    if report.kind == .dataDir { return try plan(with: choice) }
    let promise = RepairPromise(
      consistentIndex: choice.index,
      lastIndex: choice.index,
      revision: choice.revision
    )
    var plan = RepairPlan(report, .repair(choice.steps, promise))
    plan.database = choice.source
    return plan
  }
}
