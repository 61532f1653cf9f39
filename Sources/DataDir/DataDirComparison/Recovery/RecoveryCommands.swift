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
    var steps = [
      RecoveryStep(
        control.adding(["member", "remove", member.idText]),
        .removeMember(name: name)
      )
    ]
    steps += planner.setAside(member)
    steps.append(
      RecoveryStep(
        control.adding(["member", "add", name, "--peer-urls=" + urls] + learner),
        .addMember(name: name),
        hints: [.repeatUntilHealthy]
      )
    )
    return steps + planner.join(member, .startNewMember(name: name))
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
    planner.setAside(member) + planner.join(member, .startEmptyMember(name: member.shownName))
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
    // A restore in place moves the database that the others are made from.
    let isLast = { (voter: MemberRecord) in planner.givenPlace(of: voter) == source.place }
    return (voters.filter { !isLast($0) } + voters.filter(isLast)).map { voter in
      let directory = planner.directory(of: voter)
      let old = planner.givenPlace(of: voter).map { planner.members[$0].parts.layout }
      let command = planner.commands(for: voter, among: voters, in: directory)
        .restore(database, replacing: old, token: "restored-at-\(source.keptIndex)")
      return RecoveryStep(command, .restoreMember(name: voter.shownName), loses: source.loss)
        .on(old == nil ? nil : directory)
    }
  }
}

extension RecoveryPlanner {
  /// Whether the command line has a directory of the member.
  func hasDirectory(_ member: MemberRecord) -> Bool { givenPlace(of: member) != nil }

  /// The directory of a member: the one from the command line, or etcd's default.
  func directory(of member: MemberRecord) -> String {
    givenPlace(of: member).map { members[$0].site.root ?? members[$0].path.withoutSlash }
      ?? "\(member.shownName).etcd"
  }

  /// Position of a member's directory on the command line; nil if it has none there.
  func givenPlace(of member: MemberRecord) -> Int? {
    place(of: member) ?? strayPlace(of: member) ?? foreignPlace(at: member)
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

  /// Sets the old files of a member aside; no step if it has no directory.
  func setAside(_ member: MemberRecord) -> [RecoveryStep] {
    guard let place = givenPlace(of: member) else { return [] }
    return [.setAside(members[place].parts.layout, .setAside(member: member.shownName))]
  }

  /// Starts a member with an empty directory in an existing cluster.
  func join(_ member: MemberRecord, _ purpose: Purpose) -> [RecoveryStep] {
    commands(for: member, among: grouping.roster.members, in: directory(of: member))
      .join(purpose, isSetAside: hasDirectory(member))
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
