internal import ByteCoding
internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirComparison
internal import DataDirReading
internal import Findings

/// Recovery plans for committed entries that are missing from every WAL.
extension ClusterRecovery {
  /// Revises a plan so that it neither hides such commits, nor sets their last rows aside.
  func withLaterCommits(_ plan: RecoveryPlan) -> RecoveryPlan {
    let later = comparison.laterMembers.ordered { $0.index > $1.index }
    guard let first = later.first else { return plan }
    var revised = plan
    if let place = later.first(where: \.hasRows)?.place {
      if plan.allowsStart { return planToSalvageRows(of: place) }
      // Without a WAL, nothing may prove that its later rows continue those of the others.
      guard members[place].seat == nil else { return plan }
      revised.summary +=
        " If that repair loses the later writes of \(names([place])), compare it with the one that "
        + "begins with them: `\(commandToGoOnAlone(place).text)`."
    } else if plan.allowsStart {
      revised.summary =
        "\(names([first.place])) shows acknowledged writes that none of these files has, so first "
        + "verify with \(furtherSources) too. To go on without them: \(plan.summary)"
    }
    return revised
  }

  private var furtherSources: String {
    absent.count > unseatedPaths.count ? "the other members" : "a later backup"
  }

  private func planToSalvageRows(of place: Int) -> RecoveryPlan {
    let rest = members.indices.filter { $0 != place }
    let verify = ShellCommand(["assay", "verify"] + rest.map { members[$0].path } + hostOptions)
      .adding(sites[rest[0]].parts.layout.logOption)
    let isSpare = rest.contains {
      members[$0].isSound && members[$0].lastIndex >= members[place].lastIndex
    }
    return RecoveryPlan(
      summary: "Start no member yet: only the pages of \(names([place])) have the last writes. If "
        + "you can, verify with \(furtherSources) too. \(adviceToGoOnAlone(place, keeping: "them"))"
        + (isSpare ? " To give these writes up instead: `\(verify.text)`." : "")
    )
  }
}
