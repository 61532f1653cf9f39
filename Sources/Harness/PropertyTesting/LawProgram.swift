internal import ByteCoding
internal import Synchronization
internal import SystemIO

/// A command-line program that lists laws, and runs them on all cores, for hours if you want.
///
/// The whole `main.swift` of such a program:
///
/// ```swift
/// import PropertyTesting
///
/// let sorting = LawSuite("sorting", [.init("sorting twice", law)])
/// LawProgram(command: "swift run -c release laws", suites: [sorting]).main()
/// ```
///
/// Without arguments it lists the laws. `-h` explains the rest.
public struct LawProgram: Sendable {
  /// The command that starts the program, for the commands that it prints.
  let command: String
  let suites: [LawSuite]
  /// Laws for programs of other people; nil if there are none.
  let programLaws: ProgramLaws?

  /// Exit status if a law does not hold.
  static let failed: Int32 = 1
  /// Exit status if not each law was tried to its end, or a report was not written.
  static let incomplete: Int32 = 8
  /// Exit status for an invalid command line.
  static let misused: Int32 = 16

  /// Creates a program.
  ///
  /// - Parameters:
  ///   - command: The command that starts it, such as `swift run laws`.
  ///   - suites: Its suites.
  ///   - programLaws: Laws for programs of other people; nil if there are none.
  public init(command: String, suites: [LawSuite], programLaws: ProgramLaws? = nil) {
    self.command = command
    self.suites = suites
    self.programLaws = programLaws
  }

  /// Runs the program with the arguments of this process, and exits.
  public func main() -> Never {
    Interruption.catchSignals()
    ThisProcess.exit(run(Array(CommandLine.arguments.dropFirst()), in: { .real }, .standard))
  }

  /// Runs the program.
  ///
  /// - Returns: The exit status.
  package func run(
    _ arguments: [String],
    in environment: @escaping @Sendable () -> CheckEnvironment,
    _ output: LawOutput
  ) -> Int32 {
    do throws(LawOptions.Complaint) {
      let options = try LawOptions(arguments)
      if options.wantsHelp {
        output.print(help)
        return 0
      }
      guard options.wantsRun else {
        list(output)
        return 0
      }
      let (suites, command) = try suites(for: options)
      let laws = try select(options.names, from: suites)
      if options.caseNumber != nil, laws.count > 1 {
        throw LawOptions.Complaint("--case needs the name of one law, not of \(laws.count)")
      }
      let rounds = LawRounds(laws, options, command: command, in: environment, output)
      return rounds.run()
    } catch {
      output.complain("laws: \(error.message)")
      return Self.misused
    }
  }

  /// Returns the suites to choose from, and the command that starts this program with them.
  private func suites(
    for options: LawOptions
  ) throws(LawOptions.Complaint) -> (suites: [LawSuite], command: String) {
    guard let program = options.program else { return (suites, command) }
    guard let programLaws else { throw LawOptions.Complaint("there are no laws for --against") }
    let suites = programLaws.suites(program)
    if options.names.isEmpty {
      let names = suites.map { "'\($0.name)'" }.joined(separator: ", ")
      throw LawOptions.Complaint("--against needs the suite that the program is for: \(names)")
    }
    return (suites, "\(command) --against \(ReportText.quoted(program))")
  }

  /// Returns the laws that some names select; all without a name.
  ///
  /// A name is that of a law or of a suite, or a part of one.
  private func select(
    _ names: [String],
    from suites: [LawSuite]
  ) throws(LawOptions.Complaint) -> [LawSuite.Member] {
    let members = suites.flatMap(\.members)
    if names.isEmpty { return members }
    var selected: [LawSuite.Member] = []
    for name in names {
      let wanted = name.lowercased()
      var found = members.filter { $0.name.lowercased() == wanted }
      if found.isEmpty {
        found = suites.filter { $0.name.lowercased() == wanted }.flatMap(\.members)
      }
      if found.isEmpty {
        found = suites.flatMap { suite in
          suite.members.filter { member in
            [suite.name, member.name, member.law.statement]
              .contains { $0.lowercased().contains(wanted) }
          }
        }
      }
      if found.isEmpty {
        throw LawOptions.Complaint(
          "no suite and no law has “\(name)” in its name; there are "
            + suites.map { "'\($0.name)'" }.joined(separator: ", ")
        )
      }
      for member in found where !selected.contains(where: { $0.name == member.name }) {
        selected.append(member)
      }
    }
    return selected
  }

