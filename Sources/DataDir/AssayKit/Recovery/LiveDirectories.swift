internal import DataDirCheck
internal import DataDirComparison
internal import DataDirReading
internal import EtcdMessages
internal import SchemaFormat

/// The named directories in which etcd starts, as opposed to copies that were put aside.
struct LiveDirectories {
  /// These directories, in the order of the command line.
  let all: [MemberSite]
  private let outage: Outage

  init(_ outage: Outage) {
    self.outage = outage
    let roots = outage.sites.filter { $0.kind == .dataDir && $0.root != nil }
    let places = roots.map(\.directory) + outage.setting.gaps.empty
    all = roots.filter { site in !places.contains { StrayData.isAside(site.directory, of: $0) } }
  }

  /// Returns the directory of a member; nil if no WAL shows one.
  ///
  /// Without a comparison it may be of another cluster, whose member has the same address.
  func directory(of record: MemberRecord, _ comparison: MembersReport?) -> MemberSite? {
    let same = all.filter { $0.parts.owner?.isSame(as: record) == true }
    guard comparison != nil else {
      return all.first { $0.parts.wal?.metadata?.nodeID == record.id && $0.parts.owner != nil }
        ?? same.first
    }
    let seated = outage.sites.first {
      $0.kind == .dataDir && outage.compared($0)?.member.seat == record.id
    }
    guard let seated, !all.contains(where: { $0.path == seated.path }) else { return seated }
    // The newest files of the member lie where etcd does not look.
    return same.first ?? seated
  }
}
