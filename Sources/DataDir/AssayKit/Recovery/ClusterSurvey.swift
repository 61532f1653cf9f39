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
  /// Directories with older files of a member that has a newer one.
  private(set) var leftovers: [MemberSite] = []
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
    findSeats()
    var oldLogs = ReplacedLogs()
    for place in seats.indices {
      seats[place].condition = try condition(of: seats[place], &oldLogs)
    }
    for place in seats.indices where isOutdated(seats[place]) { seats[place].condition = .lost }
  }

  /// What must be done before the files can be judged; nil for nothing.
  ///
  /// A member beside a quorum can be replaced without a planner.
  var preparation: RecoveryPlan? {
    let needsPlanner = !isSplit && (outage.sites.count == 1 || quorum != .kept)
    return obstacle ?? (needsPlanner ? Preparation(outage).missingReplay : nil)
  }

  var voters: [Seat] { seats.filter { $0.isVoter && $0.isListed } }
  /// The voters of which nothing is known.
  var unnamed: [Seat] { voters.filter(\.isUnnamed) }
  /// The directories in which etcd starts.
  var directories: [MemberSite] {
    let placed = seats.compactMap(\.site?.path) + unplaced
    return sites.filter { $0.root != nil && placed.contains($0.path) }
  }

  /// The facts that choose the plan.
  var situation: Situation {
    let isDamaged = directories.contains { unplaced.contains($0.path) && $0.needsRepair }
    return Situation(
      isBlocked: preparation != nil,
      isSplit: isSplit,
      needsWork: seats.contains { $0.isLost || $0.repair != nil } || isDamaged || isBehindOtherFiles
        || !outage.setting.gaps.empty.isEmpty || sites.count < outage.sites.count || !canServe,
      quorum: quorum,
      hasMemberFiles: !directories.isEmpty
    )
  }

  // MARK: Members and their directories

  private mutating func findSeats() {
    let live = LiveDirectories(outage)
    seats = roster.map { record in
      var seat = Seat(record: record)
      seat.site = live.directory(of: record, comparison)
      return seat
    }
    // After a forced start, this history no longer lists the members that went on without it.
    for site in live.all where !sites.contains(where: { $0.path == site.path }) {
      guard let owner = site.parts.owner, !seats.contains(where: { $0.record.isSame(as: owner) }),
        seats.contains(where: { seat in site.parts.members.contains { $0.isSame(as: seat.record) } }
        )
      else { continue }
      seats.append(Seat(record: owner, site: site, isListed: false))
    }
    seats = seats.ordered { $0.name < $1.name }
    let seated = seats.compactMap(\.site?.path)
    var bare = live.all.filter { $0.parts.wal?.metadata == nil && !seated.contains($0.path) }
    if let comparison {
      bare = comparison.newestFirst(bare.filter { outage.compared($0)?.member.isOfCluster == true })
    }
    if let known = outage.setting.goal.member,
      let first = bare.first(where: { $0.path == outage.reports[0].path }),
      let place = seats.firstIndex(where: { !$0.isNamed && $0.record.isSame(as: known) })
    {
      seats[place].site = first
      bare.removeAll { $0.path == first.path }
    }
    unplaced = seats.place(bare.map { ($0.path, $0) } + outage.setting.gaps.empty.map { ($0, nil) })
    // If each member has a directory, any other is a second copy.
    if !seats.isEmpty, seats.allSatisfy(\.isNamed) { unplaced = [] }
    // A removed member, or one that no list shows, is all there is if it was named alone.
    if outage.sites.count == 1, !seats.contains(where: \.isNamed) {
      unplaced = live.all.map(\.path) + outage.setting.gaps.empty
    }
    let used = seats.compactMap(\.site?.path) + unplaced
    leftovers = sites.filter {
      $0.kind == .dataDir && $0.report.verdict == .errors && !used.contains($0.path)
    }
    for place in seats.indices { completeClientURLs(of: place) }
  }

  /// The members by the newest list; without any WAL, by the newest database.
  private var roster: [MemberRecord] {
    if let comparison, !comparison.roster.isEmpty { return comparison.roster }
    let listing = sites.filter { !$0.parts.members.isEmpty }
    let newest =
      listing.first { $0.parts.owner != nil }
      ?? listing.max { $0.parts.backend?.revision ?? 0 < $1.parts.backend?.revision ?? 0 }
    let published = outage.comparison?.roster ?? []
    return (newest?.parts.members ?? []).filter(\.isPrintable).map { member in
      var member = member
      let known = published.first { $0.id == member.id }
      if member.name.isEmpty { member.name = known?.name ?? "" }
      if member.clientURLs.isEmpty { member.clientURLs = known?.clientURLs ?? [] }
      return member
    }.ordered { ($0.name, $0.id) < ($1.name, $1.id) }
  }

  /// Up to 3.5, only the WAL and the snapshots have the client URLs, and these may be lost.
  private mutating func completeClientURLs(of place: Int) {
    guard seats[place].record.clientURLs.isEmpty, seats[place].isNamed else { return }
    seats[place].record.clientURLs = outage.setting.supervision.clientURLs(
      of: seats[place].directory
    )
  }

  // MARK: Who can go on

  private mutating func condition(of seat: Seat, _ oldLogs: inout ReplacedLogs) throws
    -> Seat.Condition
  {
    guard let site = seat.site else {
      return seat.isNamed || outage.setting.areOthersLost ? .lost : .unnamed
    }
    let compared = comparison.flatMap { _ in outage.compared(site) }
    guard sites.contains(where: { $0.path == site.path }) else { return .lost }
    let isUnusable = compared.map { !$0.member.isSound && site.lossOfTornTail == nil } ?? false
    guard site.needsRepair || isUnusable else {
      return compared?.member.standing.isMember != false ? .sound : .lost
    }
    let others = sites.filter {
      $0.path != site.path && $0.report.givesRows
        && (comparison == nil || outage.compared($0)?.member.isOfCluster == true)
    }
    // One of several that would lose something is replaced, and needs no second result.
    let isOnlyVoter = voters.count == 1
    let found = try outage.repairs.offer(site.report, with: others.map(\.report), oldLogs: oldLogs)
    {
      $0.offersConsistent = isOnlyVoter
    }
    guard var offer = found else {
      return site.report.verdict == .errors || isUnusable ? .lost : .sound
    }
    let last = offer.prospect.lastIndex
    if comparison?.provesEnd != true, let torn = site.lossOfTornTail(refilledTo: last),
      offer.grade == .whole
    {
      // A power cut leaves a torn tail, but so does a copy that was cut short. Beside other damage
      // that is likely, and a voter must not come back without entries that it has acknowledged.
      let isDamaged = site.report.verdict == .errors || offer.prospect.actions.count > 1
      if isDamaged, outage.sites.count == 1, voters.count > 2 { return .lost }
      offer.step.losses.append(torn)
    }
    outage.repairs.keep(offer)
    guard offer.grade == .whole else { return .lost }
    if let compared, voters.count > 1,
      comparison?.keepsConfirmedEntries(compared.place, upTo: last) == false
    {
      return .lost
    }
    if let compared { comparison?.noteRepair(of: compared.place, upTo: last) }
    if seats.count > 1 { try oldLogs.note(offer.plan, outage.setting) }
    return .repairable(offer)
  }

  /// Returns the positions in the comparison of some members.
  private func places(_ seats: [Seat]) -> [Int] {
    seats.compactMap { $0.site.flatMap(outage.compared)?.place }
  }

  /// Whether a member has every committed entry, once it is repaired.
  func isComplete(_ seat: Seat) -> Bool {
    guard let comparison, let place = places([seat]).first else { return true }
    // A damaged member may have lost entries that only a backup still shows.
    let isDamaged = seats.contains { $0.site?.report.verdict == .errors }
    let backup = comparison.laterBackup.flatMap { $0.isProven && isDamaged ? $0.place : nil }
    // Running members are read one after the other, so under load the first always seems to lag.
    let commit = seat.isRunning ? comparison.committedIndexAtRest : comparison.committedIndex
    let kept = comparison.members[place].source?.keptIndex ?? 0
    return kept >= max(commit, backup.map { comparison.members[$0].lastIndex } ?? 0)
  }

  /// Whether a member must not start, because its old member list would let it lead a second cluster.
  private func isOutdated(_ seat: Seat) -> Bool {
    guard let comparison, seat.goesOn, !isComplete(seat), let place = places([seat]).first else {
      return false
    }
    let removed = comparison.members.indices.filter { comparison.members[$0].standing == .removed }
    let behind = places(seats.filter { !isComplete($0) }) + removed
    return comparison.electorate.hasOldList(place)
      && comparison.electorate.votes(for: place, among: behind) != nil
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
        places([seat]).first.flatMap { comparison.members[$0].source?.keptIndex }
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

  /// Whether the members that go on and the unnamed ones can elect a leader that has all entries.
  private var canServe: Bool {
    guard let comparison, voters.count > 1 else { return true }
    let (electorate, going) = (comparison.electorate, seats.filter(\.goesOn))
    let behind = places(going.filter { $0.isVoter && !isComplete($0) })
    guard !electorate.canElect(among: behind) else { return false }
    // After a kill, a WAL may have the removal of a member without its commit.
    let withWAL = going.filter(\.isIdentified)
    return !unnamed.isEmpty || withWAL.count < going.count || going.isEmpty
      || electorate.canServe(among: places(withWAL))
  }

  private var quorum: Situation.Quorum {
    let (going, needed) = (voters.count(where: \.goesOn), voters.count / 2 + 1)
    let isSafe = canServe && !isBehindOtherFiles
    if isSafe, going >= needed { return .kept }
    if unnamed.isEmpty { return .lost }
    let isAllRead = unplaced.isEmpty && outage.setting.gaps.unread.isEmpty
    // Nobody is given up on the word of a repaired member and of one that was not seen.
    let trusted =
      voters.contains(where: \.isLost) ? voters.count { $0.goesOn && $0.repair == nil } : going
    return isSafe && isAllRead && trusted + unnamed.count >= needed
      ? .keptWithUnnamed : .unknown
  }
}

extension MemberRecord {
  /// Whether two records have a name or their peer URLs in common.
  func isSame(as other: MemberRecord) -> Bool {
    id == other.id || !lacksPeerURL && Set(peerURLs ?? []) == Set(other.peerURLs ?? [])
      || !name.isEmpty && name == other.name
  }

  /// Whether its name and URLs are safe to print and to paste.
  fileprivate var isPrintable: Bool {
    ([name] + clientURLs + (peerURLs ?? [])).allSatisfy {
      $0.utf8.allSatisfy { (0x20...0x7e).contains($0) }
    }
  }
}
