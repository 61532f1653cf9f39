internal import ByteCoding
internal import DataDirCheck
internal import DataDirComparison
internal import DataDirReading
internal import DataDirRepair
internal import Deployments
internal import EtcdMessages
internal import SchemaFormat

/// Finds the members of a cluster, and the directory in which each one starts.
struct MemberSearch {
  /// The members, in the order of their directories.
  private(set) var seats: [Seat] = []
  /// Directories without a member id, or empty ones, of which no member is known.
  private(set) var unplaced: [String] = []
  private let outage: Outage
  /// The named directories in which etcd starts, as opposed to copies that were put aside.
  private let live: [MemberSite]

  /// Seats the directories of one history, and then those of the others, which must make way.
  ///
  /// `comparison` is nil for one path, and for one of several histories.
  init(_ outage: Outage, _ sites: [MemberSite], _ comparison: MembersReport?) {
    self.outage = outage
    let roots = outage.sites.filter { $0.kind == .dataDir && $0.root != nil }
    let positions = roots.map(\.directory) + outage.setting.gaps.empty
    live = roots.filter { site in !positions.contains { StrayData.isAside(site.directory, of: $0) }
    }
    let own = live.filter { site in sites.contains { $0.path == site.path } }
    let others = live.filter { site in !own.contains { $0.path == site.path } }
    seats = roster(sites, comparison).map {
      Seat(record: $0, site: directory(of: $0, among: own, comparison))
    }
    let bare = withoutID(own).filter {
      comparison == nil || outage.compared($0)?.member.isOfCluster == true
    }
    // If one directory is all that a history has, it is not that of a member whose files are named.
    if seats.count(where: \.isVoter) > 1 { seat(others) }
    place(comparison?.newestFirst(bare) ?? bare, hasEmpty: others.isEmpty)
    if !others.isEmpty {
      let ownUnplaced = unplaced
      seat(others)
      place(withoutID(others), hasEmpty: true)
      unplaced = ownUnplaced
    }
    // If each member has a directory, any other is a second copy.
    if !seats.isEmpty, seats.allSatisfy(\.isNamed) { unplaced = [] }
    // A removed member, or one that no list shows, is all there is if it was named alone.
    if outage.sites.count == 1, !seats.contains(where: \.isNamed) {
      unplaced = live.map(\.path) + outage.setting.gaps.empty
    }
    for position in seats.indices
    where seats[position].record.clientURLs.isEmpty && seats[position].isNamed {
      // Up to 3.5, only the WAL and the snapshots have the client URLs, and these may be lost.
      seats[position].record.clientURLs =
        outage.setting.supervision.starts[seats[position].directory]?.clientURLs ?? []
    }
    let folder = { (seat: Seat) in seat.title.split(separator: "/").last ?? "" }
    seats = seats.ordered { folder($0) < folder($1) }
  }

  /// Returns the members by the newest list; without any WAL, by the newest database.
  private func roster(_ sites: [MemberSite], _ comparison: MembersReport?) -> [MemberRecord] {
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

  /// Returns the directory whose WAL is that of a member; nil if there is none.
  private func directory(
    of record: MemberRecord,
    among own: [MemberSite],
    _ comparison: MembersReport?
  ) -> MemberSite? {
    let same = own.filter { $0.parts.owner?.isSame(as: record) == true }
    // A WAL that has lost all its entries lists no members, but still has the id of its own.
    let emptied = own.first {
      $0.parts.members.isEmpty && $0.parts.wal?.metadata?.nodeID == record.id
    }
    guard comparison != nil else {
      return same.first { $0.parts.owner?.id == record.id } ?? same.first ?? emptied
    }
    let seated = outage.sites.first {
      $0.kind == .dataDir && outage.compared($0)?.member.seat == record.id
    }
    guard let seated, !own.contains(where: { $0.path == seated.path }) else {
      return seated ?? emptied
    }
    // The newest files of the member lie where etcd does not look.
    return same.first ?? seated
  }

  private func withoutID(_ sites: [MemberSite]) -> [MemberSite] {
    sites.filter { site in
      site.parts.wal?.metadata == nil && !seats.contains { $0.site?.path == site.path }
    }
  }

  /// Seats directories of other histories by the address of their member.
  private mutating func seat(_ others: [MemberSite]) {
    for site in others where !seats.contains(where: { $0.site?.path == site.path }) {
      guard let owner = site.parts.owner else { continue }
      if let position = seats.firstIndex(where: { $0.record.isSame(as: owner) }) {
        // A supervisor starts the member on its own directory, whichever history is kept.
        let isDeployed = outage.setting.supervision.runs(site.directory)
        if !seats[position].isNamed || isDeployed { seats[position].site = site }
      } else if seats.contains(where: { seat in
        site.parts.members.contains { $0.isSame(as: seat.record) }
      }) {
        // After a forced start, this history no longer lists the members that went on without it.
        seats.append(Seat(record: owner, site: site, isListed: false))
      }
    }
  }

  /// Seats directories without a member id, and perhaps the empty ones.
  private mutating func place(_ directories: [MemberSite], hasEmpty: Bool) {
    let empty = hasEmpty ? outage.setting.gaps.empty : []
    var rest: [(path: String, site: MemberSite?)] = []
    for (path, site) in directories.map({ ($0.path, Optional($0)) }) + empty.map({ ($0, nil) }) {
      // A deployment tells which member it starts.
      let start = outage.setting.supervision.starts[site?.directory ?? path]
      let known = MemberRecord(id: 0, peerURLs: start?.peerURLs ?? [], name: start?.name ?? "")
      guard let position = seats.firstIndex(where: { !$0.isNamed && $0.record.isSame(as: known) })
      else {
        rest.append((path, site))
        continue
      }
      (seats[position].site, seats[position].emptyPath) = (site, site == nil ? path : nil)
    }
    unplaced = seats.place(rest)
  }
}

extension MemberRecord {
  /// Whether two records have their id, their name or their peer URLs in common.
  fileprivate func isSame(as other: MemberRecord) -> Bool {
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
