/// Decides whether a history of etcd's key space is linearizable.
///
///     let verdict = KeySpaceCheck().verdict(on: operations)
///
/// The history must have every request that may have changed a key, and every lease that may have
/// expired. Requests that were refused are left out. Serializable reads may be old, but they must
/// have been right at their revision.
package struct KeySpaceCheck: Sendable {
  /// An operation on the key space.
  package typealias Action = Operation<KeySpaceRequest, KeySpaceAnswer>

  /// Requests that are carried out before the verdict is undecided; a few seconds.
  package static let defaultWorkMax = 5_000_000

  private let firstRevision: Int64
  private let workMax: Int

  /// Creates a check.
  ///
  /// - Parameters:
  ///   - firstRevision: The revision of the empty key space with which the history begins.
  ///   - workMax: Requests that are carried out before it gives up.
  package init(firstRevision: Int64 = 1, workMax: Int = Self.defaultWorkMax) {
    self.firstRevision = firstRevision
    self.workMax = workMax
  }

  /// Returns the verdict on a history.
  ///
  /// - Complexity: O(*n* log *n*), if few revisions lack an answer
  package func verdict(on operations: [Action]) -> HistoryVerdict {
    let timeline: Timeline
    do throws(Timeline.Disorder) {
      timeline = try Timeline(operations, firstRevision: firstRevision)
    } catch {
      let core = [error.other, error.operation].compactMap { $0 }
      return .notLinearizable(
        Contradiction(operation: error.operation, core: core, reason: error.reason)
      )
    }
    var search = KeySpaceSearch(operations, timeline, workMax: workMax)
    return search.run()
  }
}
