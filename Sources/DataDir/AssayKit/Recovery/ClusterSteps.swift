internal import ByteCoding
internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirComparison
internal import DataDirReading
internal import Findings
internal import RemoteFiles
internal import SchemaFormat

/// The commands that start, replace and restore the members of a survey; it decides nothing.
///
/// > Source: etcd's operations guide, "Runtime reconfiguration" and "Disaster recovery".
struct ClusterSteps {
  private let survey: ClusterSurvey
  private var gaps: PathGaps { survey.outage.setting.gaps }

  init(_ survey: ClusterSurvey) { self.survey = survey }

  /// Starts those of some members that do not run, and waits until they serve and agree.
  ///
  /// - Parameters:
  ///   - seats: The members that are to serve.
  ///   - changed: The directories that earlier steps have stopped.
  /// - Returns: The steps; none for an archive, or for files where etcd does not look.
  func start(_ seats: [Seat], changed: [String]) -> [RecoveryStep] {
    let isStartable = seats.allSatisfy { seat in
      seat.site.map { $0.root != nil && !survey.outage.setting.isPacked($0.path) } ?? true
    }
    guard isStartable, !seats.isEmpty else { return [] }
    let stopped = seats.filter { !$0.isRunning || changed.contains($0.directory) }
    return stopped.map { commands($0, seats).restart(log: logOption($0)) } + wait(for: seats)
  }

  /// The same for members that keep their WALs, in an order in which no entry is dropped.
  func startInOrder(_ seats: [Seat], changed: [String]) -> [RecoveryStep] {
    let order = StartOrder(of: seats, in: survey)
    let steps = start(seats, changed: changed)
    guard !order.first.isEmpty, !steps.isEmpty else { return steps }
    let isFirst = { (step: RecoveryStep) in order.first.contains { $0.directory == step.directory }
    }
    var waiting = wait(for: order.first)
    waiting[0].hints.append(.othersStartLater(newest: order.newest.titles))
    return steps.filter(isFirst) + waiting + steps.filter { !isFirst($0) }
  }

  /// Sets the files of members aside, so that they cannot vote or serve.
  func setAside(_ seats: [Seat], loses losses: [DataLoss]) -> [RecoveryStep] {
    seats.compactMap { seat in
      seat.site.map {
        .setAside(
          $0.parts.layout,
          endingAt: $0.lastEntry,
          .setAside(member: seat.name),
          loses: losses
        )
      }
    }
  }

  /// Adds members anew, one after the other, and waits for each.
  ///
  /// - Parameters:
  ///   - joining: The members; what each loses goes with it.
  ///   - serving: The members that run.
  ///   - aside: The directories that earlier steps have set aside.
  ///   - areListed: Whether the cluster still counts these members.
  /// - Returns: The steps.
  func join(
    _ joining: [(seat: Seat, losses: [DataLoss])],
    _ serving: [Seat],
    aside: [String],
    areListed: Bool
  ) -> [RecoveryStep] {
    let control = control(of: serving.filter(\.isVoter))
    // etcd adds no member while another voter is down, so the later ones are removed first.
    let (voters, learners) = (joining.filter(\.seat.isVoter), joining.filter { !$0.seat.isVoter })
    var steps = voters.dropFirst().filter { areListed && $0.seat.isListed }.map { seat, _ in
      let command = control.command.adding(["member", "remove", seat.record.idText])
      return RecoveryStep(command, .removeMember(name: seat.name), hints: control.hints).beside(
        clientHost(serving)
      )
    }
    var cluster = serving
    // A rebuilt cluster has no learners; a note tells the operator to add them.
    let waiting = areListed ? learners : []
    cluster += waiting.map(\.seat)
    for (seat, losses) in voters + waiting {
      if seat.isVoter { cluster.append(seat) }
      steps += makeDirectory(seat)
      var new = NewMember(
        member: withClientURLs(seat),
        cluster: cluster.map(\.record).ordered { $0.id < $1.id },
        directory: seat.directory,
        log: logOption(seat),
        losses: losses
      )
      new.isKnown = seat.isIdentified && !aside.contains(seat.directory)
      new.isAssumed = seat.isAssumed
      steps += new.replacing(control) + wait(for: cluster.filter { !$0.isUnnamed })
    }
    return steps
  }

