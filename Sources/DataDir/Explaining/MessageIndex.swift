/// An index that finds the messages of a catalogue in a text.
///
/// A message has one or more parts, separated by `…`. All parts are in one tree of words, so one
/// pass over a text finds every message, however many there are.
struct MessageIndex {
  /// A part of a message.
  private struct Part {
    var message: Int
    /// Position among the parts of its message.
    var number: Int
    var isLast: Bool
    var wordCount: Int
  }

  /// A message that was found in a text.
  struct Match: Equatable {
    /// Position of the message in the list from which the index was built.
    var message: Int
    /// Range of words in the text, from the first to the last word of the message.
    var words: Range<Int>
    /// Number of words in the message itself.
    var wordCount: Int
    /// Whether it continues a sentence: only a space stands between it and the word before it.
    var followsWord = false
  }

  /// The parts of a message that were found so far in the current text.
  private struct Progress {
    /// Number of the text; the progress in earlier texts is ignored.
    var text = 0
    var nextPart = 0
    var start = 0
    var end = 0
    var wordCount = 0
  }

  private var vocabulary = NumberTable()
  private var wordCount: Int32 = 0
  /// Child nodes, by parent node and word.
  private var children = NumberTable()
  private var parts: [[Part]] = [[]]
  private var progress: [Progress]
  private var text = 0
  private var words: [Int32] = []
  /// Where each of these words begins in the text.
  private var offsets: [Int] = []

  /// Builds the index.
  ///
  /// - Complexity: O(*n*) in the number of words
  init(_ messages: [String]) {
    progress = Array(repeating: Progress(), count: messages.count)
    for (message, text) in messages.enumerated() {
      let split = text.split(separator: "…").map { part in
        var reader = WordReader(String(part))
        var words: [Int32] = []
        while let word = reader.next() { words.append(learn(word.hash)) }
        return words
      }.filter { !$0.isEmpty }
      for (number, part) in split.enumerated() {
        let isLast = number == split.count - 1
        insert(
          part,
          Part(message: message, number: number, isLast: isLast, wordCount: part.count)
        )
      }
    }
  }

  private mutating func learn(_ hash: UInt64) -> Int32 {
    let known = vocabulary[hash]
    if known != 0 { return known }
    wordCount += 1
    vocabulary[hash] = wordCount
    return wordCount
  }

  private mutating func insert(_ words: [Int32], _ part: Part) {
    var node = 0
    for word in words {
      let edge = Self.edge(node, word)
      if children[edge] == 0 {
        children[edge] = Int32(parts.count)
        parts.append([])
      }
      node = Int(children[edge])
    }
    parts[node].append(part)
  }

  private static func edge(_ node: Int, _ word: Int32) -> UInt64 {
    UInt64(node) << 32 | UInt64(word)
  }

  /// Finds all messages in a part of a text.
  ///
  /// - Returns: Matches, in the order of their last words.
  /// - Complexity: O(*n*) in the number of bytes
  mutating func matches(in bytes: [UInt8], _ range: Range<Int>) -> [Match] {
    words.removeAll(keepingCapacity: true)
    offsets.removeAll(keepingCapacity: true)
    var reader = WordReader(bytes, range)
    while let word = reader.next() {
      words.append(vocabulary[word.hash])
      offsets.append(word.range.lowerBound)
    }
    text += 1
    var matches: [Match] = []
    for start in words.indices where words[start] != 0 {
      var node = 0
      var end = start
      while end < words.count, words[end] != 0 {
        node = Int(children[Self.edge(node, words[end])])
        guard node != 0 else { break }
        end += 1
        for part in parts[node] {
          guard var match = advance(part, start..<end) else { continue }
          let before = bytes[range.lowerBound..<offsets[match.words.lowerBound]].suffix(2)
          match.followsWord =
            before.last == 0x20 && (0x61...0x7a).contains((before.first ?? 0) | 0x20)
          matches.append(match)
        }
      }
    }
    return matches
  }

  /// Records a part that was found; returns the message if all its parts were found.
  private mutating func advance(_ part: Part, _ place: Range<Int>) -> Match? {
    var state = progress[part.message]
    if state.text != text { state = Progress(text: text) }
    if part.number == 0, state.nextPart <= 1 {
      state.start = place.lowerBound
      state.wordCount = 0
    } else if part.number != state.nextPart || place.lowerBound < state.end {
      return nil
    }
    state.end = place.upperBound
    state.nextPart = part.number + 1
    state.wordCount += part.wordCount
    defer { progress[part.message] = state }
    guard part.isLast else { return nil }
    defer { state.nextPart = 0 }
    return Match(
      message: part.message,
      words: state.start..<state.end,
      wordCount: state.wordCount
    )
  }
}
