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
  private var answers: [String: Answer] = [:]
  private var unknownEnd: (line: Int, text: [UInt8])?
  private var unknownErrors: UnknownErrors?
  private var phase: ServerPhase?
  /// What was found before the server began its last start.
  private var beforeStart: (answers: [String: Answer], unknownErrors: UnknownErrors?) = ([:], nil)
  private var readyLine: Int?
  private var unfinishedStart: Int?
  private var lineCount = 0
  /// The start of a line that is not complete yet.
  private var rest: [UInt8] = []
  /// The line that ended the program, with the part of the stack trace that was read.
  private var lastWords: [UInt8] = []
  private var lastWordsLine = 0
  private var areLastWordsOfEtcd = false
  /// Beginning of the first line, unless etcd has logged it, because it may have typing errors.
  private var typed: [UInt8] = []

  /// Creates an explainer that has read nothing.
  package init() {}

  /// Reads the next bytes of the log; a line may continue in the next piece.
  ///
  /// - Complexity: O(*n*) in the number of bytes
  package mutating func take(_ piece: [UInt8]) {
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
    reading.answers = answers.values.sorted(by: Self.matters)
    (reading.lineCount, reading.readyLine) = (lineCount, readyLine)
    (reading.unknownErrors, reading.unfinishedStart) = (unknownErrors, unfinishedStart)
    let lastEnd = answers.values.filter(\.endsProgram).map(\.lastLine).max() ?? 0
    if let unknownEnd, unknownEnd.line > lastEnd { reading.unknownEnd = unknownEnd }
    if answers.isEmpty, lineCount == 1 { reading.guesses = Catalogue.nearest.answers(to: typed) }
    return reading
  }

  /// Returns whether an answer is sorted before another one.
  ///
  /// Messages that ended the program come first, then the others by severity, and causes before their
  /// usual consequences; the latest first.
  private static func matters(_ left: Answer, _ right: Answer) -> Bool {
    if left.endsProgram != right.endsProgram { return left.endsProgram }
    if !left.endsProgram {
      if left.subject.severity != right.subject.severity {
        return left.subject.severity > right.subject.severity
      }
      if left.isGuess != right.isGuess { return right.isGuess }
      if left.subject.isPassing != right.subject.isPassing { return right.subject.isPassing }
    }
    return left.lastLine > right.lastLine
  }

  private mutating func read(_ bytes: [UInt8], _ line: Range<Int>) {
    lineCount += 1
    let form = ServerLogLevel.read(bytes, line)
    let (level, isOfEtcd) = (form?.level, form?.isOfEtcd ?? false)
    if lineCount == 1, !isOfEtcd { typed = Array(bytes[line].prefix(NearestText.byteCountMax)) }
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
      (lastWordsLine, areLastWordsOfEtcd) = (lineCount, isOfEtcd)
    } else {
      judge(bytes, line, level, isOfEtcd: isOfEtcd, number: lineCount)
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
    if !lastWords.isEmpty {
      judge(
        lastWords,
        lastWords.indices,
        .fatal,
        isOfEtcd: areLastWordsOfEtcd,
        number: lastWordsLine
      )
    }
    lastWords = []
  }

  /// Adds a line to the answer for its message.
  private mutating func judge(
    _ bytes: [UInt8],
    _ line: Range<Int>,
    _ level: ServerLogLevel?,
    isOfEtcd: Bool,
    number: Int
  ) {
    let matches = index.matches(in: bytes, line)
    for match in matches where match.message >= texts.count {
      enter(ServerPhase.beginnings[match.message - texts.count].phase, line: number)
    }
    let match = best(of: matches.filter { $0.message < texts.count }, level, isOfEtcd: isOfEtcd)
    let isOfStop = phase == .stopping && isOfEtcd && level != .fatal
    guard let match, case let text = texts[match.message] else {
      if level == .fatal { unknownEnd = (number, Array(bytes[line])) }
      if level == .error, !isOfStop {
        let count = (unknownErrors?.count ?? 0) + 1
        unknownErrors = UnknownErrors(count: count, line: number, text: Array(bytes[line]))
      }
      return
    }
    if isOfStop, text.subject.isPassing { return }
    // Other programs use bolt and raft too, and a few plain words can stand in any sentence.
    let isPlain = match.followsWord && match.wordCount <= 3 && !text.text.contains(":")
    let isChance =
      !isOfEtcd && text.message?.program == .server
      && (isPlain || JournalTag(bytes[line])?.mayBeEtcd == false)

    // A line that does not name its cause must not count as one that does.
    let isGuess = text.role < .cause || isChance
    let new = Answer(text.subject, message: text.message, isGuess: isGuess)
    answers[text.key + (isGuess ? "?" : ""), default: new].add(
      bytes[line],
      number: number,
      level: level
    )
  }

  /// Begins a phase; a start that succeeds ends the troubles that every start has.
  private mutating func enter(_ next: ServerPhase, line: Int) {
    if next == .starting { (beforeStart, unfinishedStart) = ((answers, unknownErrors), line) }
    if next == .serving { (readyLine, unfinishedStart) = (line, nil) }
    if next == .serving, phase == .starting {
      answers = answers.filter { !$0.value.subject.isPassing }
        .merging(beforeStart.answers) { later, _ in later }
      unknownErrors = beforeStart.unknownErrors
    }
    phase = next
  }

  /// Returns the message that says best what is wrong, of all messages in a line.
  ///
  /// - If one message contains another, the longer one is taken, unless it only quotes a cause.
  /// - A cause is preferred to a context or symptom. Of several causes the last one is taken,
  ///   because Go programs put the innermost error at the end.
  /// - etcd's lines of level info or debug also print settings and requests, which may contain any
  ///   words. There only the server's own messages are taken, unless one of them announces an error.
  ///   Other programs, such as k3s, log errors at any level.
  private func best(of all: [MessageIndex.Match], _ level: ServerLogLevel?, isOfEtcd: Bool)
    -> MessageIndex.Match?
  {
    func role(_ match: MessageIndex.Match) -> KnownMessage.Role { texts[match.message].role }
    var matches = all.filter { !isOfEtcd || role($0) != .origin }
    if isOfEtcd, level ?? .fatal <= .info {
      let own = matches.filter { texts[$0.message].message?.program == .server }
      if !own.contains(where: { role($0) == .context }) { matches = own }
    }
    let outermost = matches.filter { match in
      !matches.contains { $0.covers(match) && (role($0) >= role(match) || !$0.hasGap) }
    }
    return outermost.max { left, right in
      (role(left), left.words.lowerBound, left.wordCount)
        < (role(right), right.words.lowerBound, right.wordCount)
    }
  }
}

extension MessageIndex.Match {
  /// Whether other words stand between its parts.
  fileprivate var hasGap: Bool { words.count > wordCount }

  /// Returns whether another match lies inside this one and has fewer words.
  fileprivate func covers(_ other: Self) -> Bool {
    wordCount > other.wordCount && words.lowerBound <= other.words.lowerBound
      && words.upperBound >= other.words.upperBound
  }
}
