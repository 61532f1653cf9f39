internal import ByteCoding
internal import DataDirCheck
internal import EtcdMessages
internal import SchemaFormat
internal import SnapFormat

/// The members of a cluster, from the directory with the newest membership.
struct ClusterRoster: Sendable {
  /// Members in name order, with the URLs that are known.
  private(set) var members: [MemberRecord] = []
  /// Ids of removed members, which can never be used again.
  private(set) var removed: Set<UInt64> = []

  /// Members with a vote.
  var voters: [MemberRecord] { members.filter { !$0.isLearner } }
  /// Number of members in a quorum.
  var quorumCount: Int { voters.count / 2 + 1 }

  /// The member with an id; nil if there is none.
  func member(_ id: UInt64) -> MemberRecord? { members.first { $0.id == id } }

  /// Takes the membership from the directory that knows it for the highest committed index.
  init(_ directories: [ComparedMember]) {
    let newestFirst = directories.ordered { $0.membershipRank > $1.membershipRank }
    for directory in newestFirst {
      let state = directory.parts.membership(at: directory.membershipRank.index)
      guard !state.members.isEmpty else { continue }
      (members, removed) = (state.members, Set(state.removed))
      takeLastRemoval(of: directory, among: directories)
      break
    }
    let published = newestFirst.flatMap(\.publishedRecords)
    for position in members.indices {
      let own = published.filter { $0.id == members[position].id }
      if members[position].name.isEmpty {
        members[position].name = own.first { !$0.name.isEmpty }?.name ?? ""
      }
      if members[position].clientURLs.isEmpty {
        members[position].clientURLs = own.first { !$0.clientURLs.isEmpty }?.clientURLs ?? []
      }
      if members[position].peerURLs == nil {
        members[position].peerURLs = own.first { $0.peerURLs != nil }?.peerURLs
      }
    }
    // Names and URLs are printed and become part of commands, so unsafe ones are removed.
    for position in members.indices {
      if !members[position].name.isPlain { members[position].name = "" }
      members[position].clientURLs.removeAll { !$0.isPlain }
      members[position].peerURLs?.removeAll { !$0.isPlain }
    }
    members = members.ordered { ($0.name, $0.id) < ($1.name, $1.id) }
  }

  /// Applies member removals that are in the WALs of a quorum, but not yet marked as committed.
  private mutating func takeLastRemoval(of newest: ComparedMember, among all: [ComparedMember]) {
    for entry in newest.log?.keptEntries ?? [] where entry.index > newest.committedIndex {
      guard case .confChange(let change) = entry.payload, change.type == .removeNode else {
        continue
      }
      let holders = all.filter { $0.log?.term(at: entry.index) == entry.term }
      let ids = Set(holders.compactMap(\.identity?.nodeID))
      guard voters.count > 1, voters.count(where: { ids.contains($0.id) }) >= quorumCount else {
        return
      }
      members.removeAll { $0.id == change.nodeID }
      removed.insert(change.nodeID)
    }
  }
}

extension String {
  /// Whether the text has only visible ASCII characters, so that it is safe to print and to paste.
  fileprivate var isPlain: Bool { utf8.allSatisfy { (0x21...0x7e).contains($0) } }
}

extension ComparedMember {
  /// Sort key: whether its files belong together, then the last committed entry with known members.
  fileprivate var membershipRank: (Int, index: UInt64) {
    (hasForeignDatabase ? 0 : 1, max(min(committedIndex, parts.lastIndexWithMembers), appliedIndex))
  }

  /// Names and client URLs that members published, the latest first.
  fileprivate var publishedRecords: [MemberRecord] {
    let entries = (log?.keptEntries ?? []).reversed().compactMap(\.payload.publishedRecord)
    return entries + (database?.memberRows ?? []) + (parts.snap?.loaded?.membership?.members ?? [])
  }
}
