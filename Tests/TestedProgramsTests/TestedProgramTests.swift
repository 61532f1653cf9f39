import TestRunning
internal import Testing
internal import ToolDriver

/// Programs in other languages, held to the laws by `laws --against`.
@Suite("Laws for programs", .deadline) struct TestedProgramTests {
  /// An index of one key in awk, which keeps every change.
  ///
  /// With `bug=1`, a compaction drops a tombstone at its own revision, as etcd#19179 does.
  private static let index = #"""
    function last(at, i) { for (i = n; i > 0 && main[i] > at; i--); return i }
    function kept(at, i) {
      i = last(at)
      return i && gone[i] && (bug || main[i] < at) ? 0 : i
    }
    function state(at, i, first) {
      i = last(at)
      if (!i || gone[i]) return "revision not found"
      for (first = i; first > 1 && !gone[first - 1]; first--);
      return "modified=" name[i] " created=" name[first] " version=" i - first + 1
    }
    function since(at, i, text) {
      for (i = 1; i <= n; i++)
        if (main[i] >= at && (i == n || main[i + 1] > main[i]) && (main[i] > floor || i == rest))
          text = text (text ? " " : "") name[i]
      return "[" text "]"
    }
    function listed(i) { return "[" (i ? name[i] : "") "]" }
    $1 == "case" { n = floor = rest = 0; print; next }
    $1 == "put" || $1 == "tombstone" {
      name[++n] = $2; main[n] = int($2); gone[n] = $1 == "tombstone"; answer = "ok"
    }
    $1 == "compact" { floor = $2; rest = kept($2); answer = "available=" listed(rest) }
    $1 == "get" { answer = state($2) }
    $1 == "since" { answer = since($2) }
    $1 == "keep" { i = last($2); answer = listed(gone[i] ? 0 : i) }
    { print $0 " => " answer }
    """#

  private func laws(_ suite: String, against command: String, _ options: String...) throws -> Run {
    let words = [suite, "--against", command] + options
    return try Tool.run(Tool.path(of: "laws"), words, environment: ["ASSAY_FAILURES": ""])
  }

  private func laws(onIndexWithBug bug: Int) throws -> Run {
    let scratch = try Scratch()
    try scratch.write(Array(Self.index.utf8), to: "index.awk")
    let command = "awk -v bug=\(bug) -f '\(scratch.path("index.awk"))'"
    return try laws("keyIndex compaction", against: command)
  }

  @Test func `an index in another language holds`() throws {
    let run = try laws(onIndexWithBug: 0)
    #expect(run.status == 0, "\(run.output)")
  }

  @Test func `a bug in it is shown with the fewest commands`() throws {
    let run = try laws(onIndexWithBug: 1)
    #expect(run.status == 1)
    let steps = run.output.split(separator: "\n").map { $0.drop { !$0.isLetter } }
      .filter { $0.hasPrefix("put") || $0.hasPrefix("tombstone") || $0.hasPrefix("compact") }
    // Shrinking may leave one more compaction before the key is written.
    #expect(steps.count <= 4, "\(steps)")
    #expect(steps.suffix(3).map { $0.prefix { $0 != " " } } == ["put", "tombstone", "compact"])
    #expect(run.output.contains("the answer is 'available=[]', but must be 'available=["))
  }

  @Test(arguments: [
    ("keyIndex compaction", "keyindex"), ("raft", "raft"), ("quorum", "quorum"),
    ("confchange", "confchange"),
  ])
  func `assay itself is such a program`(suite: String, group: String) throws {
    let run = try laws(suite, against: "'\(Tool.path)' \(group) exec -", "--cases", "40")
    #expect(run.status == 0, "\(run.output)")
  }

  @Test(arguments: [
    ("yes", "prints without end: y …"), ("kill -SEGV $$", "was ended by signal 11"),
    ("cat >/dev/null", "prints nothing"), ("cat", "the answer is missing"),
    ("no-such-program", "no-such-program"),
  ])
  func `a program that does not answer gets a verdict`(command: String, verdict: String) throws {
    let run = try laws("keyIndex compaction", against: command, "--shrink", "3")
    #expect(run.status == 1)
    #expect(run.output.contains(verdict), "\(run.output)")
  }

  @Test func `a program that does not end is ended`() throws {
    let run = try laws("keyIndex compaction", against: "sleep 600", "--shrink", "0")
    #expect(run.status == 1)
    #expect(run.output.contains("has not ended 10 s after"), "\(run.output)")
  }

  @Test func `the suite must be named`() throws {
    let run = try Tool.run(Tool.path(of: "laws"), ["--against", "cat"])
    #expect(run.status == 16)
    #expect(run.errors.contains("'keyIndex compaction'"))
  }
}
