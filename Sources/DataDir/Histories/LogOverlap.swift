internal import DataDirCheck

/// Which rows of a database the entries of its WAL have made, if the two may have forked.
///
/// After a start on a truncated WAL, or on a copied database, the rows have three parts:
///
///     WAL        a  b  c  d  e  f      etcd has skipped c and d
///     database   a  b  x  y  e  f      shared rows, foreign rows, and shared rows again
package struct LogOverlap: Sendable {
  /// Whether any row is proven to come from an entry.
  package let hasSharedRow: Bool
  /// Whether the last rows come from the WAL, so that etcd has served the foreign ones.
  package let endsInLog: Bool
  /// A revision up to which database and WAL have one history; 0 if none is known.
  package let sharedRevision: Int64
  /// The revision of the first foreign row after a shared one; 0 for none.
  package let forkRevision: Int64
  /// The revision of the last foreign row; 0 for none.
  let lastForeignRevision: Int64
  /// The last shared revision and entry before a suspected fork; nil if none is suspected.
  let possibleFork: Ties.Tie?

  /// Whether the database has a put that the WAL lacks.
  package var hasForeignRow: Bool { lastForeignRevision > 0 }
}
