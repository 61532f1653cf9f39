/// All histories of one key up to a given size.
///
/// Each main revision has no changes or up to a number of changes, with every valid order of puts
/// and tombstones.
package enum SmallHistories {
  /// Returns all histories.
  ///
  /// - Parameters:
  ///   - mainCount: Number of main revisions, starting at 2.
  ///   - subCount: Maximum number of changes in a main revision.
  /// - Returns: The histories; each one comes before its continuations.
  package static func all(mainCount: Int, subCount: Int) -> [KeyModel] {
    var histories = [KeyModel()]
    for main in 0..<mainCount {
      histories = histories.flatMap { history in
        extensions(of: history, main: Int64(main + 2), subCount: subCount)
      }
    }
    return histories
  }

  /// Returns a history with every possible next main revision.
  package static func extensions(
    of history: KeyModel,
    main: Int64,
    subCount: Int
  ) -> [KeyModel] {
    var result = [history]
    var longest = [history]
    for sub in 0..<subCount {
      longest = longest.flatMap { history in
        [false, true].filter { !$0 || history.isLive }.map { isTombstone in
          KeyModel(history.changes + [KeyChange(main, Int64(sub), isTombstone: isTombstone)])
        }
      }
      result += longest
    }
    return result
  }
}
