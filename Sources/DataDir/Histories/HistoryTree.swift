package import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import SchemaFormat

/// Which source lies on which branch of which history, and where the branches fork.
///
/// It takes the ``SourceRelation`` of every two sources, and hands on a tree for people to read:
///
///     * origin.db           a source that conflicts with none lies on the trunk
///     fork after revision 14
///     ├─ * m1               those that conflict are grouped into sides, and each side is a branch
///     └─ * abandoned.db
package struct HistoryTree: Sendable {
  /// A source on a branch.
  package struct Source: Sendable {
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
    package fileprivate(set) var sources: [Source] = []
    /// The last revision that the later branches are known to share; nil if no row shows one.
    package fileprivate(set) var forkRevision: Int64?
    /// The later branches; none, or at least two.
    package fileprivate(set) var branches: [Branch] = []
  }

  /// The unrelated histories: they share no log entry and no database row.
  package private(set) var roots: [Branch] = []
  private var sources: [Source] = []
  /// For each source, its relation to each earlier one.
  private var relations: [[SourceRelation]] = []
  /// The backups from which the first source is proven to be restored.
  private var origins: Set<Int> = []

  /// Compares each pair of sources; nil if there are fewer than two.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  /// - Complexity: O(*n*) in the rows and entries, for each pair of sources
  package init?(_ readers: [SourceReader]) throws {
    guard readers.count > 1 else { return nil }
    let related = try RelatedSources(readers[0], Array(readers.dropFirst()))
    for (position, source) in readers.enumerated() {
      let relative = position == 0 ? nil : related.relatives[position - 1]
      let later = try readers[..<position].dropFirst().map { try SourceRelation($0, source) }
      let first =
        relative?.rivalPath == nil ? relative?.relation : try SourceRelation(readers[0], source)
      if relative?.use == .origin(isProven: true) { origins.insert(position) }
      relations.append([first].compactMap { $0 } + later)
      sources.append(
        Source(
          path: source.path,
          revision: source.report?.parts?.backend == nil ? nil : try source.revision(),
          lastIndex: try source.log().runs.last?.upperBound,
          isSplit: source.damage.hasOtherHistory,
          isBlank: try source.isBlank() && source.log().runs.allSatisfy { $0.lowerBound == 1 },
          help: try relative.map { try $0.help(for: readers[0]) }
        )
      )
    }
    roots = groups(of: Array(readers.indices)) { [.same, .forked].contains($0.kind) }.map(branch)
  }

  /// The roots without those of which nothing can be read.
  package var histories: [Branch] { roots.filter { !$0.isEmpty } }

  /// Returns the last of some sources on each branch, the highest revision first.
  package func ends(among paths: [String]) -> [Source] {
    histories.flatMap { $0.ends(among: paths) }.ordered { $0.revision ?? 0 > $1.revision ?? 0 }
  }

  /// Names the sources of which nothing can be read; nil if there are none.
  package var emptyText: String? {
    let paths = roots.filter(\.isEmpty).flatMap(\.sources).map { shown($0.path) }
    return paths.isEmpty ? nil : "no data to compare in \(listed(paths))"
  }

  /// Returns whether the sources at two paths have forked, or are unrelated.
  package func conflict(_ one: String, _ other: String) -> Bool {
    let positions = sources.indices.filter { [one, other].contains(sources[$0].path) }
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
    var sides = sides(
      of: positions.filter { !conflicts($0).isEmpty },
      after: branch.forkRevision ?? 0
    )
    for position in positions where conflicts(position).isEmpty {
      let sharing = sides.indices.filter { sides[$0].contains { relation($0, position).sharesLog } }
      // The first source was restored from it, and lies on the side that does not share its log.
      let isForkPoint =
        sides.count == 2 && sharing.count == 1 && origins.contains(position)
        && sides[1 - sharing[0]].contains(0)
      if isForkPoint {

        branch.sources.append(sources[position])
        branch.forkRevision = [branch.forkRevision, sources[position].revision].compactMap { $0 }
          .max()
      } else if sharing.count == 1, sources[position].revision ?? .max > branch.forkRevision ?? 0 {
        sides[sharing[0]].append(position)
      } else {
        branch.sources.append(sources[position])
      }
    }
    branch.sources = branch.sources.ordered {
      ($0.revision ?? .max, $0.lastIndex ?? 0) < ($1.revision ?? .max, $1.lastIndex ?? 0)
    }
    branch.branches = sides.map { self.branch($0.sorted()) }
    return branch
  }

  /// Groups the sources that went on together after a fork; one WAL is the strongest sign of that.
  private func sides(of positions: [Int], after fork: Int64) -> [[Int]] {
    var sides = positions.map { [$0] }
    let links: [(SourceRelation) -> Bool] = [
      \.sharesLog, { $0.kind == .same || $0.kind == .forked },
    ]
    for isLinked in links {
      for later in sides.indices.reversed() {
        let earlier = sides[..<later].firstIndex { side in
          let all = side.flatMap { one in sides[later].map { relation(one, $0) } }
          return all.contains(where: isLinked)
            && !all.contains { $0.isConflict && $0.sharedRevision ?? 0 <= fork }
        }
        guard let earlier else { continue }
        let joined = sides.remove(at: later)
        sides[earlier] += joined
      }
    }
    return sides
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

  private func lines(of branch: Branch, first: String, then margin: String) -> [String] {
    var lines = branch.sources.map { "* " + $0.text }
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
    let pairs = sources.indices.flatMap { later in (0..<later).map { ($0, later) } }
    writer.objects("pairs", pairs) { writer, pair in
      let relation = relation(pair.0, pair.1)
      writer.strings("paths", [sources[pair.0].path, sources[pair.1].path])
      writer.field("relation", relation.kind.rawValue)
      writer.field("sharedRevision", relation.sharedRevision)
      writer.field("sharesLog", relation.sharesLog)
      writer.field("witness", relation.evidence.text)
    }
    writer.endObject()
  }
}

extension HistoryTree.Source {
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
      && sources.allSatisfy { $0.revision ?? 1 <= 1 && ($0.lastIndex == nil || $0.isBlank) }
  }

  fileprivate func ends(among paths: [String]) -> [HistoryTree.Source] {
    let later = branches.flatMap { $0.ends(among: paths) }
    return later.isEmpty ? Array(sources.filter { paths.contains($0.path) }.suffix(1)) : later
  }

  /// Where the later branches part.
  package var forkText: String {
    forkRevision.map { "fork after revision \($0)" } ?? "fork, at a revision that no file shows"
  }

  fileprivate func writeFields(to writer: inout JSONWriter) {
    writer.objects("sources", sources) { writer, source in
      writer.field("path", source.path)
      writer.field("revision", source.revision)
      writer.field("lastIndex", source.lastIndex)
      writer.field("help", source.help)
    }
    writer.field("forkRevision", forkRevision)
    writer.objects("branches", branches) { writer, branch in branch.writeFields(to: &writer) }
  }
}
