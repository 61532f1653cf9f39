package import SchemaFormat

/// Reason why an index rejects a change.
///
/// Upstream panics in all cases but ``revisionNotFound``. Changes also come from rows on disk,
/// which may be damaged, so here each case is an error, and the index does not change.
package enum KeyIndexError: Error, Equatable, Sendable {
  /// The key to delete does not exist; upstream `ErrRevisionNotFound`.
  case revisionNotFound
  /// The revision is not higher than the last one of its key.
  case notAbove(revision: Revision, modified: Revision)
  /// The main or sub revision is negative.
  case negative(revision: Revision)
  /// A key is to be restored from its first row, but is already in the index.
  case notEmpty(modified: Revision)
  /// A key is longer than the index can hold.
  case keyTooLong(byteCount: Int)

  /// One line that says what was expected and what was found.
  package var message: String {
    switch self {
    case .revisionNotFound: "revision not found"
    case .notAbove(let revision, let modified):
      "revision \(revision) is not above \(modified), the last of its key"
    case .negative(let revision): "revision \(revision) is negative"
    case .notEmpty(let modified): "the key is there already, last changed at \(modified)"
    case .keyTooLong(let byteCount): "a key of \(byteCount) bytes is too long"
    }
  }
}

/// A violated invariant of an index.
///
/// The checks throw instead of trapping, so that a property test can shrink the history that
/// violated the invariant.
package struct BrokenInvariant: Error, Equatable, Sendable {
  /// Which invariant is violated, where, and the values found.
  package let message: String

  /// Creates a violation with its description.
  package init(_ message: String) { self.message = message }

  /// Throws unless a condition holds.
  static func unless(
    _ condition: Bool,
    _ message: @autoclosure () -> String
  ) throws(BrokenInvariant) {
    guard condition else { throw BrokenInvariant(message()) }
  }
}
