internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import Environment
internal import EtcdMessages

extension MemberComparer {
  /// Finds the keys that only one directory, or only one history, has.
  ///
  /// A member that was restored or founded apart from the others is a history of its own as soon as
  /// it has such a key.
  func compareHistories(_ state: inout Comparison) throws {
    let trusted = state.grouping.places.filter { state.faults[$0] == nil }
    for place in state.members.indices where !trusted.contains(place) {
      guard state.seat(of: place) != nil else { continue }
      let keys = try ownKeys(of: [place], besides: [trusted], state)
      state.ownKeys[place] = keys
      let isApart =
        !state.grouping.places.contains(place)
        || state.members[place].lastEntry.term <= 1 && state.members[place].hasSoundDatabase
      if isApart, keys?.isEmpty != true { state.addRival(place) }
    }
    let groups = state.rivalGroups
    guard groups.count > 1, !state.grouping.places.isEmpty else { return }
    for group in groups {
      let members = group.map { state.members[$0] }
      state.report.histories.append(
        MembersReport.History(
          paths: members.map(\.path),
          lastIndex: members.map { max($0.lastEntry.index, $0.appliedIndex) }.max() ?? 0,
          revision: state.newestDatabase(of: group)?.database?.revision,
          ownKeys: try ownKeys(of: group, besides: groups.filter { $0 != group }, state)
        )
      )
    }
  }

  /// The keys of some directories that none of the other groups has in the same state, in order.
  ///
  /// - Returns: The keys; nil if a group has no database that can be read.
  private func ownKeys(of group: [Int], besides others: [[Int]], _ state: Comparison) throws
    -> [[UInt8]]?
  {
    var keys: Set<[UInt8]>?
    for other in others {
      guard var own = try rows(of: state.newestDatabase(of: group)),
        var theirs = try rows(of: state.newestDatabase(of: other))
      else { return nil }
      let differences = try KeyComparison(.all).run(&own, &theirs, progress: progress)
      let found = differences.filter { $0.before != nil }.map(\.key)
      keys = keys?.intersection(found) ?? Set(found)
    }
    return keys?.sorted { $0.lexicographicallyPrecedes($1) }
  }

  private func rows(of member: ComparedMember?) throws -> RowStream? {
    guard let path = member?.databasePath else { return nil }
    do {
      return try RowStream(try BoltBrowser(file: try fileSystem.open(path), path: path))
    } catch is BoltBrowserError {
      return nil
    }
  }
}

extension Comparison {
  /// Notes that a directory holds another history than the rest of the cluster.
  mutating func addRival(_ place: Int) {
    if rivals.isEmpty { rivals = [members.indices.filter(hasComparableRows)] }
    rivals.append([place])
  }

  /// The directories of each history, the most up to date first, in the order of the command line.
  fileprivate var rivalGroups: [[Int]] {
    rivals.indices.map { number in
      rivals[number].filter { place in !rivals[(number + 1)...].contains { $0.contains(place) } }
        .ordered { members[$0].lastEntry > members[$1].lastEntry }
    }
    .filter { !$0.isEmpty }.ordered { $0.min() ?? 0 < $1.min() ?? 0 }
  }

  /// The one of some directories whose database has come furthest; nil if none is whole.
  fileprivate func newestDatabase(of places: [Int]) -> ComparedMember? {
    places.map { members[$0] }.filter { $0.database?.isWhole == true }
      .max { ($0.database?.revision ?? 0) < ($1.database?.revision ?? 0) }
  }
}