  /// Writes each voter of a new cluster from a database or a directory, and starts them.
  func restore(_ source: String, as voters: [Seat], options: [String], loses losses: [DataLoss])
    -> [RecoveryStep]
  {
    let revision = survey.outage.sites.compactMap(\.parts.backend?.revision).max() ?? 0
    let steps =
      voters.flatMap(makeDirectory)
      // A member that is the source of the others comes last.
      + voters.ordered { $0.directory != source && $1.directory == source }.map { seat in
        let hasFiles = seat.site != nil || gaps.setAside.contains(seat.directory)
        let command = commands(seat, voters)
          .restore(source, token: "restored-at-\(revision)", above: revision)
          .adding(options + (hasFiles ? ["--in-place"] + (seat.site?.replacedLogOption ?? []) : []))
        let hints: [RecoveryStep.Hint] = seat.isAssumed ? [.checkOwner] : []
        return RecoveryStep(command, .restoreMember(name: seat.name), hints: hints, loses: losses)
          .on(seat.directory)
      }
    return steps + start(voters, changed: voters.map(\.directory))
  }

  private func makeDirectory(_ seat: Seat) -> [RecoveryStep] {
    guard !seat.isNamed || gaps.missing.contains(seat.directory) else { return [] }
    let hints: [RecoveryStep.Hint] = seat.isNamed ? [] : [.useOwnDirectory]
    return [
      RecoveryStep(["mkdir", "-p", seat.directory], .makeDirectory, hints: hints).on(seat.directory)
    ]
  }

  /// A learner answers no such request, so the voters stand for it.
  private func wait(for seats: [Seat]) -> [RecoveryStep] {
    let voters = seats.filter(\.isVoter)
    let control = control(of: voters.isEmpty ? survey.voters : voters)
    let command = ShellCommand(["assay", "member", "wait"] + control.options)
    return [
      RecoveryStep(command, .waitUntilServing, hints: control.hints).beside(clientHost(seats))
    ]
  }

  /// Returns the directory on whose host a client has certificates and reaches the members; nil for here.
  private func clientHost(_ seats: [Seat]) -> String? {
    let (supervision, named) = (survey.outage.setting.supervision, seats.filter(\.isNamed))
    if let deployed = named.first(where: { supervision.runs($0.directory) }) {
      return deployed.directory
    }
    let isFar = { (seat: Seat) in
      RemotePath(seat.directory) != nil && seat.site?.report.origin?.isConnected != false
    }
    return supervision.named == nil && named.allSatisfy(isFar) ? named.first?.directory : nil
  }

  private func commands(_ seat: Seat, _ cluster: [Seat]) -> MemberCommands {
    MemberCommands(
      member: withClientURLs(seat),
      cluster: cluster.map(\.record),
      directory: seat.directory
    )
  }

  private func logOption(_ seat: Seat) -> [String] { seat.site?.parts.layout.logOption ?? [] }

  /// A member that the plan starts by hand gets etcd's usual client port, if no file shows another.
  private func withClientURLs(_ seat: Seat) -> MemberRecord {
    var record = seat.record
    if record.clientURLs.isEmpty, !seat.isUnnamed, !seat.isRunning {
      record.clientURLs = (record.peerURLs ?? []).compactMap(MemberCommands.clientURL)
    }
    return record
  }

  /// Returns the client options for some members; the newest database shows if auth is on.
  func control(of seats: [Seat]) -> Control {
    let newest = survey.sites.max {
      $0.parts.backend?.consistentIndex ?? 0 < $1.parts.backend?.consistentIndex ?? 0
    }
    return newest?.control(of: seats.map(withClientURLs), hasPlaceholder: true)
      ?? Control(options: [])
  }
}
