package import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import SchemaFormat

/// Which source lies on which branch of which history, and where the branches fork.
package struct HistoryTree: Sendable {
  /// A source on a branch.
  package struct Stop: Sendable {
    /// Its path, as it was given.
    package let path: String
    /// The revision of its database; nil if it has none.
    package let revision: Int64?
    /// Index of the last entry of its log; nil if it has none.
    package let lastIndex: UInt64?
    /// Whether its database and its WAL have diverged; the tree then shows only one of them.
    fileprivate let isSplit: Bool
    /// Whether the database has no row, and the WAL has only bootstrap entries.
    fileprivate let isBlank: Bool
    /// What it can give to the first source; nil for that one.
    package let help: String?
  }

  /// Sources that all agree, and the ways on which others have gone on from them.
  package struct Branch: Sendable {
    /// The sources, the oldest first.
    package fileprivate(set) var stops: [Stop] = []
    /// The last revision that the later branches are known to share; nil if no row shows one.
    package fileprivate(set) var forkRevision: Int64?
    /// The later branches; none, or at least two.
    package fileprivate(set) var branches: [Branch] = []
  }

  /// The unrelated histories: they share no log entry and no database row.
  package private(set) var roots: [Branch] = []
  private var stops: [Stop] = []
  /// For each source, its relation to each earlier one.
  private var relations: [[SourceRelation]] = []
  /// The backups from which the first source is proven to be restored.
  private var origins: Set<Int> = []

  /// Compares each pair of sources; nil if there are fewer than two.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  /// - Complexity: O(*n*) in the rows and entries, for each pair of sources
  package init?(_ sources: [SourceReader]) throws {
    guard sources.count > 1 else { return nil }
    let related = try RelatedSources(sources[0], Array(sources.dropFirst()))
    for (position, source) in sources.enumerated() {
      let relative = position == 0 ? nil : related.relatives[position - 1]
      let later = try sources[..<position].dropFirst().map { try SourceRelation($0, source) }
      let first =
        relative?.rivalPath == nil ? relative?.relation : try SourceRelation(sources[0], source)
      if relative?.use == .origin(isProven: true) { origins.insert(position) }
      relations.append([first].compactMap { $0 } + later)
      stops.append(
        Stop(
          path: source.path,
          revision: source.report?.parts?.backend == nil ? nil : try source.revision(),
          lastIndex: try source.log().runs.last?.upperBound,
          isSplit: source.damage.hasOtherHistory,
          isBlank: try source.isBlank() && source.log().runs.allSatisfy { $0.lowerBound == 1 },
          help: try relative.map { try $0.help(for: sources[0]) }
        )
      )
    }
    roots = groups(of: Array(sources.indices)) { [.same, .forked].contains($0.kind) }.map(branch)
  }

  /// Returns whether the sources at two paths have forked, or are unrelated.
  package func conflict(_ one: String, _ other: String) -> Bool {
    let positions = stops.indices.filter { [one, other].contains(stops[$0].path) }
    return positions.count == 2 && relation(positions[0], positions[1]).isConflict
  }

  private func relation(_ one: Int, _ other: Int) -> SourceRelation {
    relations[max(one, other)][min(one, other)]
  }

  /// Divides sources into the groups within which a relation leads from each to each.
  private func groups(of positions: [Int], by isLinked: (SourceRelation) -> Bool) -> [[Int]] {
    var groups: [[Int]] = []
    for position in positions {
      let linked = groups.indices.filter {
        groups[$0].contains { isLinked(relation($0, position)) }
      }
      let joined = linked.flatMap { groups[$0] } + [position]
      for number in linked.reversed() { groups.remove(at: number) }
      groups.insert(joined.sorted(), at: linked.first ?? groups.count)
    }
    return groups
  }

  /// Puts the sources from before the first fork on the trunk, and divides the rest.
  private func branch(_ positions: [Int]) -> Branch {
    func conflicts(_ position: Int) -> [SourceRelation] {
      positions.filter { $0 != position }.map { relation($0, position) }.filter(\.isConflict)
    }
    var branch = Branch()
    branch.forkRevision = positions.flatMap(conflicts).compactMap(\.sharedRevision).min()
    var ways = ways(
      of: positions.filter { !conflicts($0).isEmpty },
      after: branch.forkRevision ?? 0
    )
    for position in positions where conflicts(position).isEmpty {
      let own = ways.indices.filter { ways[$0].contains { relation($0, position).sharesLog } }
      if ways.count == 2, own.count == 1, origins.contains(position), ways[1 - own[0]].contains(0) {
        // One branch has gone on from this backup, and the other was restored from it.
        branch.stops.append(stops[position])
        branch.forkRevision = [branch.forkRevision, stops[position].revision].compactMap { $0 }
          .max()
      } else if own.count == 1, stops[position].revision ?? .max > branch.forkRevision ?? 0 {
        ways[own[0]].append(position)
      } else {
        branch.stops.append(stops[position])
      }
    }
    branch.stops = branch.stops.ordered {
      ($0.revision ?? .max, $0.lastIndex ?? 0) < ($1.revision ?? .max, $1.lastIndex ?? 0)
    }
    branch.branches = ways.map { self.branch($0.sorted()) }
    return branch
  }

  /// Groups the sources that went on together after a fork; one WAL is the strongest sign of that.
  private func ways(of positions: [Int], after fork: Int64) -> [[Int]] {
    var ways = positions.map { [$0] }
    let links: [(SourceRelation) -> Bool] = [
      \.sharesLog, { $0.kind == .same || $0.kind == .forked },
    ]
    for isLinked in links {
      for later in ways.indices.reversed() {
        let earlier = ways[..<later].firstIndex { way in
          let all = way.flatMap { one in ways[later].map { relation(one, $0) } }
          return all.contains(where: isLinked)
            && !all.contains { $0.isConflict && $0.sharedRevision ?? 0 <= fork }
        }
        guard let earlier else { continue }
        let joined = ways.remove(at: later)
        ways[earlier] += joined
      }
    }
    return ways
  }
}

