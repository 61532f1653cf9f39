internal import ByteCoding
internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirReading
internal import EtcdMessages
internal import Findings
internal import SchemaFormat

/// Commands that replace a member of a running cluster.
///
/// The old member is removed before the new one is added, so that the quorum does not grow.
///
/// > Source: etcd's operations guide, "Runtime reconfiguration".
struct ReplacementCommands: Sendable {
  /// The planner, which knows the members and their directories.
  let planner: RecoveryPlanner
  /// Client URLs of the running members.
  let endpoints: [String]

  /// The commands for one member, in the order to run them.
  func steps(for member: MemberRecord) -> [RecoveryStep] {
    let control: ShellCommand = ["etcdctl", "--endpoints=" + endpoints.joined(separator: ",")]
    let urls = (member.peerURLs ?? []).joined(separator: ",")
    let learner = member.isLearner ? ["--learner"] : []
    let name = member.shownName
    let directory = planner.directory(of: member)
    var steps = [
      RecoveryStep(
        control.adding(["member", "remove", member.idText]),
        .removeMember(name: name)
      )
    ]
    if planner.hasDirectory(member) { steps.append(planner.moveStep(member, directory)) }
    steps.append(
      RecoveryStep(
        control.adding(["member", "add", name, "--peer-urls=" + urls] + learner),
        .addMember(name: name),
        hints: [.repeatUntilHealthy]
      )
    )
    steps.append(
      RecoveryStep(
        planner.startCommand(member, directory: directory),
        .startNewMember(name: name)
      )
    )
    return steps
  }
}

/// Commands that start a member with an empty directory, if only one member is left and there is no
/// quorum.
///
/// With `--initial-cluster-state existing`, the member gets its old id from the running member, and
/// then the data. This is safe only because no other member with a longer log is running.
///
/// > Source: `server/etcdserver/server.go`, `NewServer`, the case of no log and an existing cluster.
struct FillCommands: Sendable {
  /// The planner, which knows the members and their directories.
  let planner: RecoveryPlanner

  /// The commands for one member, in the order to run them.
  func steps(for member: MemberRecord) -> [RecoveryStep] {
    let name = member.shownName
    let directory = planner.directory(of: member)
    let start = RecoveryStep(
      planner.startCommand(member, directory: directory),
      .startEmptyMember(name: name)
    )
    guard planner.hasDirectory(member) else { return [start] }
    return [planner.moveStep(member, directory), start]
  }
}

/// Commands that restore a new cluster from one database.
///
/// > Source: etcd's operations guide, "Disaster recovery"; formats.md §4.4.
struct RestoreCommands: Sendable {
  /// The planner, which knows the members and their directories.
  let planner: RecoveryPlanner
  /// The directory to restore from.
  let source: RecoverySource

  /// The commands, in the order to run them.
  var steps: [RecoveryStep] {
    let database = planner.members[source.place].databasePath
    let voters = planner.grouping.roster.voters
    let site = planner.members[source.place].site
    let restored = voters.map { voter in
      RecoveryStep(
        planner.commands(for: voter, among: voters, in: planner.directory(of: voter) + ".new")
          .restore(database, with: site.restoreTool, token: "restored-at-\(source.keptIndex)"),
        .restoreMember(name: voter.shownName),
        loses: source.loss
      )
    }
    let placed = voters.flatMap { voter in
      let directory = planner.directory(of: voter)
      let move = planner.hasDirectory(voter) ? [planner.moveStep(voter, directory)] : []
      return move + [
        RecoveryStep(["mv", directory + ".new", directory], .placeMember(name: voter.shownName))
      ]
    }
    return restored + placed
  }
}

extension RecoveryPlanner {
  /// Whether the command line has a directory of the member.
  func hasDirectory(_ member: MemberRecord) -> Bool { givenDirectory(of: member) != nil }

  /// The directory of a member: the one from the command line, or etcd's default.
  func directory(of member: MemberRecord) -> String {
    givenDirectory(of: member) ?? "\(member.shownName).etcd"
  }

  private func givenDirectory(of member: MemberRecord) -> String? {
    let own = place(of: member) ?? strayPlace(of: member) ?? foreignPlace(at: member)
    return own.map { members[$0].path.withoutSlash }
  }

  /// The directory of a member whose log has another history.
  private func strayPlace(of member: MemberRecord) -> Int? {
    members.indices.first { place in
      grouping.standings[place] == .otherHistory && members[place].identity?.nodeID == member.id
    }
  }

  /// The directory of another cluster's member that has the same peer URL.
  private func foreignPlace(at member: MemberRecord) -> Int? {
    members.indices.first { place in
      guard case .foreign = grouping.standings[place], let id = members[place].identity?.nodeID
      else { return false }
      let other = ClusterRoster([members[place]]).member(id)
      return !Set(other?.peerURLs ?? []).isDisjoint(with: member.peerURLs ?? [])
    }
  }

  /// Moves the old directory of a member aside.
  func moveStep(_ member: MemberRecord, _ directory: String) -> RecoveryStep {
    RecoveryStep(["mv", directory, directory + ".old"], .keepDirectory(member: member.shownName))
  }

  /// The command that starts a member with an empty directory in an existing cluster.
  func startCommand(_ member: MemberRecord, directory: String) -> ShellCommand {
    commands(for: member, among: grouping.roster.members, in: directory).startAsNewMember
  }

  /// Commands for a member, in which members without a name have their id instead.
  func commands(
    for member: MemberRecord,
    among cluster: [MemberRecord],
    in directory: String
  ) -> MemberCommands {
    func named(_ member: MemberRecord) -> MemberRecord {
      var member = member
      member.name = member.shownName
      return member
    }
    return MemberCommands(member: named(member), cluster: cluster.map(named), directory: directory)
  }
}

extension ComparedMember {
  /// Path of the database to open.
  var databasePath: String { parts.layout.database?.path ?? path }
}

extension String {
  /// The path without a slash at its end.
  var withoutSlash: String {
    var path = self[...]
    while path.count > 1, path.last == "/" { path = path.dropLast() }
    return String(path)
  }
}
