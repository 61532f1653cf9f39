/// Finds known messages in a log or another text.
///
///     var explainer = LogExplainer()
///     while let piece = … { explainer.take(piece) }
///     let reading = explainer.finish()
///
/// A panic and the stack trace below it count as one line.
///
/// - Invariant: memory does not grow with the log: it holds one answer per message, and a few
///   lines.
package struct LogExplainer {
  /// Greatest length of a line in bytes; longer lines are read as several.
  package static let lineByteCountMax = 64 << 10

  /// Beginning of a panic.
  private static let panic = Array("panic: ".utf8)
  /// Beginning of a panic that occurred while another one was handled.
  private static let innerPanic = Array("\tpanic: ".utf8)

  private let texts = Catalogue.texts
  private var index = Catalogue.index
  /// Answers so far; all texts with the same key share one.
  private var answers: [Answer] = []
  private var places: [String: Int] = [:]
  private var unknownEnd: (line: Int, text: [UInt8])?
  private var lineCount = 0
  /// The start of a line that is not complete yet.
  private var rest: [UInt8] = []
  /// The line that ended the program, with the part of the stack trace that was read.
  private var lastWords: [UInt8] = []
  private var lastWordsLine = 0
  /// Beginning of the text, for guesses if nothing is recognized.
  private var beginning: [UInt8] = []

  /// Creates an explainer that has read nothing.
  package init() {}

  /// Reads the next bytes of the log; a line may continue in the next piece.
  ///
  /// - Complexity: O(*n*) in the number of bytes
  package mutating func take(_ piece: [UInt8]) {
    if beginning.count < NearestText.byteCountMax {
      beginning += piece.prefix(NearestText.byteCountMax - beginning.count)
    }
    let bytes = rest.isEmpty ? piece : rest + piece
    var start = 0
    var offset = 0
    while offset < bytes.count {
      let isEnd = bytes[offset] == UInt8(ascii: "\n")
      if isEnd || offset - start == Self.lineByteCountMax {
        read(bytes, start..<offset)
        start = isEnd ? offset + 1 : offset
      }
      offset += 1
    }
    rest = Array(bytes[start...])
  }

  /// Ends the log and returns what was recognized.
  package mutating func finish() -> Reading {
    if !rest.isEmpty { read(rest, rest.indices) }
    rest = []
    endLastWords()
    var reading = Reading()
    reading.answers = answers.sorted(by: Self.matters)
    reading.lineCount = lineCount
    let lastEnd = answers.filter { $0.level == .fatal }.map(\.lastLine).max() ?? 0
    if let unknownEnd, unknownEnd.line > lastEnd {
      reading.unknownEnd = unknownEnd
      reading.guesses = Catalogue.nearest.answers(to: unknownEnd.text)
    } else if answers.isEmpty {
      reading.guesses = Catalogue.nearest.answers(to: beginning)
    }
    return reading
  }

  /// Returns whether an answer is sorted before another one.
  ///
  /// Messages that ended the program come first, then the others by severity; the latest first.
  private static func matters(_ left: Answer, _ right: Answer) -> Bool {
    let ends = (left.level == .fatal, right.level == .fatal)
    if ends.0 != ends.1 { return ends.0 }
    if !ends.0, left.subject.severity != right.subject.severity {
      return left.subject.severity > right.subject.severity
    }
    return left.lastLine > right.lastLine
  }

  private mutating func read(_ bytes: [UInt8], _ line: Range<Int>) {
    lineCount += 1
    let level = ServerLogLevel(bytes, line)
    if !lastWords.isEmpty {
      // Lines of a stack trace have no level, except for panics in it. A line with a level belongs
      // to the log of the next start.
      let isTrace = level == nil || bytes[line].firstRange(of: Self.innerPanic) != nil
      // The line of the logger has the cause; the panic that follows has only its message.
      if repeatsLastWords(bytes[line]) { return }
      if isTrace, lastWords.count + line.count < Self.lineByteCountMax {
        lastWords.append(UInt8(ascii: "\n"))
        lastWords += bytes[line]
        return
      }
      endLastWords()
    }
    if level == .fatal {
      lastWords = Array(bytes[line])
      lastWordsLine = lineCount
    } else {
      judge(bytes, line, level, number: lineCount)
    }
  }

  /// Whether a line is the panic with which the logger ends the program after its own line.
  private func repeatsLastWords(_ line: ArraySlice<UInt8>) -> Bool {
    guard lineCount == lastWordsLine + 1, let panic = line.firstRange(of: Self.panic) else {
      return false
    }
    let message = line[panic.upperBound...].prefix { $0 != UInt8(ascii: "\\") && $0 >= 0x20 }
    return !message.isEmpty && lastWords.firstRange(of: Self.panic + message) == nil
      && lastWords.firstRange(of: message) != nil
  }

  private mutating func endLastWords() {
    if !lastWords.isEmpty { judge(lastWords, lastWords.indices, .fatal, number: lastWordsLine) }
    lastWords = []
  }

  /// Adds a line to the answer for its message.
  private mutating func judge(
    _ bytes: [UInt8],
    _ line: Range<Int>,
    _ level: ServerLogLevel?,
    number: Int
  ) {
    guard let best = best(of: index.matches(in: bytes, line), level) else {
      if level == .fatal { unknownEnd = (number, Array(bytes[line])) }
      return
    }
    let text = texts[best]
    let place = places[text.key] ?? answers.count
    if place == answers.count {
      places[text.key] = place
      answers.append(Answer(text.subject, message: text.message))
    }
    answers[place].add(bytes[line], number: number, level: level)
  }

  /// Returns the message that says best what is wrong, of all messages in a line.
  ///
  /// - If one message contains another, the longer one is taken.
  /// - A cause is preferred to a context or symptom. Of several causes the last one is taken,
  ///   because Go programs put the innermost error at the end.
  /// - In lines of level info or debug only the server's own messages are taken: such lines also
  ///   print settings and requests, which may contain any words.
  private func best(of matches: [MessageIndex.Match], _ level: ServerLogLevel?) -> Int? {
    let isCourse = level.map { $0 <= .info } ?? false
    let matches = matches.filter { !isCourse || texts[$0.message].message?.program == .server }
    let outermost = matches.filter { match in !matches.contains { $0.covers(match) } }
    let role = { (match: MessageIndex.Match) in
      (texts[match.message].message?.role ?? .cause).rawValue
    }
    return outermost.max { left, right in
      (role(left), left.words.lowerBound, left.wordCount)
        < (role(right), right.words.lowerBound, right.wordCount)
    }?.message
  }
}

extension MessageIndex.Match {
  /// Returns whether another match lies inside this one and has fewer words.
  fileprivate func covers(_ other: Self) -> Bool {
    wordCount > other.wordCount && words.lowerBound <= other.words.lowerBound
      && words.upperBound >= other.words.upperBound
  }
}
