/// Exit status of the tool; the numbers are those of fsck.
enum ExitStatus: Int32, CaseIterable, Sendable {
  /// No errors were found.
  case clean = 0
  /// Errors were found and repaired.
  case repaired = 1
  /// Errors were found, or a repair was refused.
  case errorsFound = 4
  /// The path could not be read, or does not hold what the verb reads.
  case unreadable = 8
  /// The command line is invalid.
  case usage = 16

  /// A few words for the help and the man pages.
  var meaning: String {
    switch self {
    case .clean: "clean"
    case .repaired: "repaired"
    case .errorsFound: "errors found"
    case .unreadable: "could not read the input"
    case .usage: "wrong usage"
    }
  }
}

/// An invalid command line; the tool prints one line and exits with 16.
struct UsageError: Error {
  /// What is wrong, lower case, without a full stop.
  var message: String

  /// Creates an error.
  init(_ message: String) { self.message = message }
}

/// The path cannot be read or does not hold what the verb reads; the tool exits with 8.
struct UnreadableInput: Error {
  /// What is wrong, lower case, without a full stop; starts with the path.
  var message: String

  /// Creates an error.
  init(_ message: String) { self.message = message }
}
