internal import ByteCoding
internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirComparison
internal import DataDirReading
internal import DataDirRepair
internal import Findings
internal import SchemaFormat

/// Finds out which members there are, and which of them can go on.
///
/// It takes an ``Outage``, or one of its histories, and hands on the seats and the ``Situation``.
struct ClusterSurvey {
  let outage: Outage
  /// The paths that may give data: all, or those of one history.
  let sites: [MemberSite]
  /// The members.
  private(set) var seats: [Seat] = []
  /// Directories without a member id, or empty ones, of which no member is known.
  private(set) var unplaced: [String] = []
  /// The comparison, which knows what each repaired member has; nil for one path or one history.
  private(set) var comparison: MembersReport?
  private let obstacle: RecoveryPlan?
  private let isSplit: Bool

  /// Surveys all paths, or keeps one of their histories and gives up the others.
  ///
  /// - Throws: `FileError` if a file cannot be read a second time.
  init(_ outage: Outage, keeping history: Side? = nil) throws {
    self.outage = outage
    sites =
      history.map { $0.paths.compactMap { path in outage.sites.first { $0.path == path } } }
      ?? outage.sites
    comparison = history == nil ? outage.comparison : nil
    isSplit = history == nil && !outage.sides.isEmpty
    obstacle = history == nil ? Preparation(outage).plan : nil
    guard obstacle == nil, !isSplit else { return }
    let seating = MemberSearch(outage, sites, comparison)
    seats = seating.seats
    unplaced = seating.unplaced
    var oldLogs = ReplacedLogs()
    for position in seats.indices {
      seats[position].condition = try condition(of: seats[position], &oldLogs)
    }
    for position in seats.indices where isOutdated(seats[position]) {
      seats[position].condition = .lost
    }
    // Undo an assignment by elimination if the database may belong to a removed member.
    for position in seats.indices where seats[position].isByElimination {
      guard let path = seats[position].site?.path, outage.repairs.ownerless.contains(path),
        seats[position].isLost
      else { continue }
      unplaced.append(path)
      seats[position] = Seat(
        record: seats[position].record,
        condition: outage.setting.areOthersLost ? .lost : .unnamed
      )
    }
  }

  /// What must be done before the files can be judged; nil for nothing.
  ///
  /// If the other members have a quorum, a replacement needs no repair plan.
  var preparation: RecoveryPlan? {
    let needsPlanner = !isSplit && (outage.sites.count == 1 || quorum != .kept)
    return obstacle ?? (needsPlanner ? Preparation(outage).missingReplay : nil)
  }

  var voters: [Seat] { seats.filter { $0.isVoter && $0.isListed } }
  /// The voters of which nothing is known.
  var unnamed: [Seat] { voters.filter(\.isUnnamed) }
  /// Damaged directories with older files of a member that has a newer one.
  var leftovers: [MemberSite] {
    let reached =
      seats.compactMap { $0.site.flatMap(outage.compared)?.member.reachedIndex }.max() ?? 0
    // Before a history is chosen, no directory has its member.
    return sites.filter { site in
      !isSplit && site.kind == .dataDir && site.report.verdict == .errors
        && !unplaced.contains(site.path)
        && !seats.contains { $0.site?.path == site.path }
        && (site.parts.wal?.metadata != nil
          || outage.compared(site)?.member.reachedIndex ?? 0 < reached)
    }
  }

  /// Whether members must join one whose WAL lacks a write of its database, after a forced start.
  ///
  /// They would get only the WAL, and differ from it. A restore gives all of them the database.
  private var needsRestore: Bool {
    let going = voters.filter(\.goesOn)
    return going.count == 1 && voters.count == 1 && seats.contains(where: \.isLost)
      && going[0].site?.report.findings.contains { $0.problem == .overwrittenByForce } == true
  }

  /// The directories in which etcd starts, and with which a member may go on.
  var directories: [MemberSite] {
    if needsRestore { return [] }
    let placed = seats.compactMap(\.site?.path) + unplaced
    return sites.filter { $0.root != nil && placed.contains($0.path) }
  }

  /// The facts that choose the plan.
  var situation: Situation {
    // A member that its cluster has removed has the steps that add it again.
    let isDamaged = directories.contains { site in
      unplaced.contains(site.path) && site.needsRepair
        && !site.report.findings.flatMap(\.steps).contains(where: \.purpose.replacesMember)
    }
    return Situation(
      isBlocked: preparation != nil,
      isSplit: isSplit,
      needsWork: seats.contains { $0.isLost || $0.repair != nil } || isDamaged || isBehindOtherFiles
        || !outage.setting.gaps.empty.isEmpty || sites.count < outage.sites.count || !canServe,
      quorum: quorum,
      hasMemberFiles: !directories.isEmpty
    )
  }

  // MARK: Who can go on

