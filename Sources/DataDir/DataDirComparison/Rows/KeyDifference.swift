internal import BoltFormat
internal import ByteCoding
package import DataDirReading
package import Environment
package import EtcdMessages

/// A key that differs between two databases, or between two revisions of one database.
package struct KeyDifference: Equatable, Sendable {
  /// How the key changed from the first side to the second.
  package enum Change: String, Sendable {
    /// Only the second side has the key.
    case added
    /// Only the first side has the key.
    case removed
    /// Both sides have the key, but value, lease or revisions differ.
    case changed
  }

  /// The key.
  package var key: [UInt8]
  /// Its row on the first side; nil if it does not exist there.
  package var before: RowPlace?
  /// Its row on the second side; nil if it does not exist there.
  package var after: RowPlace?

  /// How the key changed.
  package var change: Change { before == nil ? .added : after == nil ? .removed : .changed }
}

/// Error if one side of a comparison cannot be read at the requested revision.
package struct SideError: Error, Equatable, Sendable {
  /// Whether it is the first side.
  package var isFirst: Bool
  /// The error that a server would return.
  package var reason: RangeError
}

/// Finds the keys that differ between two databases, or between two revisions of one.
package struct KeyComparison: Sendable {
  /// Which keys are compared.
  package var interval: KeyInterval
  /// Revision of the first database; 0 for the current one.
  package var firstRevision: Int64
  /// Revision of the second database; 0 for the current one.
  package var secondRevision: Int64

  /// Creates a comparison.
  package init(_ interval: KeyInterval, firstRevision: Int64 = 0, secondRevision: Int64 = 0) {
    self.interval = interval
    self.firstRevision = firstRevision
    self.secondRevision = secondRevision
  }

  /// Reads both databases and lists the keys that differ, in key order.
  ///
  /// Rows are compared byte for byte. So a key counts as changed if it was written again with the
  /// same value.
  ///
  /// - Parameters:
  ///   - first: Rows of the first database.
  ///   - second: Rows of the second one.
  ///   - progress: Receives the number of bytes read.
  /// - Returns: The keys that differ, in key order.
  /// - Throws: ``SideError`` or `FileError`.
  /// - Complexity: O(*n*) in the bytes of both; memory grows with the number of keys, and with the
  ///   names of those that differ
  package func run(
    _ first: inout RowStream,
    _ second: inout RowStream,
    progress: any ProgressSink
  ) throws -> [KeyDifference] {
    let before = try keys(&first, at: firstRevision, isFirst: true, progress)
    var after = try keys(&second, at: secondRevision, isFirst: false, progress)
    var differences: [KeyDifference] = []
    for place in before.places(notIn: &after) {
      guard let key = try first.keyValue(at: place.first)?.key else { continue }
      differences.append(KeyDifference(key: key, before: place.first, after: place.second))
    }
    for place in after.places {
      guard let key = try second.keyValue(at: place)?.key else { continue }
      differences.append(KeyDifference(key: key, after: place))
    }
    return differences.ordered { $0.key.lexicographicallyPrecedes($1.key) }
  }

  private func keys(
    _ rows: inout RowStream,
    at revision: Int64,
    isFirst: Bool,
    _ progress: any ProgressSink
  ) throws -> KeysAtRevision {
    do {
      return try KeysAtRevision(in: interval, at: revision, from: &rows, progress: progress)
    } catch let error as RangeError {
      throw SideError(isFirst: isFirst, reason: error)
    }
  }
}

extension KeysAtRevision {
  /// Places of all rows in file order, so that each page is read once.
  fileprivate var places: [RowPlace] { states.values.map(\.place).sorted(by: Self.isBefore) }

  /// Places, in file order, of the rows that are missing or different in `other`.
  ///
  /// Removes the keys of this state from `other`.
  fileprivate func places(
    notIn other: inout KeysAtRevision
  ) -> [(first: RowPlace, second: RowPlace?)] {
    var places: [(first: RowPlace, second: RowPlace?)] = []
    for (name, state) in states {
      let match = other.remove(name)
      guard match?.digest != state.digest else { continue }
      places.append((state.place, match?.place))
    }
    return places.sorted { Self.isBefore($0.first, $1.first) }
  }

  private static func isBefore(_ left: RowPlace, _ right: RowPlace) -> Bool {
    (left.page.rawValue, left.item) < (right.page.rawValue, right.item)
  }
}
