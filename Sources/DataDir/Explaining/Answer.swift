package import Findings

/// The subject of an answer: an explained message or a finding.
package enum Subject: Sendable {
  /// Messages of etcd, its tools or the system.
  case messages(Explanation)
  /// Findings of `assay verify` with one id: all of them, or only the one whose name or title was given.
  case finding(id: String, rows: [Problem])

  /// The name for `assay explain`.
  package var id: String {
    switch self {
    case .messages(let explanation): explanation.id
    case .finding(let id, _): id
    }
  }

  /// Whether every member logs it while it starts or stops.
  var isPassing: Bool { ServerPhase.passingTroubles.contains(id) }

  /// The highest severity of its messages or findings.
  package var severity: Severity {
    switch self {
    case .messages(let explanation): explanation.severity
    case .finding(_, let rows): rows.map(\.severity).max() ?? .notice
    }
  }
}

/// What was recognized in a text, and in which lines.
package struct Answer: Sendable {
  /// The recognized subject.
  package let subject: Subject
  /// The recognized message; nil for a finding, and for a subject that was given by name.
  package let message: KnownMessage?
  /// Whether the text is only similar to a known one, or says what failed without a known cause.
  package let isGuess: Bool
  /// Highest level of the lines; nil if they have none.
  package private(set) var level: ServerLogLevel?
  /// Number of lines with this message.
  package private(set) var lineCount = 0
  /// Number of the first of these lines, from 1.
  package private(set) var firstLine = 0
  /// Number of the last of these lines.
  package private(set) var lastLine = 0
  /// Beginning of the last of these lines.
  package private(set) var line: [UInt8] = []

  /// Whether a fault has ended the program with this message.
  var endsProgram: Bool { level == .fatal && subject.severity > .notice }

  /// Greatest number of bytes of a line that are kept.
  private static let byteCountMax = 512

  /// Creates an answer that no line belongs to yet.
  package init(_ subject: Subject, message: KnownMessage? = nil, isGuess: Bool = false) {
    self.subject = subject
    self.message = message
    self.isGuess = isGuess
  }

  /// Adds a line with this message.
  mutating func add(_ line: ArraySlice<UInt8>, number: Int, level: ServerLogLevel?) {
    lineCount += 1
    if firstLine == 0 { firstLine = number }
    lastLine = number
    self.line = Array(line.prefix(Self.byteCountMax))
    if let level { self.level = max(level, self.level ?? level) }
  }
}

/// Everything that was recognized in a log or another text.
package struct Reading: Sendable {
  /// The known messages: first those that ended the program, the latest first, then by severity.
  package var answers: [Answer] = []
  /// The last line that ended the program, if it is not in the catalogue.
  package var unknownEnd: (line: Int, text: [UInt8])?
  /// The lines of level error that are not in the catalogue; nil without any.
  package var unknownErrors: UnknownErrors?
  /// Number of the last line in which the server began to serve clients; nil without any.
  package var readyLine: Int?
  /// Number of the line with the last start, if the server has not served clients since.
  package var unfinishedStart: Int?
  /// Messages similar to a single typed line in which nothing is known; best first.
  package var guesses: [Answer] = []
  /// Number of lines that were read.
  package var lineCount = 0

  /// Creates an empty reading.
  package init() {}

  /// Whether the worst of the text is explained, or all of it is known to be harmless.
  package var isUnderstood: Bool {
    guard unknownEnd == nil, let worst = answers.first, !worst.isGuess else { return false }
    return worst.subject.severity > .notice || unknownErrors == nil && unfinishedStart == nil
  }
}

/// Lines of level error that are not in the catalogue.
package struct UnknownErrors: Sendable {
  /// Their number.
  package let count: Int
  /// Number of the last one.
  package let line: Int
  /// Its text.
  package let text: [UInt8]
}
