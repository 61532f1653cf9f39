internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import Findings
internal import SchemaFormat

/// Obstacles in bucket `members`: 3.4 and 3.5 take the members from the v2 store, so a wrong row
/// goes unnoticed until 3.6 reads it.
extension ObstacleSearch {
  var memberObstacles: [Obstacle] {
    guard let backend = parts.backend else { return [] }
    let logged = parts.membership(at: backend.consistentIndex ?? 0).members
    let rows = backend.memberRows
    var (learners, zombies, others) = ([String](), [String](), [String]())
    let findings = report.findings.filter { $0.isOne(of: [.membersDiffer, .memberZombie]) }
    for id in Set(findings.compactMap(\.place.key?.description)).sorted() {
      let member = logged.first { $0.idText == id }
      if member == nil {
        zombies.append(id)
      } else if member?.isLearner == false,
        rows.contains(where: { $0.idText == id && $0.isLearner })
      {
        learners.append(id)
      } else {
        others.append(id)
      }
    }
    let store = target.minor == 6 ? parts.snap?.loaded?.membership : nil
    let isRefused =
      target.minor >= 6 && !forecast.outcome.isServing && !backend.isAuthoritative
      && backend.learnerCount(correctedBy: store) > 1
    var found: [Obstacle] = []
    if !learners.isEmpty { found.append(staleLearners(learners, isRefused: isRefused)) }
    if learners.isEmpty, isRefused { found.append(tooManyLearners) }
    if !zombies.isEmpty { found.append(zombieMembers(zombies)) }
    if !others.isEmpty { found.append(differentMembers(others)) }
    return found
  }

  private func staleLearners(_ ids: [String], isRefused: Bool) -> Obstacle {
    var obstacle = wrongRows("stale-learner", "voters that the database has as learners", ids)
    obstacle.references = ["etcd#19557", "etcd#20793"]
    if isRefused {
      obstacle.severity = .error
      obstacle.consequence = tooManyLearners.consequence
    } else if target.minor == 6 {
      obstacle.consequence =
        "3.6 corrects its own database at start, but can receive these rows "
        + "again in a snapshot from a member that still has them"
    }
    return obstacle
  }

  private var tooManyLearners: Obstacle {
    Obstacle(
      id: "too-many-learners",
      severity: .error,
      observed: "the database has more than one learner",
      consequence: "3.\(target.minor) refuses to start with more learners than --max-learners, "
        + "which is 1 by default",
      remedy: "promote or remove the learners, or raise --max-learners",
      references: ["etcd#19557"]
    )
  }

  private func zombieMembers(_ ids: [String]) -> Obstacle {
    var obstacle = wrongRows("zombie-member", "members that only the database still has", ids)
    if target.minor >= 6 { obstacle.consequence += ", so these reappear in the member list" }
    obstacle.remedy = "let 3.5.26 or later delete them at its start, or " + obstacle.remedy
    obstacle.references = ["etcd#13196", "etcd#20995"]
    return obstacle
  }

  private func differentMembers(_ ids: [String]) -> Obstacle {
    var obstacle = wrongRows("wrong-member", "members that the database lacks or has wrong", ids)
    if forecast.outcome == StartEnd.unknownMember.outcome { obstacle.severity = .error }
    if target.minor >= 6 {
      obstacle.consequence += ", and panics when a missing one publishes its name"
    }
    obstacle.references = ["etcd#13348"]
    return obstacle
  }

  private func wrongRows(_ id: String, _ observed: String, _ members: [String]) -> Obstacle {
    let isRead = target.minor >= 6 || target == TargetRelease("3.5.0")
    return Obstacle(
      id: id,
      severity: isRead ? .warning : .notice,
      observed: "\(observed): \(shown(members))",
      consequence: isRead
        ? "\(target) takes the members from the database"
        : "\(target) takes the members from the v2 store, but 3.6 will read these rows",
      remedy: "write the members of the WAL into a copy of the directory, and start on the copy",
      command: ShellCommand(["assay", "repair"] + pathWords + ["--output", "NEW"])
    )
  }
}
