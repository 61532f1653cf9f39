/// The difference between two texts, line by line.
///
/// > Source: Myers, "An O(ND) Difference Algorithm and Its Variations", 1986.
package struct LineDiff {
  /// Number of changed lines beyond which the old text is replaced as a whole.
  ///
  /// The memory of the search grows with the square of this number.
  private static let changeCountMax = 2000

  /// Every line of both texts with its mark: `-`, `+`, or a space if both have it.
  private var lines: [(mark: Character, text: String)] = []

  /// Compares two texts byte for byte.
  ///
  /// - Complexity: O(*n* · *d*) in the lines and the changed lines
  package init(from old: [String], to new: [String]) {
    // rounds[d][i] is the number of old lines consumed after d changes, i of them removals.
    var rounds: [[Int]] = []
    for changes in 0...Self.changeCountMax where !old.isEmpty && !new.isEmpty {
      var round: [Int] = []
      for removals in 0...changes {
        var x = rounds.last.map { Self.step(after: $0, removals).start } ?? 0
        let shift = changes - 2 * removals
        while x < old.count, x + shift < new.count, old[x].utf8.elementsEqual(new[x + shift].utf8) {
          x += 1
        }
        if x == old.count, x + shift == new.count {
          trace(rounds, removals: removals, old, new)
          return
        }
        round.append(x)
      }
      rounds.append(round)
    }
    for line in old { lines.append(("-", line)) }
    for line in new { lines.append(("+", line)) }
  }

  /// Chooses a removal or an insertion, whichever consumes more lines of the old text.
  private static func step(after round: [Int], _ removals: Int) -> (start: Int, isRemoval: Bool) {
    let removed = removals > 0 ? round[removals - 1] + 1 : -1
    let added = removals < round.count ? round[removals] : -1
    return (max(removed, added), removed > added)
  }

  /// Follows the search back from the end of both texts.
  private mutating func trace(_ rounds: [[Int]], removals: Int, _ old: [String], _ new: [String]) {
    var (x, y, removals) = (old.count, new.count, removals)
    for round in rounds.reversed() {
      let step = Self.step(after: round, removals)
      for line in old[step.start..<x].reversed() { lines.append((" ", line)) }
      y -= x - step.start
      x = step.start
      if step.isRemoval {
        x -= 1
        removals -= 1
        lines.append(("-", old[x]))
      } else {
        y -= 1
        lines.append(("+", new[y]))
      }
    }
    for line in old[..<x].reversed() { lines.append((" ", line)) }
    lines.reverse()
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
