package import Environment

extension InMemoryFileSystem {
  /// Calls a closure with the result of every possible crash, or of a selection of them.
  ///
  /// With several unsynced writes of many sectors, there are too many possible crashes to try all.
  /// Most bugs show up when one or two changes are lost and all others survive, or the reverse. So
  /// a test can select the crashes that differ in few answers from one of the two extreme crashes.
  ///
  /// - Parameters:
  ///   - keepsAll: True to start from the crash that keeps all changes, false to start from the one
  ///     that loses all unsynced changes.
  ///   - count: Maximum number of answers that differ from that crash.
  ///   - inspect: Receives the file system after each crash.
  /// - Complexity: O(*q*^*c*), where *q* is the number of questions and *c* is `count`.
  package func forEachCrash(
    keepingAll keepsAll: Bool = true,
    differingBy count: Int = .max,
    _ inspect: (InMemoryFileSystem) throws -> Void
  ) rethrows {
    // Each element is a crash to try: the questions whose answers differ, with those answers.
    var pending: [[(question: Int, answer: Int)]] = [[]]
    while let differences = pending.popLast() {
      var answerCounts: [Int] = []
      let crashed = crashed { question in
        let number = answerCounts.count
        answerCounts.append(question.answerCount)
        let usual = keepsAll ? 0 : question.answerCount - 1
        return differences.first { $0.question == number }?.answer ?? usual
      }
      try inspect(crashed)
      guard differences.count < count else { continue }
      // Add a difference only after the last one, so that no combination is tried twice.
      let next = differences.last.map { $0.question + 1 } ?? 0
      for number in next..<max(next, answerCounts.count) {
        let usual = keepsAll ? 0 : answerCounts[number] - 1
        for answer in 0..<answerCounts[number] where answer != usual {
          pending.append(differences + [(number, answer)])
        }
      }
    }
  }
}
