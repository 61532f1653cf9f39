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
}
