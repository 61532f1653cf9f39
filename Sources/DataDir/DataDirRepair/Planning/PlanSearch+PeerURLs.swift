internal import DataDirCheck
internal import EtcdMessages
internal import SchemaFormat

// etcd keeps the peer URLs of all members, and changes them only with a quorum. Members whose hosts
// have moved do not find each other, so they have no quorum. Their URLs can then be changed only in
// their files: in the database, and in the membership with which the log begins.

extension PlanSearch {
  /// Returns a membership with the new peer URLs.
  ///
  /// - Parameters:
  ///   - membership: The membership after the last entry that the database has applied.
  ///   - index: Index of that entry.
  /// - Returns: The new membership, and the step that makes it; nil if no URL is to change.
  /// - Throws: ``RepairRefusal`` if that is not possible.
  func moved(
    _ membership: Membership,
    at index: UInt64
  ) throws(RepairRefusal) -> (Membership, RepairStep)? {
    guard !peerURLs.isEmpty else { return nil }
    var result = membership
    for member in peerURLs {
      let place = result.members.firstIndex { $0.name == member.name || $0.idText == member.name }
      guard let place else {
        // A member has no name before its first start.
        let known = result.members.map { other in
          let urls = (other.peerURLs ?? []).joined(separator: " ")
          return "\(other.name.isEmpty ? other.idText : other.name) at \(urls)"
        }
        throw .noSuchMember(member.name, known: known)
      }
      result.members[place].peerURLs = member.peerURLs
    }
    var owners: [String: String] = [:]
    for member in result.members {
      for url in member.peerURLs ?? [] {
        if let other = owners.updateValue(member.idText, forKey: url) {
          throw .urlTaken(url, members: [other, member.idText])
        }
      }
    }
    // The server would apply it again, and take the URLs from it.
    let later = parts.wal?.keptEntries.first { entry in
      guard entry.index > index else { return false }
      return switch entry.payload {
      case .confChange, .confChangeV2: true
      case .empty, .request, .v2: false
      }
    }
    if let later { throw .membersChange(index: later.index) }
    return (result, .movePeers(peerURLs.map(\.name)))
  }
}