  /// Judges a member, and notes its repair, on which the judgment of the others builds.
  private mutating func condition(of seat: Seat, _ oldLogs: inout ReplacedLogs) throws
    -> Seat.Condition
  {
    guard let site = seat.site else {
      return seat.isNamed || outage.setting.areOthersLost ? .lost : .unnamed
    }
    let compared = comparison.flatMap { _ in outage.compared(site) }
    // The directory is of a history that is given up.
    guard sites.contains(where: { $0.path == site.path }) else { return .lost }
    let isUnusable = compared.map { !$0.member.isSound && site.report.logEnd != .torn } ?? false
    guard site.needsRepair || isUnusable else {
      return compared?.member.standing.isMember != false ? .sound : .lost
    }
    let others = sites.filter {
      $0.path != site.path && $0.report.givesRows
        && (comparison == nil || outage.compared($0)?.member.isOfCluster == true)
    }
    // Only a single voter needs the `--consistent` plan: other members can be replaced.
    let isOnlyVoter = voters.count == 1
    let found = try outage.repairs.offer(site.report, with: others.map(\.report), oldLogs: oldLogs)
    {
      $0.offersConsistent = isOnlyVoter
    }
    guard let offer = found else {
      return site.report.verdict == .errors || isUnusable ? .lost : .sound
    }
    let last = offer.prospect.lastIndex
    outage.repairs.keep(offer)
    guard offer.losesNothing else { return .lost }
    if let compared, voters.count > 1,
      comparison?.keepsConfirmedEntries(compared.position, upTo: last) == false
    {
      return .lost
    }
    if let compared { comparison?.noteRepair(of: compared.position, upTo: last) }
    if seats.count > 1 { try oldLogs.note(offer.plan, outage.setting) }
    return .repairable(offer)
  }

  /// Returns the position of a member in the comparison; nil if it has no files.
  func position(of seat: Seat) -> Int? { seat.site.flatMap(outage.compared)?.position }

  private func positions(_ seats: [Seat]) -> [Int] { seats.compactMap(position) }

  /// Whether a member has every committed entry, once it is repaired.
  func isComplete(_ seat: Seat) -> Bool {
    guard let comparison, let position = position(of: seat) else { return true }
    // A damaged member may have lost entries that only a backup still shows.
    let isDamaged = seats.contains {
      $0.site.map { $0.needsRepair || $0.report.verdict == .errors } == true
    }
    let backup = comparison.laterBackup.flatMap { $0.isProven && isDamaged ? $0.position : nil }
    // Running members are read one after the other, so under load the first always seems to lag.
    let commit = seat.isRunning ? comparison.committedIndexAtRest : comparison.committedIndex
    let kept = comparison.members[position].source?.keptIndex ?? 0
    return kept >= max(commit, backup.map { comparison.members[$0].lastIndex } ?? 0)
  }

  /// Whether a member must not start, because its old member list would let it lead a second cluster.
  private func isOutdated(_ seat: Seat) -> Bool {
    guard let comparison, seat.goesOn, !isComplete(seat), let position = position(of: seat)
    else {
      return false
    }
    let removed = comparison.members.indices.filter { comparison.members[$0].standing == .removed }
    let behind = positions(seats.filter { !isComplete($0) }) + removed
    return comparison.electorate.hasOldList(position)
      && comparison.electorate.votes(for: position, among: behind) != nil
  }

  // MARK: Quorum

  /// Whether a backup, or a damaged member, shows writes that no member which goes on has.
  var isBehindOtherFiles: Bool {
    guard let comparison else { return false }
    let seated = comparison.members.filter { $0.seat != nil }
    let isEmpty = seated.contains(where: \.isSound) && seated.allSatisfy { $0.revision ?? 1 <= 1 }
    let isMended = voters.count == 1 && voters[0].repair != nil
    if let backup = comparison.laterBackup, !isMended,
      backup.isAheadOfQuorum || !backup.isProven && isEmpty
    {
      return true
    }
    let reached =
      seats.filter(\.goesOn).compactMap { seat in
        position(of: seat).flatMap { comparison.members[$0].source?.keptIndex }
      }.max() ?? 0
    let unused = sites.flatMap(\.report.findings).filter {
      $0.problem == .laterDatabase && $0.severity == .error
    }
    return !isMended
      && (comparison.laterMembers.filter(\.hasRows).map(\.index) + unused.compactMap(\.place.index))
        .contains {
          $0 > reached
        }
  }

  /// Whether the usable members can elect a leader, and only one with all committed entries.
  var canServe: Bool {
    guard let comparison, voters.count > 1 || voters.allSatisfy({ $0.repair == nil }) else {
      return true
    }
    let (electorate, going) = (comparison.electorate, seats.filter(\.goesOn))
    let behind = positions(going.filter { $0.isVoter && !isComplete($0) })
    guard voters.count == 1 || !electorate.canElect(among: behind) else { return false }
    // After a kill, a WAL may have the removal of a member without its commit.
    let withWAL = going.filter(\.isIdentified)
    return !unnamed.isEmpty || withWAL.count < going.count || going.isEmpty
      || electorate.canServe(among: positions(withWAL))
  }

  private var quorum: Situation.Quorum {
    let (going, needed) = (voters.count(where: \.goesOn), voters.count / 2 + 1)
    let isSafe = canServe && !isBehindOtherFiles && !needsRestore
    if isSafe, going >= needed { return .kept }
    if unnamed.isEmpty { return .lost }
    // Where one member was wiped, an unnamed one may have been too, and would vote for anybody.
    let mayTrustUnnamed =
      unplaced.isEmpty && outage.setting.gaps.unread.isEmpty
      && comparison?.members.contains(where: \.hasNewLog) != true
    // Replace a member only if undamaged and unnamed voters are a quorum without repaired ones.
    let trusted =
      voters.contains(where: \.isLost) ? voters.count { $0.goesOn && $0.repair == nil } : going
    // Do not replace a member whose files have committed entries that no usable member has.
    let hasAll =
      going == 0 || !voters.contains { $0.isLost && $0.site != nil }
      || voters.contains { $0.goesOn && isComplete($0) }
    return isSafe && mayTrustUnnamed && hasAll && trusted + unnamed.count >= needed
      ? .keptWithUnnamed : .unknown
  }
}
