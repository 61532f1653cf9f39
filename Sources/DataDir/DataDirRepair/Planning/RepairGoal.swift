package import ByteCoding
internal import DataDirAdvice
package import DataDirReading
package import Findings
package import Replay
package import SchemaFormat

/// What a repair is to reach, besides a member that starts.
package struct RepairGoal: Sendable {
  /// New peer URLs of members whose hosts have moved.
  ///
  /// The name of a record is that of the member, or its id; other fields do not matter.
  package var peerURLs: [MemberRecord] = []
  /// Whether to turn the member into a single-member cluster after quorum loss.
  package var goesOnAlone = false
  /// The value of `--keep`.
  package var keptHistory: HistoryPart?
  /// The state to go on from.
  package var moment = LogMoment.end
  /// Whether only a state that the cluster really had will do, if something must be lost.
  package var isConsistent = false
  /// Whether the revision stays as it is, also in a result that may lack acknowledged writes.
  package var keepsRevision = false
  /// Whether such a state is looked for as a second result, which takes longer than the plan.
  package var offersConsistent = true
  /// Whether the others will follow this member, so that it gets a proof even without a repair.
  package var isNewest = false
  /// Name and peer URLs from the deployment, used if the data directory has none.
  package var member: MemberRecord?
  /// The flags of the server, as far as they are known.
  package var flags = ApplyFlags()

  /// The options that name the deployment, which advice must repeat.
  package var deploymentOptions: [String] = []
  /// The options that reach other hosts, which advice must repeat too.
  package var hostOptions: [String] = []

  /// Both kinds of options.
  package var carriedOptions: [String] { deploymentOptions + hostOptions }

  /// Creates the goal of losing as little as possible, or changes it.
  package init(_ change: (inout RepairGoal) -> Void = { _ in }) { change(&self) }

  /// Returns the command that plans it.
  ///
  /// - Parameters:
  ///   - paths: What is repaired, and then the other sources.
  ///   - layout: The parts of the first path, which may need `--wal-dir`.
  /// - Returns: The command.
  package func command(for paths: [String], in layout: DataDirLayout?) -> ShellCommand {
    ShellCommand(
      ["assay", "repair"] + paths + options + (layout?.logOption ?? []) + carriedOptions
    )
  }

  /// The options of `assay repair` that ask for it.
  package var options: [String] {
    let point: [String] =
      switch moment {
      case .end: []
      case .revision(let revision): ["--revision", "\(revision)"]
      case .index(let index): ["--index", "\(index)"]
      case .beforeDeletion(let key): ["--before-delete", BackendRow.argument(for: key)]
      }
    let urls = peerURLs.flatMap { member in (member.peerURLs ?? []).map { "\(member.name)=\($0)" } }
    var words: [String] = keptHistory.map { ["--keep", $0.rawValue] } ?? []
    if goesOnAlone { words.append("--alone") }
    if isConsistent { words.append("--consistent") }
    words += point
    if keepsRevision { words.append("--no-bump") }
    if !urls.isEmpty { words += ["--peer-urls", urls.joined(separator: ",")] }
    return words
  }
}
