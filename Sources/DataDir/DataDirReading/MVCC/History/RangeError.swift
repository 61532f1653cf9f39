/// Why a revision cannot be read; a server returns the same errors.
package enum RangeError: Error, Equatable, Sendable {
  /// The revision is below the compact revision.
  case compacted(asked: Int64, compactRevision: Int64, current: Int64)
  /// The revision does not exist yet.
  case future(asked: Int64, current: Int64)

  /// The reason in one line of text.
  package var message: String {
    switch self {
    case .compacted(let asked, let compactRevision, let current):
      "revision \(asked) has been compacted: revisions \(compactRevision) to \(current) can be read"
    case .future(let asked, let current):
      "revision \(asked) is a future revision: the current one is \(current)"
    }
  }
}
