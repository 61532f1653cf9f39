import TestRunning
import TestSupport
import Testing
import ToolDriver

@testable import assay

/// A verb on a fixture.
struct Look: Sendable, CustomTestStringConvertible {
  var verb: Verb
  var fixture: Fixture

  var testDescription: String { "\(verb.testDescription) Fixtures/\(fixture.name)" }

  /// Every verb on every directory; of three similar members only the one that is behind its log.
  static let all: [Look] = {
    guard case .success(let fixtures) = Result(catching: Fixture.directories) else { return [] }
    let unlike = fixtures.filter { !$0.name.hasSuffix("/m2") && !$0.name.hasSuffix("/m3") }
    return Verb.looking.flatMap { verb in unlike.map { Look(verb: verb, fixture: $0) } }
  }()

  /// Output formats of the verb.
  var forms: [[String]] {
    let takesForm = verb.command.options.contains { $0.name == Option.writeOut.name }
    return takesForm ? OutputFormat.allCases.map { ["-w", $0.rawValue] } : [[]]
  }
}

@Suite(.deadline)
struct LookingTests {
  @Test func `there are fixtures to read`() throws {
    #expect(try Fixture.all().count >= 8)
  }

  /// The most important property of the tool: contents, names, times and modes stay the same.
  @Test(arguments: Look.all.sampled(oneIn: 11))
  func `reading changes nothing and needs no write permission`(look: Look) throws {
    let scratch = try Scratch()
    let copy = try scratch.copy(of: look.fixture.path, as: "copy")
    try scratch.setPermissions("copy", writable: false)
    let before = try TreeFingerprint(scratch.path)
    for form in look.forms {
      let run = try Tool.assay(look.verb.words + [copy] + form)
      if look.verb.words == ["kube", "list"], run.status == 4 {
        // The keys of these fixtures are named as in Kubernetes, and their values are random bytes.
        #expect(run.errors.contains(": not a Kubernetes object"))
      } else {
        expectAnswer(run)
      }
      #expect(try Tool.assay(look.verb.words + [copy] + form) == run, "the same every time")
    }
    #expect(try TreeFingerprint(scratch.path) == before)
  }

  /// A healthy directory gives a result, or one line that says that it has no such part.
  private func expectAnswer(_ run: Run, sourceLocation: SourceLocation = #_sourceLocation) {
    #expect(!run.output.contains("\u{1B}"), sourceLocation: sourceLocation)
    if run.status == ExitStatus.unreadable.rawValue {
      #expect(run.errorLines.count == 1 && run.output == "", sourceLocation: sourceLocation)
    } else {
      // The fixture of three members was killed before it had saved its last commit index, and
      // that of 3.4 has keys of the v2 API.
      let remarks = ["entry 798 may not be committed", "an export leaves out 5 keys of the v2 API"]
      let errors = run.errorLines.filter { line in !remarks.contains { line.hasPrefix($0) } }
      #expect(run.status == 0 && errors == [], "\(run.errors)", sourceLocation: sourceLocation)
    }
  }

  @Test(arguments: Verb.looking.sampled(oneIn: 5))
  func `a closed pipe is no error`(verb: Verb) throws {
    let name = verb.words.first == "kube" ? "kubernetes/cluster.db" : "etcd-3.5"
    let path = Repository.path("Fixtures/" + name)
    let words = verb.words.joined(separator: " ")
    let run = try Tool.shell(
      "{ \"$ASSAY\" \(words) '\(path)'; echo status $? >&2; } | head -c 1 > /dev/null"
    )
    #expect(run.errors == "status 0\n")
  }
}
