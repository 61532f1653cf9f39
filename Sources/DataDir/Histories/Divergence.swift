internal import DataDirCheck
internal import DataDirReading
package import Findings
package import SchemaFormat

/// The proof that a database has another history than the WAL beside it.
///
/// That happens if `db` is copied from elsewhere, or if etcd runs on a truncated WAL.
///
///     WAL        a  b  c  d  e
///     database   a  b  x  y  z      x, y and z are foreign rows
///
/// A row that no entry writes may be older or newer than the WAL, or have a flipped bit. So it takes
/// several, or one that lies among the rows of the WAL and is like none of their entries.
package struct Divergence: Sendable {
  /// Why the rows cannot be of the WAL's history.
  package enum Proof: Sendable {
    /// The WAL has the entries that have made these revisions.
    case loggedRevisions
    /// Transactions in the WAL have found other keys at these revisions.
    case comparedRevisions
    /// The database counts puts as applied, and has these rows in their place.
    case skippedPuts
    /// The WAL has entries of a later term in the place of those that have made these rows.
    case laterTerm
  }

  /// What a replay of the WAL has found.
  package struct Replay: Sendable {
    /// An entry, and the revision that it has reached with it from entry 1; nil if it began later.
    package var end: (index: UInt64, revision: Int64)?
    /// Revisions of database rows for which the WAL has no put of the same key.
    package var unmade: Set<Revision> = []
    /// Whether the database has a higher revision than the replay; another finding reports that.
    package var hasSurplus = false

    /// Describes no replay.
    package init() {}
  }

  /// The foreign rows, in order; at least one.
  private let rows: [HashedRow]
  /// Why they are foreign.
  package let proof: Proof

  /// Compares the database of a directory with its WAL; nil if they may be of one history.
  ///
  /// - Parameters:
  ///   - member: The directory.
  ///   - replay: What its replay has found.
  /// - Throws: `FileError` if a file cannot be read.
  /// - Complexity: O(*n* log *n*) in the rows and writes
  package init?(of member: SourceReader, _ replay: Replay) throws {
    let search = try ForeignRowSearch(member)
    if case let found = search.rowsAtComparedRevisions(), !found.isEmpty {
      (rows, proof) = (found, .comparedRevisions)
    } else if case let found = search.rowsAtLoggedRevisions(replay), !found.isEmpty {
      (rows, proof) = (found, .loggedRevisions)
    } else if case let found = search.rowsInPlaceOfPuts(), !found.isEmpty {
      (rows, proof) = (found, .skippedPuts)
    } else if case let found = search.rowsOfOverwrittenEntries(), !found.isEmpty {
      (rows, proof) = (found, .laterTerm)
    } else if case let found = search.rowsCreatedInPlaceOfPuts(), !found.isEmpty {
      (rows, proof) = (found, .loggedRevisions)
    } else {
      return nil
    }
  }

  /// Returns it as a finding about a database file.
  package func finding(in file: String?) -> Finding {
    let expected =
      switch proof {
      case .loggedRevisions: "none, because the WAL has the entries of these revisions"
      case .comparedRevisions: "the keys that transactions in the WAL have found at these revisions"
      case .skippedPuts: "the rows of the WAL's last puts"
      case .laterTerm: "the rows of the entries that the WAL has in their place, from a later term"
      }
    return Finding(
      .rowsUnlogged,
      at: Place(file: file, bucket: EtcdBucket.key.rawValue, revision: .at(rows[0].sum.at)),
      observed: "\(countedGrouped(rows.count, "row")) that no entry writes",
      expected: expected
    )
  }
}
