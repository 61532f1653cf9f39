package import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import SchemaFormat

/// How every two of the named sources are related.
package struct SourcePairs: Sendable {
  private struct Pair {
    let paths: [String]
    let relation: SourceRelation
  }

  /// The sources, the highest revision first.
  private let newestFirst: [String]
  /// The sources that have no row and no request.
  private let blankPaths: Set<String>
  private var pairs: [Pair] = []
  /// The place in `pairs` of the first pair with some paths.
  private var places: [[String]: Int] = [:]
  /// The paths of the backups, if all are of one history; otherwise empty.
  private let chainedPaths: Set<String>

  /// Finds how the sources are related; returns nil for fewer than two sources.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  /// - Complexity: O(*n*) in the rows and entries, for each of the ``ComparedPairs``
  package init?(_ sources: [SourceReader]) throws {
    guard sources.count > 1 else { return nil }
    let ends = try sources.map { (try $0.revision(), try $0.lastIndex()) }
    let order = sources.indices.ordered { ends[$0] > ends[$1] }
    newestFirst = order.map { sources[$0].path }
    blankPaths = Set(try sources.filter { try $0.isBlank() }.map(\.path))
    let backups = order.filter { sources[$0].isSealed }
    let isOneHistory = try zip(backups, backups.dropFirst()).allSatisfy {
      try SourceRelation(sources[min($0, $1)], sources[max($0, $1)]).kind == .same
    }
    let chain = isOneHistory ? backups : []
    chainedPaths = Set(chain.map { sources[$0].path })
    for (earlier, later) in ComparedPairs.among(sources.count, chain: chain) {
      let paths = [sources[earlier].path, sources[later].path]
      places[paths] = places[paths] ?? pairs.count
      pairs.append(
        Pair(paths: paths, relation: try SourceRelation(sources[earlier], sources[later]))
      )
    }
  }

  private func kind(_ one: String, _ other: String) -> SourceRelation.Kind? {
    if chainedPaths.isSuperset(of: [one, other]) { return .same }
    return (places[[one, other]] ?? places[[other, one]]).map { pairs[$0].relation.kind }
  }

  /// Returns whether the sources at two paths have a conflict.
  package func conflict(_ one: String, _ other: String) -> Bool {
    kind(one, other) == .conflict
  }

  /// Whether some two sources had one history, and went on differently.
  package var hasFork: Bool { pairs.contains(where: \.relation.isFork) }

  /// The last revision that the sides of the first fork share; nil if no row shows one.
  package var forkRevision: Int64? {
    pairs.map(\.relation).filter(\.isFork).compactMap(\.sharedRevision).min()
  }

  /// Returns those of some paths that are no earlier state of another, the highest revision first.
  package func ends(among paths: [String]) -> [String] {
    newestFirst.filter { paths.contains($0) && !blankPaths.contains($0) }.reduce(into: []) {
      ends,
      path in
      if !ends.contains(where: { kind($0, path) == .same }) { ends.append(path) }
    }
  }

  /// A sentence for the first conflict of each source, and for each that is the same as no other.
  package var lines: [String] {
    var seen: Set<String> = []
    let conflicts = pairs.filter { $0.relation.isConflict && seen.insert($0.paths[1]).inserted }.map
    { pair in
      "\(listed(pair.paths.map(shown))) have different histories: \(pair.relation.evidence.text)"
    }
    let related = Set(pairs.filter { $0.relation.kind != .unknown }.flatMap(\.paths))
    let unknown = newestFirst.filter { !related.contains($0) && !blankPaths.contains($0) }.sorted()
      .map(shown)
    let doubt =
      "nothing proves which history \(listed(unknown)) \(unknown.count > 1 ? "have" : "has")"
    return unknown.isEmpty ? (conflicts.isEmpty ? ["one history"] : conflicts) : conflicts + [doubt]
  }

  /// Writes the relation of each compared pair as an object.
  ///
  /// > Source: verify.md, "JSON form".
  package func write(to writer: inout JSONWriter) {
    writer.beginObject()
    writer.objects("pairs", pairs) { writer, pair in
      writer.strings("paths", pair.paths)
      writer.field("relation", pair.relation.kind.rawValue)
      writer.field("sharedRevision", pair.relation.sharedRevision)
      writer.field("sharesLog", pair.relation.sharesLog)
      writer.field("witness", pair.relation.evidence.text)
    }
    writer.endObject()
  }
}
