internal import ByteCoding

/// Formats the parts of a report.
enum ReportText {
  /// Returns a count with its noun: `1 case`, `10,000 cases`.
  static func counted(_ count: Int, _ noun: String) -> String {
    "\(grouped(count)) \(noun)\(count == 1 ? "" : "s")"
  }

  /// Returns a number with its digits in groups of three.
  static func grouped(_ number: Int) -> String {
    var text = ""
    let digits = String(number)
    for (index, digit) in digits.enumerated() {
      if index > 0, (digits.count - index).isMultiple(of: 3) { text += "," }
      text.append(digit)
    }
    return text
  }

  /// Returns a share in percent, such as `31 %` or `4.2 %`; below 0.05 %, the number of cases.
  static func percent(_ count: Int, of total: Int) -> String {
    guard total > 0 else { return "0 %" }
    let tenths = (count * 2000 + total) / (2 * total)
    if count > 0, tenths == 0 { return counted(count, "case") }
    if count < total, tenths >= 995 { return "99.\(min(tenths, 999) % 10) %" }
    if tenths >= 100 || tenths == 0 { return "\((tenths + 5) / 10) %" }
    return "\(tenths / 10).\(tenths % 10) %"
  }

  /// Returns a duration in seconds with one decimal.
  static func duration(_ seconds: Double) -> String {
    let tenths = Int((min(max(seconds, 0), 1e9) * 10).rounded())
    return "\(tenths / 10).\(tenths % 10) s"
  }

  /// Returns a seed in the form that `ASSAY_SEED` accepts.
  static func seed(_ seed: UInt64) -> String { "0x\(hexadecimal(seed))" }

  /// Returns the number of cases: `200 cases, 3 discarded`.
  static func cases(_ statistics: Statistics) -> String {
    let cases = counted(statistics.caseCount, "case")
    guard statistics.discardedCount > 0 else { return cases }
    return "\(cases), \(grouped(statistics.discardedCount)) discarded"
  }

  /// Returns shares: `of 10,000 cases: 31 % two operations on a key, 4.2 % a full queue`.
  ///
  /// Nil if the law tallies nothing.
  static func shares(_ statistics: Statistics) -> String? {
    let shares = statistics.tallies + statistics.reached
    if shares.isEmpty { return nil }
    let parts = shares.map { "\(percent($0.caseCount, of: statistics.caseCount)) \($0.label)" }
    return "of \(counted(statistics.caseCount, "case")): \(parts.joined(separator: ", "))"
  }

  /// Returns the pattern with which `swift test --filter` selects a test.
  ///
  /// The identifier of a test is `Module.Suite/name()`, with backticks around a name that has
  /// spaces. Characters with a meaning in a shell or a pattern become dots.
  static func filter(fileID: String, function: String) -> String {
    let module = fileID.prefix { $0 != "/" }
    let name = function[..<(function.lastIndex(of: "(") ?? function.endIndex)]
    let pattern = name.map { character in
      character.isASCII && (character.isLetter || character.isNumber || " _-".contains(character))
        ? character : "."
    }
    return "\(module).*\\W\(String(pattern))`?\\("
  }

  /// Returns a text as one word of a shell command, in quotes even if it needs none.
  static func quoted(_ text: String) -> String {
    let word = shellWord(text)
    return word == text ? "'\(text)'" : word
  }
}

/// The command with which a law is run again.
enum ReplayCommand: Sendable {
  /// The command that runs tests, with the pattern that selects the law's test.
  case test(String, filter: String)
  /// A ``LawProgram``, with the command that starts it.
  case program(String, law: String)

  /// Returns the command that repeats one case, or a whole run without a number.
  func text(seed: UInt64, caseNumber: Int? = nil) -> String {
    let seed = ReportText.seed(seed)
    switch self {
    case .test(let command, let filter):
      let one = caseNumber.map { "ASSAY_CASE=\($0) " } ?? ""
      return "ASSAY_SEED=\(seed) \(one)\(command) --filter '\(filter)'"
    case .program(let command, let law):
      let one = caseNumber.map { " --case \($0)" } ?? ""
      return "\(command) \(ReportText.quoted(law)) --seed \(seed)\(one)"
    }
  }
}
