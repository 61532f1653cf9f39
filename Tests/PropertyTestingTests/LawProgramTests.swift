internal import Environment
internal import PropertyTesting
internal import Synchronization
import TestRunning
internal import Testing

@Suite(.deadline) struct `Program of laws` {
  /// What the program printed, and its exit status.
  private struct Run {
    var status: Int32
    var printed: String
    var complained: String
  }

  private static let suites = [
    LawSuite("Lists", [.init("list reversed", reversed), .init("list distinct", distinct)]),
    LawSuite(
      "Numbers",
      [.init("number nine", Law("a number isn't above nine") { _ = $0.int(in: 0...9) })]
    ),
  ]

  private static let reversed = Law(
    "a list reversed twice is the list",
    reaching: ["empty"]
  ) { choices in
    let list = choices.array(count: 0...5) { $0.int(in: 0...9) }
    choices.sometimes("empty", if: list.isEmpty)
    try choices.equal(Array(list.reversed().reversed()), list, "reversed twice")
  }

  private static let distinct = Law("a list has no element twice") { choices in
    let list = choices.array(count: 0...50) { $0.int(in: 0...100) }
    try choices.hold(Set(list).count == list.count, "\(list)")
  }

  private func run(_ arguments: String..., on stage: Stage = Stage()) -> Run {
    let (printed, complained) = (Lines(), Lines())
    let output = LawOutput {
      printed.add($0)
    } complain: {
      complained.add($0)
    }
    let program = LawProgram(command: "laws", suites: Self.suites)
    let status = program.run(arguments, in: { stage.environment() }, output)
    return Run(status: status, printed: printed.text, complained: complained.text)
  }

  @Test func `without a name every law is listed by its suite`() {
    let run = run()
    #expect(run.status == 0)
    #expect(run.printed.hasPrefix("Lists\n  list reversed  a list reversed twice is the list\n"))
    #expect(run.printed.contains("Numbers\n  number nine  a number isn't above nine\n"))
  }

  @Test func `a part of a name selects suites and laws, whatever the case of its letters`() {
    let run = run("NUMBERS", "reversed")
    #expect(run.status == 0)
    #expect(
      run.printed.contains("holds    number nine: a number isn't above nine\n         200 cases\n")
    )
    #expect(run.printed.contains("holds    list reversed: a list reversed twice is the list\n"))
    #expect(!run.printed.contains("no element twice"))
  }

  @Test func `a seed means that seed, also after a failure of another one was saved`() {
    let stage = Stage()
    #expect(run("distinct", "--seed", "7", on: stage).printed.contains(" of seed 0x7"))
    #expect(run("distinct", on: stage).printed.contains(" of seed 0x7, by an earlier run"))
    let other = run("distinct", "--seed", "8", "--jobs", "1", on: stage).printed
    #expect(other.contains(" of seed 0x8") && !other.contains("by an earlier run"), "\(other)")
  }

  @Test func `the verdicts are written as JUnit XML, or the status says that they are not`() throws
  {
    let stage = Stage()
    #expect(run("lists", "--junit", "/home/pack/laws.xml", on: stage).status == 1)
    let xml = String(decoding: try #require(stage.files.files["home/pack/laws.xml"]), as: UTF8.self)
    #expect(xml.contains(#"tests="2" failures="1""#), "\(xml)")
    #expect(xml.contains(#"name="list distinct"><failure>the law does not hold"#), "\(xml)")
    #expect(run("numbers", "--junit", "/nowhere/laws.xml").status == 8)
  }

  @Test func `an interrupted run says what has held so far`() {
    let (count, printed) = (Lines(), Lines())
    let law = Law("counts") { _ in count.add("") }
    let program = LawProgram(
      command: "laws",
      suites: [LawSuite("two", [.init("first", law), .init("second", law)])]
    )
    let status = program.run(
      ["all", "--jobs", "1"],
      in: {
        var environment = Stage().environment()
        environment.isInterrupted = { count.text.count >= 5 }
        return environment
      },
      LawOutput(print: printed.add, complain: printed.add)
    )
    #expect(status == 8 && printed.text.contains("so far   first: counts\n"), "\(printed.text)")
    #expect(printed.text.contains("untried  second: counts\n"), "\(printed.text)")
  }

  @Test func `shrinking keeps the check that has failed first`() {
    let law = Law("two checks") { choices in
      let number = choices.int(in: 0...1_000_000)
      try choices.hold(number < 1_000, "large: \(number)")
      try choices.hold(number == 0, "small: \(number)")
    }
    let messages = (UInt64(1)...20).compactMap { seed -> (found: String, shrunk: String)? in
      let runs = [0, 1_000].map { law.run(RunSettings(seed: seed, cases: 50, shrinkRuns: $0)) }
      guard case .falsified(_, let found) = runs[0], case .falsified(_, let shrunk) = runs[1]
      else { return nil }
      return (found.message, shrunk.message)
    }
    #expect(messages.contains { $0.found.hasPrefix("large") })
    for (found, shrunk) in messages {
      #expect(shrunk == (found.hasPrefix("large") ? "large: 1000" : "small: 1"))
    }
  }

  @Test func `a name that matches nothing is an error`() {
    let run = run("lists", "no such law")
    #expect(run.status == 16)
    #expect(run.printed == "")
    #expect(run.complained.contains("“no such law”"))
  }

  @Test(arguments: [
    ["--for"], ["--for", "5"], ["--for", "-1s"], ["--cases", "0"], ["--seed", "x"], ["--fast"],
    ["lists", "--case", "1"], ["lists", "--seed", "1", "--case", "1"],
    ["--for", "1s", "--cases", "3"],
  ])
  func `an invalid command line gets one line`(arguments: [String]) {
    let complained = Lines()
    let output = LawOutput { _ in
    } complain: {
      complained.add($0)
    }
    let program = LawProgram(command: "laws", suites: Self.suites)
    #expect(program.run(arguments, in: { Stage().environment() }, output) == 16)
    #expect(complained.text.split(separator: "\n").count == 1)
  }

  @Test func `a broken law is printed with the command that repeats its case`() throws {
    let run = run("lists")
    #expect(run.status == 1)
    #expect(run.printed.contains("[0, 0]"))
    #expect(run.printed.contains("broken   list distinct: a list has no element twice\n"))
    let line = try #require(run.printed.split(separator: "\n").first { $0.contains("--case") })
    let words = line.split(separator: "'")
    let options = words[2].split(separator: " ").map { String($0) }
    let again = self.run(String(words[1]), options[0], options[1], options[2], options[3])
    #expect(again.status == 1)
    #expect(again.printed.contains("[0, 0]"))
  }

  @Test func `a run for some time goes on with new cases, and ends`() {
    let stage = Stage()
    stage.state.withLock { $0.secondsPerLook = 0.01 }
    let run = run("reversed", "nine", "--for", "0.2s", on: stage)
    #expect(run.status == 0)
    #expect(run.printed.contains("holds    list reversed: a list reversed twice is the list\n"))
    #expect(run.printed.contains("holds    number nine: a number isn't above nine\n"))
  }

  @Test func `laws for which there was no time are named, and have an exit status`() {
    let run = run("lists", "--for", "0.000000001s")
    #expect(run.status == 8)
    #expect(run.complained.contains("time was over: list reversed, list distinct\n"))
  }
}

/// Lines that several threads add.
private final class Lines: Sendable {
  private let state = Mutex("")
  var text: String { state.withLock { $0 } }
  func add(_ line: String) { state.withLock { $0 += "\(line)\n" } }
}
