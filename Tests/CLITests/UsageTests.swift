import TestRunning
import TestSupport
import Testing
import ToolDriver

@testable import assay

@Suite(.deadline)
struct UsageTests {
  private func expectUsage(
    _ words: [String],
    _ complaint: String,
    sourceLocation: SourceLocation = #_sourceLocation
  ) {
    let run = Verb.run(words)
    #expect(
      run == Run(status: 16, output: "", errors: complaint + "\n"),
      sourceLocation: sourceLocation
    )
  }

  @Test func `an unknown verb gives one line with the most similar name`() {
    expectUsage(
      ["completon"],
      "assay: unknown verb 'completon'; did you mean 'completion'? (see 'assay -h')"
    )
    expectUsage(["zzz"], "assay: unknown verb 'zzz' (see 'assay -h')")
  }

  @Test func `for a verb without its group, the group is suggested`() {
    expectUsage(
      ["dump", "demo.etcd"],
      "assay: unknown verb 'dump'; did you mean 'wal dump'? (see 'assay -h')"
    )
    expectUsage(
      ["hashkv", "demo.etcd"],
      "assay: unknown verb 'hashkv'; did you mean 'mvcc hash'? (see 'assay -h')"
    )
    expectUsage(
      ["status", "backup.db"],
      "assay: unknown verb 'status'; did you mean 'snap status'? (see 'assay -h')"
    )
  }

  @Test func `the verb names of etcd's own tools are accepted`() {
    let backup = Repository.path("Fixtures/etcd-3.5-snapshot.db")
    let run = Verb.run("snapshot", "status", backup)
    #expect(run.status == 0)
    #expect(Verb.run("snap", "status", backup) == run)
  }

  @Test func `an unknown option of the tool gives one line`() {
    expectUsage(["--foo"], "assay: unknown option '--foo' (see 'assay -h')")
  }

  @Test(arguments: Verb.all)
  func `an unknown option of a verb gives one line`(verb: Verb) {
    let name = verb.testDescription
    expectUsage(
      verb.words + ["--no-such-option"],
      "\(name): unknown option '--no-such-option' (see '\(name) -h')"
    )
  }

  @Test(arguments: Verb.all.filter { $0.command.arguments.contains { $0.count.isNeeded } })
  func `a missing argument gives one line`(verb: Verb) throws {
    let name = verb.testDescription
    let argument = try #require(verb.command.arguments.first)
    expectUsage(verb.words, "\(name): missing argument \(argument.name) (see '\(name) -h')")
  }

  @Test(arguments: Verb.all)
  func `an option without its value gives one line`(verb: Verb) {
    for option in verb.command.options where option.takesValue {
      let run = Verb.run(verb.words + ["PATH", "--\(option.name)"])
      #expect(run.status == 16)
      #expect(run.output == "")
      #expect(run.errorLines.count == 1)
      #expect(run.errors.contains("option '--\(option.name)' needs a value"))
    }
  }

  @Test(arguments: Verb.all.filter { !$0.command.arguments.contains(where: \.count.isOpen) })
  func `an extra argument gives one line`(verb: Verb) {
    let words = verb.command.arguments.map { _ in "/nowhere" }
    let name = verb.testDescription
    expectUsage(
      verb.words + words + ["extra"],
      "\(name): extra argument 'extra' (see '\(name) -h')"
    )
  }

  @Test(arguments: Verb.looking)
  func `a path that does not exist gives one line and exit status 8`(verb: Verb) throws {
    let run = try Tool.assay(verb.words + ["/no/such/path"])
    #expect(run.status == 8)
    #expect(run.output == "")
    #expect(run.errors == "\(verb.testDescription): /no/such/path: no such file or directory\n")
  }

  @Test(arguments: Verb.looking.sampled(oneIn: 5))
  func `a path that is not etcd's gives one line and exit status 8`(verb: Verb) throws {
    for path in ["Tests", "README.md", "/dev/null"] {
      let run = try Tool.assay(verb.words + [path.hasPrefix("/") ? path : Repository.path(path)])
      let found = "\(run.status), \(run.errorLines.count) lines, \(run.output.count) characters"
      #expect(found == "8, 1 lines, 0 characters", "\(path)")
    }
  }

  @Test func `a --wal-dir that does not exist gives one line and exit status 8`() throws {
    let directory = Repository.path("Fixtures/etcd-3.5")
    let run = try Tool.assay(["verify", "--wal-dir", "/no/such/path", directory])
    #expect(run.status == 8)
    #expect(run.output == "")
    #expect(
      run.errors
        == "assay verify: /no/such/path: no such file or directory; check that its disk is "
        + "mounted. If it is lost, make it first, owned by the user of etcd, and run this again\n"
    )
  }
}

extension Argument.Count {
  /// Whether at least one word is required.
  fileprivate var isNeeded: Bool {
    switch self {
    case .one, .oneOrMore: true
    case .optional, .any: false
    }
  }

  /// Whether the number of words has no upper limit.
  fileprivate var isOpen: Bool {
    switch self {
    case .oneOrMore, .any: true
    case .one, .optional: false
    }
  }
}
