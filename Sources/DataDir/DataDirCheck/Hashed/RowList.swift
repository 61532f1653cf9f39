internal import ByteCoding
package import SchemaFormat

/// Rows that share their memory with other lists.
///
/// A member's database, its repaired copy and the replay of its WAL have nearly the same rows.
/// A row that is taken from another list costs 8 bytes here, instead of 80.
package struct RowList: RandomAccessCollection, ExpressibleByArrayLiteral, Sendable {
  private struct Place: Equatable {
    var array: UInt32
    var position: UInt32
  }

  /// The arrays that it takes rows from; the last one is for rows of its own.
  private var arrays: [[HashedRow]]
  /// It begins with this number of rows from the start of the first array.
  private var prefixCount = 0
  /// The rows after these.
  private var places: [Place] = []
  /// Cursor in the first array: the search for the next appended row starts here.
  private var passedCount = 0

  /// Creates a list without rows, which can take them from some arrays in revision order.
  package init(sharing arrays: [[HashedRow]]) { self.arrays = arrays + [[]] }

  /// Creates a list with all rows of an array.
  package init(_ rows: [HashedRow]) { (arrays, prefixCount) = ([rows, []], rows.count) }

  /// Creates a list with the rows of some lists, one after the other.
  package init(joining lists: [RowList]) {
    arrays = []
    places.reserveLargeCapacity(lists.reduce(0) { $0 + $1.count })
    for list in lists {
      for place in list.indices.lazy.map(list.place) {
        append(at: Int(place.position), ofArray: arrays.count + Int(place.array))
      }
      arrays += list.arrays
    }
    arrays.append([])
  }

  package init(arrayLiteral rows: HashedRow...) { self.init(rows) }

  /// Positions begin at 0.
  package var startIndex: Int { 0 }
  /// Number of rows.
  package var endIndex: Int { prefixCount + places.count }

  package subscript(position: Int) -> HashedRow { row(at: place(at: position)) }

  /// Returns the position of the first row from a revision on; the rows are in revision order.
  package func firstIndex(from revision: Revision) -> Int {
    partitioningIndex { $0.revision >= revision }
  }

  /// Returns the rows that fulfill a condition.
  package func keeping(_ isKept: (HashedRow) -> Bool) -> RowList {
    keeping(at: { isKept(self[$0]) })
  }

  /// Returns the rows at some positions.
  func keeping(at isKept: (Int) -> Bool) -> RowList {
    var kept = self
    (kept.prefixCount, kept.places, kept.passedCount) = (0, [], 0)
    for position in indices where isKept(position) { kept.append(place(at: position)) }
    return kept
  }

  /// Returns the rows in another order.
  package func inOrder(_ isBefore: (HashedRow, HashedRow) -> Bool) -> RowList {
    var sorted = self
    (sorted.prefixCount, sorted.places) = (0, indices.map(place))
    sorted.places.sort { isBefore(row(at: $0), row(at: $1)) }
    return sorted
  }

  /// Appends a row of one of the shared arrays.
  package mutating func append(at position: Int, ofArray array: Int) {
    append(Place(array: UInt32(array), position: UInt32(position)))
  }

  /// Appends a row.
  ///
  /// If the first shared array has the same row, and only its page differs, the list refers to that.
  package mutating func append(_ row: HashedRow) {
    let own = arrays.count - 1
    if own > 0, let position = passRows(before: row) { return append(at: position, ofArray: 0) }
    arrays[own].append(row)
    append(at: arrays[own].count - 1, ofArray: own)
  }

  /// Reserves memory for some more rows; an array that grows needs its old memory, too, for a moment.
  package mutating func reserveCapacity(adding count: Int) {
    let own = arrays.count - 1
    arrays[own].reserveLargeCapacity(arrays[own].count + count)
    places.reserveLargeCapacity(places.count + count)
  }

  /// Advances the cursor in the first array, and returns the position of an equal row, if any.
  private mutating func passRows(before row: HashedRow) -> Int? {
    while passedCount < arrays[0].count, !row.sum.isBelow(arrays[0][passedCount].sum) {
      passedCount += 1
      if arrays[0][passedCount - 1].canStand(for: row) { return passedCount - 1 }
    }
    return nil
  }

  private func row(at place: Place) -> HashedRow { arrays[Int(place.array)][Int(place.position)] }

  private func place(at position: Int) -> Place {
    position < prefixCount
      ? Place(array: 0, position: UInt32(position)) : places[position - prefixCount]
  }

  private mutating func append(_ place: Place) {
    let continuesPrefix = places.isEmpty && place == Place(array: 0, position: UInt32(prefixCount))
    if continuesPrefix { prefixCount += 1 } else { places.append(place) }
  }
}

extension HashedRow {
  /// Whether both have the same revision and fields, and are intact rows of a tree.
  fileprivate func canStand(for other: HashedRow) -> Bool {
    sum.isOfRow(other.sum) && sum.isEqual(to: other.sum) && content == other.content
      && lease == other.lease && numbers == other.numbers
      && isReached && isIntact && other.isReached && other.isIntact
  }
}
