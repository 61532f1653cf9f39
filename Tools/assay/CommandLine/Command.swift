/// A node of the command tree: a group of verbs, or a verb.
///
/// The parser, the help texts, the man pages and the shell completions are all made from this tree,
/// so they always agree with each other.
struct Command: Sendable {
  /// The code of a verb; an error that it throws is printed as one line on stderr.
  typealias Run = @Sendable (ParsedArguments, Output) throws -> ExitStatus

  /// The content of a node.
  enum Body: Sendable {
    /// The verbs of a group, in the order in which the help lists them.
    case group([Command])
    /// The code of a verb.
    case verb(Run)
  }

  /// An example command line, and what it shows.
  struct Example: Sendable {
    /// The command line after `assay `.
    var line: String
    /// What it shows or does, lower case, without a full stop.
    var purpose: String

    /// Creates an example.
    init(_ line: String, _ purpose: String) {
      self.line = line
      self.purpose = purpose
    }
  }

  /// Name on the command line.
  var name: String
  /// Names that etcd's own tools use for it; accepted, but not listed in the help.
  var otherNames: [String] = []
  /// One line for lists, such as `lists the segments of a log`: lower case, without a full stop.
  var summary: String
  /// Paragraphs for the verb's own help, wrapped by hand; may be empty.
  var discussion: String
  /// Positional arguments, in order; only the last may be repeated.
  var arguments: [Argument]
  /// Options the verb takes, besides `-h`.
  var options: [Option]
  /// Example command lines; the tests run them.
  var examples: [Example]
  /// The verbs of a group, or the code of a verb.
  var body: Body
  /// The heading under which the help of its group lists it.
  var heading = "VERBS"
  /// Whether the verb changes the files that it is given, also without `--in-place`.
  private var alwaysWritesInPlace = false

  /// Declares a verb.
  init(
    _ name: String,
    _ summary: String,
    discussion: String = "",
    arguments: [Argument] = [],
    options: [Option] = [],
    examples: [Example] = [],
    alwaysWritesInPlace: Bool = false,
    run: @escaping Run
  ) {
    self.name = name
    self.summary = summary
    self.discussion = discussion
    self.arguments = arguments
    self.options = options
    self.examples = examples
    self.alwaysWritesInPlace = alwaysWritesInPlace
    body = .verb(run)
  }

  /// Declares a group of verbs.
  init(group name: String, _ summary: String, discussion: String = "", _ verbs: [Command]) {
    self.name = name
    self.summary = summary
    self.discussion = discussion
    arguments = []
    options = []
    examples = []
    body = .group(verbs)
  }

  /// Whether a word on the command line is a name of this node.
  func isCalled(_ word: String) -> Bool { name == word || otherNames.contains(word) }

  /// Returns the command with further accepted names, which etcd's own tools use.
  func orCalled(_ names: String...) -> Command {
    var command = self
    command.otherNames += names
    return command
  }

  /// The same verb without the word of its group, for the top of the tree.
  var withoutGroup: Command {
    var command = self
    for place in examples.indices {
      command.examples[place].line = String(examples[place].line.drop { $0 != " " }.dropFirst())
    }
    return command
  }

  /// Returns verbs that the help lists under one heading.
  static func under(_ heading: String, _ verbs: Command...) -> [Command] {
    verbs.map { verb in
      var verb = verb
      verb.heading = heading
      return verb
    }
  }

  /// Whether a command line of this verb changes files that exist.
  func writesInPlace(_ arguments: ParsedArguments) -> Bool {
    alwaysWritesInPlace || options.contains { $0.name == "in-place" && arguments.has($0) }
  }

  /// The verbs of a group; none below a verb.
  var verbs: [Command] {
    switch body {
    case .group(let verbs): verbs
    case .verb: []
    }
  }
}

/// A positional argument of a verb.
struct Argument: Sendable {
  /// How many words an argument takes.
  enum Count: Sendable {
    /// Exactly one.
    case one
    /// One or none.
    case optional
    /// One or more; the last argument only.
    case oneOrMore
    /// Any number; the last argument only.
    case any
  }

  /// Placeholder, upper case.
  var name: String
  /// One line, lower case, without a full stop.
  var summary: String
  /// How many words it takes.
  var count: Count

  /// Declares an argument.
  init(_ name: String, _ summary: String, count: Count = .one) {
    self.name = name
    self.summary = summary
    self.count = count
  }

  /// The name as usage lines show it, such as `[PATH...]`.
  var usage: String {
    switch count {
    case .one: name
    case .optional: "[\(name)]"
    case .oneOrMore: "\(name)..."
    case .any: "[\(name)...]"
    }
  }
}
