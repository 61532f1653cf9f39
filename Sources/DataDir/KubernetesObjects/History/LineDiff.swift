/// The difference between two texts, line by line.
package struct LineDiff {
  /// About the number of changed lines beyond which the old text is replaced as a whole.
  ///
  /// The memory of the search grows with the square of this number.
  private static let changeCountMax = 2000

  /// Every line of both texts with its mark: `-`, `+`, or a space if both have it.
  private var lines: [(mark: Character, text: String)] = []

  /// Compares two texts byte for byte.
  ///
  /// - Complexity: O(*n* · *d*) in the lines and the changed lines
  package init(from old: [String], to new: [String]) {
    // The toolchain's search has no limit. It ends at once if all further lines are called equal.
    var budget = Self.changeCountMax * Self.changeCountMax / 2 + 8 * old.count
    if abs(old.count - new.count) > Self.changeCountMax { budget = -1 }
    let difference =
      budget < 0
      ? nil
      : new.difference(from: old) {
        budget -= 1
        return budget < 0 || $0.utf8.elementsEqual($1.utf8)
      }
    guard let difference, budget >= 0 else {
      lines = old.map { ("-", $0) } + new.map { ("+", $0) }
      return
    }
    var (removed, inserted) = (Set<Int>(), Set<Int>())
    for change in difference {
      switch change {
      case .remove(let offset, _, _): removed.insert(offset)
      case .insert(let offset, _, _): inserted.insert(offset)
      }
    }
    var (x, y) = (0, 0)
    while x < old.count || y < new.count {
      let mark: Character = removed.contains(x) ? "-" : inserted.contains(y) ? "+" : " "
      lines.append((mark, mark == "+" ? new[y] : old[x]))
      (x, y) = (mark == "+" ? x : x + 1, mark == "-" ? y : y + 1)
    }
  }

  /// Returns the hunks of a unified diff, with some unchanged lines around each change.
  ///
  /// - Complexity: O(*n*)
  package func unified(contextCount: Int) -> [String] {
    let context = min(contextCount, lines.count)
    var hunks: [Range<Int>] = []
    for place in lines.indices where lines[place].mark != " " {
      var start = max(place - context, 0)
      if let last = hunks.last, last.upperBound >= start { start = hunks.removeLast().lowerBound }
      hunks.append(start..<min(place + context + 1, lines.count))
    }
    var result: [String] = []
    var (removed, added) = (0, 0)
    for hunk in hunks {
      let oldCount = lines[hunk].count { $0.mark != "+" }
      let newCount = lines[hunk].count { $0.mark != "-" }
      // An empty range is named by the line before it.
      let oldStart = hunk.lowerBound - added + min(oldCount, 1)
      let newStart = hunk.lowerBound - removed + min(newCount, 1)
      result.append("@@ -\(oldStart),\(oldCount) +\(newStart),\(newCount) @@")
      for line in lines[hunk] { result.append(String(line.mark) + line.text) }
      added += hunk.count - oldCount
      removed += hunk.count - newCount
    }
    return result
  }
}
