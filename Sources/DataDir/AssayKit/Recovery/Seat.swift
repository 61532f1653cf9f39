internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import Findings
internal import RemoteFiles
internal import SchemaFormat

/// A member of the cluster, with the directory in which its etcd starts.
struct Seat {
  /// Whether the member can go on.
  enum Condition {
    /// It can, as it is.
    case sound
    /// It can after a repair that is proven to lose nothing.
    case repairable(RepairOffer)
    /// It needs the data of the others: its files are gone, beyond repair, or of another history.
    case lost
    /// Its directory was not named, so nothing is known.
    case unnamed
  }

  /// The member.
  var record: MemberRecord
  /// Its files; nil if it has none, or they were not named.
  var site: MemberSite?
  /// Its empty directory; nil if it has files, or none was named.
  var emptyPath: String?
  /// Whether the history that is kept counts it as a member.
  var isListed = true
  /// Whether no file and no name shows that the directory is that of this member.
  var isAssumed = false
  /// Whether it has the directory only because it is the one member without any.
  var isByElimination = false
  var condition = Condition.unnamed

  var name: String { record.shownName }
  var isVoter: Bool { !record.isLearner }
  var isNamed: Bool { site != nil || emptyPath != nil }
  /// Its data directory, or else etcd's default for it.
  var directory: String { site?.directory ?? emptyPath ?? "\(name).etcd" }
  /// How a sentence names it.
  var title: String { isNamed ? shown(site?.path ?? directory) : name }
  var isRunning: Bool { site?.report.isRunning == true }
  var isLost: Bool { if case .lost = condition { true } else { false } }
  var isUnnamed: Bool { if case .unnamed = condition { true } else { false } }
  var goesOn: Bool { !isLost && !isUnnamed }
  var repair: RepairOffer? { if case .repairable(let offer) = condition { offer } else { nil } }

  /// The host of its directory, or else that of its peer URL.
  var host: String? { RemotePath(directory)?.hostName ?? record.peerHosts.first }

  /// Whether its own files tell `member replace` which member it is.
  var isIdentified: Bool { site?.parts.owner?.id == record.id }

  /// Returns whether the name or the host of a path is that of this member.
  func isMeant(by path: String) -> Bool {
    let names = [record.name, record.name + ".etcd"]
    if let host = RemotePath(path)?.hostName, (record.peerHosts + names).contains(host) {
      return true
    }
    return path.split(separator: "/").contains { names.contains(String($0)) }
  }
}

extension [Seat] {
  /// Their names for a sentence.
  var titles: String { listed(map(\.title)) }

  /// Gives directories without a member id to the members that have no directory.
  ///
  /// A path may have the name of a member. If as many are left as members, those of this host are
  /// taken in order: a member that is set up anew can use any empty directory.
  ///
  /// - Returns: The paths that remain without a member.
  mutating func place(_ directories: [(path: String, site: MemberSite?)]) -> [String] {
    var rest = directories[...]
    func give(_ directory: (path: String, site: MemberSite?), to position: Int) {
      self[position].site = directory.site
      self[position].emptyPath = directory.site == nil ? directory.path : nil
      rest.removeAll { $0.path == directory.path }
    }
    for directory in directories {
      let meant = indices.filter { !self[$0].isNamed && self[$0].isMeant(by: directory.path) }
      if meant.count == 1 { give(directory, to: meant[0]) }
    }
    // A learner that has never started has no name, and no directory.
    let free = indices.filter {
      !self[$0].isNamed && (self[$0].isVoter || !self[$0].record.name.isEmpty)
    }
    let isLocal = rest.allSatisfy { RemotePath($0.path) == nil }
    if free.count == 1 && !rest.isEmpty || free.count == rest.count && isLocal {
      for (directory, position) in zip(rest, free) {
        give(directory, to: position)
        self[position].isAssumed = free.count > 1
        self[position].isByElimination = free.count == 1 && count > 1
      }
    }
    return rest.map(\.path)
  }
}

extension MemberRecord {
  /// The hosts of its peer URLs.
  fileprivate var peerHosts: [String] {
    (peerURLs ?? []).compactMap { url in
      guard let address = url.split(separator: "/").dropFirst().first else { return nil }
      return String(address[..<(address.lastIndex(of: ":") ?? address.endIndex)])
    }
  }
}

extension RemotePath {
  /// The host without the user and the port.
  fileprivate var hostName: String {
    let address = host.split(separator: "@").last ?? ""
    return String(
      address.hasPrefix("[") ? address.prefix { $0 != "]" } + "]" : address.prefix { $0 != ":" }
    )
  }
}
