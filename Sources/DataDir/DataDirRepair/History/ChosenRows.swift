internal import ByteCoding
internal import DataDirCheck
internal import Histories
internal import SchemaFormat

/// The rows that a repair has chosen for a new database, as references to their sources.
struct ChosenRows: RandomAccessCollection, Sendable {
  /// A row of the new database: copied from a source, or rebuilt from a WAL entry.
  struct Row {
    var at: RevisionKey
    var content: WrittenContent
    var numbers = VersionNumbers()
    /// Position of its copy among the known rows; nil if it is made from the log.
    var copy: Int?
    /// Position of the write that it is made from.
    var write: Int?
  }

  /// All rows that can be copied.
  let known: KnownRows
  /// The rows that are made from the log, or get another create revision or version.
  private var changed: [Row] = []
  /// For each row, its position in `known`; or, if negative, `~position` in `changed`.
  private var places: [Int32] = []

  /// Creates an empty list.
  init(from known: KnownRows) { self.known = known }

  var startIndex: Int { 0 }
  var endIndex: Int { places.count }

  subscript(position: Int) -> Row { row(at: places[position]) }

  /// Appends a known row.
  mutating func append(copying position: Int) { places.append(Int32(position)) }

  /// Appends a row that is made from the log.
  mutating func append(_ row: Row) { places.append(keep(row)) }

  /// Sets the create revision and the version of a row.
  mutating func setNumbers(_ numbers: VersionNumbers, at position: Int) {
    var row = self[position]
    guard row.numbers != numbers else { return }
    row.numbers = numbers
    places[position] = keep(row)
  }

  /// Puts the rows into revision order.
  mutating func sort() {
    places = places.sorted {
      $0 >= 0 && $1 >= 0 ? $0 < $1 : row(at: $0).at.revision < row(at: $1).at.revision
    }
  }

  /// Removes the rows at some positions.
  mutating func removeAll(at isRemoved: (Int) -> Bool) {
    places = indices.compactMap { isRemoved($0) ? nil : places[$0] }
  }

  /// Returns an empty table of keys for the present positions.
  func keyTable() -> ContentTable { ContentTable(for: indices, key: { self[$0].content.key }) }

  /// Returns the position of the last row of each key, in order.
  func newestPositions() -> [Int] {
    var (table, isNewest) = (keyTable(), [Bool](repeating: true, count: count))
    for position in indices {
      if let earlier = table.insert(position) { isNewest[earlier] = false }
    }
    return indices.filter { isNewest[$0] }
  }

  private func row(at place: Int32) -> Row {
    guard place >= 0 else { return changed[Int(~place)] }
    let row = known[Int(place)]
    return Row(at: row.sum.at, content: row.content, numbers: row.numbers, copy: Int(place))
  }

  private mutating func keep(_ row: Row) -> Int32 {
    changed.append(row)
    return ~Int32(changed.count - 1)
  }
}
