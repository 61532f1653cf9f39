/// Finds the known texts most similar to a given one, which may have typing errors or be
/// incomplete.
///
/// Texts are compared by the groups of three letters in their words. Rare groups have more weight.
struct NearestText {
  /// Greatest number of bytes of a text that are compared.
  static let byteCountMax = 4096

  /// Constant that is added to the weight of a text, so that a short text must match better.
  ///
  /// With this value and ``shareMin``, 95 of 100 messages with two typing errors are found, and
  /// none is taken for another one.
  private static let allowance = 30.0
  /// Least share of the weight of one of the texts that both must have in common.
  private static let shareMin = 0.5
  /// Least share of the given text; a long one has some words in common with many short messages.
  private static let ownShareMin = 0.4
  /// Least score of further answers, as a part of the best score.
  private static let nearlyAsGood = 0.8
  private static let answerCountMax = 4

  private let texts: [Catalogue.Text]
  /// Positions of the texts with a group, by group.
  private var holders: [UInt32: [Int32]] = [:]
  private var weightSums: [Double] = []

  /// Builds the index of the texts.
  ///
  /// - Complexity: O(*n*) in the number of letters
  init(_ texts: [Catalogue.Text]) {
    self.texts = texts
    let groups = texts.map { Self.groups(of: Array($0.text.utf8)) }
    for (place, groups) in groups.enumerated() {
      for group in groups { holders[group, default: []].append(Int32(place)) }
    }
    weightSums = groups.map { groups in groups.reduce(0) { $0 + weight(of: $1) } }
  }

  /// Returns the most similar texts as guesses: the best one first, then those nearly as good.
  ///
  /// - Complexity: O(*n*) in the number of texts
  func answers(to bytes: [UInt8]) -> [Answer] {
    var shared = Array(repeating: 0.0, count: texts.count)
    var sum = 0.0
    for group in Self.groups(of: Array(bytes.prefix(Self.byteCountMax))) {
      let weight = weight(of: group)
      sum += weight
      for place in holders[group] ?? [] { shared[Int(place)] += weight }
    }
    let near = shared.indices.compactMap { place -> (score: Double, place: Int)? in
      let shares = [weightSums[place], sum].map { shared[place] / ($0 + Self.allowance) }
      let isNear =
        max(shares[0], shares[1]) >= Self.shareMin && shared[place] >= sum * Self.ownShareMin
      return isNear ? (shares[0] + shares[1], place) : nil
    }.sorted { ($1.score, $0.place) < ($0.score, $1.place) }
    var answers: [Answer] = []
    for (score, place) in near where score >= Self.nearlyAsGood * (near.first?.score ?? 0) {
      let text = texts[place]
      guard answers.count < Self.answerCountMax,
        !answers.contains(where: { $0.subject.id == text.subject.id })
      else { continue }
      answers.append(Answer(text.subject, message: text.message, isGuess: true))
    }
    return answers
  }

  /// Returns the weight of a group: one more each time the number of texts with it is halved.
  private func weight(of group: UInt32) -> Double {
    let ratio = texts.count / max(holders[group]?.count ?? 1, 1)
    return Double(Int.bitWidth - ratio.leadingZeroBitCount)
  }

  /// Returns the different groups of a text in ascending order.
  private static func groups(of bytes: [UInt8]) -> [UInt32] {
    var groups: Set<UInt32> = []
    var reader = WordReader(bytes, bytes.indices)
    while let word = reader.next() {
      var group: UInt32 = 0x20
      for byte in bytes[word.range] {
        group = (group << 8 | UInt32(byte | 0x20)) & 0xff_ffff
        if group > 0xffff { groups.insert(group) }
      }
      groups.insert((group << 8 | 0x20) & 0xff_ffff)
    }
    return groups.sorted()
  }
}