  private func list(_ output: LawOutput) {
    for suite in suites {
      output.print(suite.name)
      let width = suite.members.map(\.name.count).max() ?? 0
      for member in suite.members {
        let space = String(repeating: " ", count: width - member.name.count)
        output.print("  \(member.name)\(space)  \(member.law.statement)")
      }
    }
    output.print("\nto run some: \(command) NAME, to learn more: \(command) -h")
  }

  private var help: String {
    """
    usage: \(command) [NAME...] [--for TIME] [--cases N] [--seed S] [--case N] [--shrink N]
           [--jobs N] [--junit FILE]

    Without a name, lists every law by suite. NAME is the name of a suite or of a law, or a part of
    one; 'all' runs everything. Laws run on all cores. A law that does not hold is printed with its
    smallest case, and the command that repeats it.

      --for TIME   goes on with new cases for 90s, 10m or 2h, however many laws there are
      --cases N    tries N cases of each law
      --seed S     draws the cases of an earlier run again, and tries no saved failure first
      --case N     runs case N of that seed alone
      --shrink N   tries at most N smaller cases if one fails
      --jobs N     runs N laws at once, instead of one on each core
      --junit FILE also writes the verdicts as JUnit XML
    \(programHelp)
    Exit status: 0 if all laws hold, \(Self.failed) if one does not, \(Self.misused) for a bad command line, and
    \(Self.incomplete) if the time was over before each law was tried, or FILE cannot be written. After Ctrl-C or
    SIGTERM it prints what has held so far, and exits with \(Self.incomplete) too.
    """
  }

  private var programHelp: String {
    guard let programLaws else { return "" }
    let suites = programLaws.suites("").map { "'\($0.name)'" }.joined(separator: ", ")
    return """
        --against 'COMMAND'
                     holds a program of yours to a suite: \(suites)

      \(programLaws.help)

      """
  }
}

/// Where the program writes.
package struct LawOutput: Sendable {
  /// Prints a result in whole lines.
  package var print: @Sendable (String) -> Void
  /// Prints an error in whole lines.
  package var complain: @Sendable (String) -> Void
  /// Replaces the line of progress, or clears it if the text is empty.
  package var progress: (@Sendable (String) -> Void)?

  /// Creates an output.
  package init(
    print: @escaping @Sendable (String) -> Void,
    complain: @escaping @Sendable (String) -> Void,
    progress: (@Sendable (String) -> Void)? = nil
  ) {
    self.print = print
    self.complain = complain
    self.progress = progress
  }
  /// The standard streams of this process.
  static var standard: LawOutput {
    var output = LawOutput { line in
      _ = StandardStream.output.write(Array("\(harmless(line))\n".utf8))
    } complain: { line in
      _ = StandardStream.error.write(Array("\(harmless(line))\n".utf8))
    }
    guard StandardStream.error.isTerminal else {
      // A log gets a line every half minute.
      let last = Mutex(ContinuousClock.now)
      output.progress = { [complain = output.complain] line in
        last.withLock { last in
          guard !line.isEmpty, .now - last >= .seconds(30) else { return }
          last = .now
          complain(line)
        }
      }
      return output
    }
    output.progress = { line in
      _ = StandardStream.error.write(Array("\r\u{1B}[K\(line)".utf8))
    }
    return output
  }
}