extension RelatedSource {
  /// What it can give to the first source, as a clause.
  fileprivate func help(for own: SourceReader) throws -> String {
    if let remark { return remark }
    if isAssumed {
      return "it may be of this history: nothing in \(shown(own.path)) can be compared"
    }
    guard use == .everything else { return "\(shown(own.path)) was restored from it" }
    let (first, end) = (try own.log().runs.first?.lowerBound, source.consistentIndex ?? 0)
    guard source.layout.isSealable, let first else { return "the same history" }
    return end >= first - 1
      ? "the same history, and it reaches into the WAL of \(shown(own.path))"
      : "the same history, but it ends before the WAL of \(shown(own.path)) begins"
  }
}

extension HistoryTree {
  /// The tree as lines of text; none is indented by two spaces, which mark a command.
  package var lines: [String] {
    let all = histories
    return all.enumerated().flatMap { position, root in
      (all.count > 1
        ? ["history \(position + 1) of \(all.count)"]
        : [root.branches.isEmpty ? unforkedText : "one history that forks"])
        + lines(of: root, first: "", then: "")
    } + [emptyText].compactMap { $0 }
  }

  private var unforkedText: String {
    let hasRestore = relations.joined().contains { relation in
      if case .otherEntry = relation.evidence { relation.kind == .same } else { false }
    }
    return hasRestore
      ? "one history of keys, in which a restore has begun a new WAL" : "one history"
  }

  /// The roots without those of which nothing can be read.
  package var histories: [Branch] { roots.filter { !$0.isEmpty } }

  /// Returns the last of some sources on each branch, the highest revision first.
  package func ends(among paths: [String]) -> [Stop] {
    histories.flatMap { $0.ends(among: paths) }.ordered { $0.revision ?? 0 > $1.revision ?? 0 }
  }

  /// Names the sources of which nothing can be read; nil if there are none.
  package var emptyText: String? {
    let paths = roots.filter(\.isEmpty).flatMap(\.stops).map { shown($0.path) }
    return paths.isEmpty ? nil : "no data to compare in \(listed(paths))"
  }

  private func lines(of branch: Branch, first: String, then margin: String) -> [String] {
    var lines = branch.stops.map { "* " + $0.text }
    if !branch.branches.isEmpty { lines.append(branch.forkText) }
    for (position, later) in branch.branches.enumerated() {
      let isLast = position == branch.branches.count - 1
      lines += self.lines(of: later, first: isLast ? "└─ " : "├─ ", then: isLast ? "   " : "│  ")
    }
    return lines.enumerated().map { ($0 == 0 ? first : margin) + $1 }
  }

  /// Writes the tree, and the relation of every two sources, as an object.
  ///
  /// > Source: verify.md, "JSON form".
  package func write(to writer: inout JSONWriter) {
    writer.beginObject()
    writer.objects("roots", roots) { writer, root in root.writeFields(to: &writer) }
    let pairs = stops.indices.flatMap { later in (0..<later).map { ($0, later) } }
    writer.objects("pairs", pairs) { writer, pair in
      let relation = relation(pair.0, pair.1)
      writer.strings("paths", [stops[pair.0].path, stops[pair.1].path])
      writer.field("relation", relation.kind.rawValue)
      writer.field("sharedRevision", relation.sharedRevision)
      writer.field("sharesLog", relation.sharesLog)
      writer.field("witness", relation.evidence.text)
    }
    writer.endObject()
  }
}

extension HistoryTree.Stop {
  /// How far the source reaches.
  package var reach: String {
    let parts = [revision.map { "revision \($0)" }, lastIndex.map { "entry \($0)" }].compactMap {
      $0
    }
    guard !parts.isEmpty else { return "nothing can be read" }
    return parts.joined(separator: ", ") + (isSplit ? " (its database and its WAL differ)" : "")
  }

  fileprivate var text: String { "\(shown(path)): \(reach)" + (help.map { "; \($0)" } ?? "") }
}

extension HistoryTree.Branch {
  fileprivate var isEmpty: Bool {
    branches.isEmpty
      && stops.allSatisfy { $0.revision ?? 1 <= 1 && ($0.lastIndex == nil || $0.isBlank) }
  }

  fileprivate func ends(among paths: [String]) -> [HistoryTree.Stop] {
    let later = branches.flatMap { $0.ends(among: paths) }
    return later.isEmpty ? Array(stops.filter { paths.contains($0.path) }.suffix(1)) : later
  }

  /// Where the later branches part.
  package var forkText: String {
    forkRevision.map { "fork after revision \($0)" } ?? "fork, at a revision that no file shows"
  }

  fileprivate func writeFields(to writer: inout JSONWriter) {
    writer.objects("sources", stops) { writer, stop in
      writer.field("path", stop.path)
      writer.field("revision", stop.revision)
      writer.field("lastIndex", stop.lastIndex)
      writer.field("help", stop.help)
    }
    writer.field("forkRevision", forkRevision)
    writer.objects("branches", branches) { writer, branch in branch.writeFields(to: &writer) }
  }
}
