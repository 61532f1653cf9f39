/// The command line of a ``LawProgram``.
struct LawOptions: Equatable, Sendable {
  /// Error for a command line that is invalid.
  struct Complaint: Error, Equatable {
    /// What is wrong, in one line.
    var message: String
    init(_ message: String) { self.message = message }
  }

  /// Names of suites or laws, or parts of them; none for all.
  var names: [String] = []
  /// How long to go on with new cases, in seconds; nil for one run of each law.
  var seconds: Double?
  /// Number of cases for each law; nil for the law's own.
  var caseCount: Int?
  /// Seed of the cases; nil for a new one.
  var seed: UInt64?
  /// The only case to run.
  var caseNumber: Int?
  /// Highest number of runs for shrinking; nil for the default.
  var shrinkRuns: Int?
  /// Number of laws that run at once; nil for one on each core.
  var jobCount: Int?
  /// File for the verdicts as JUnit XML; nil for none.
  var junitPath: String?
  /// Shell command of a program to hold to the laws; nil for the implementation here.
  var program: String?
  /// Whether to print the help.
  var wantsHelp = false
  /// Whether to run laws, not to list them.
  var wantsRun = false

  /// Options that have a value.
  private static let valued = [
    "--for", "--cases", "--seed", "--case", "--shrink", "--against", "--jobs", "--junit",
  ]

  /// Parses the arguments after the program's name.
  init(_ arguments: [String]) throws(Complaint) {
    var rest = arguments[...]
    while let word = rest.popFirst() {
      guard word.hasPrefix("-") else {
        names.append(word)
        continue
      }
      if word == "-h" || word == "--help" {
        wantsHelp = true
        continue
      }
      guard Self.valued.contains(word) else {
        throw Complaint("unknown option \(word); -h lists them")
      }
      guard let value = rest.popFirst() else { throw Complaint("\(word) needs a value") }
      try set(word, to: value)
    }
    wantsRun = !arguments.isEmpty
    if names.contains("all") { names = [] }
    if caseNumber != nil, seed == nil { throw Complaint("--case needs --seed, whose case it is") }
    if seconds != nil, caseCount != nil || caseNumber != nil {
      throw Complaint("--for goes on until the time is over; it takes no number of cases")
    }
  }

  private mutating func set(_ option: String, to value: String) throws(Complaint) {
    switch option {
    case "--for":
      guard let seconds = Self.seconds(value) else {
        throw Complaint("--for needs a time such as 90s, 10m or 2h, not “\(value)”")
      }
      self.seconds = seconds
    case "--cases":
      guard let count = Int(value), count > 0 else {
        throw Complaint("--cases needs a whole number above 0, not “\(value)”")
      }
      caseCount = count
    case "--seed":
      guard let seed = SavedFailure.seed(value) else {
        throw Complaint("--seed needs a number of 64 bits, decimal or 0x…, not “\(value)”")
      }
      self.seed = seed
    case "--against": program = value
    case "--junit": junitPath = value
    case "--jobs":
      guard let count = Int(value), (1...1024).contains(count) else {
        throw Complaint("--jobs needs a whole number from 1 to 1024, not “\(value)”")
      }
      jobCount = count
    default:
      guard let number = Int(value), number >= 0 else {
        throw Complaint("\(option) needs a whole number from 0, not “\(value)”")
      }
      if option == "--case" { caseNumber = number } else { shrinkRuns = number }
    }
  }

  /// Reads a time such as `90s`, `10m` or `2h`; nil if it is not valid.
  private static func seconds(_ text: String) -> Double? {
    let units: [Character: Double] = ["s": 1, "m": 60, "h": 3600]
    guard let last = text.last, let unit = units[last], let number = Double(text.dropLast()),
      number > 0, number.isFinite
    else { return nil }
    return number * unit
  }
}
