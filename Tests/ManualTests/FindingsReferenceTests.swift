import Findings
import TestRunning
import Testing

/// `Tools/Manual/findings.md` is made from the catalogue; `REWRITE=1` writes it anew.
@Suite(.deadline)
struct FindingsReferenceTests {
  private static let path = "Tools/Manual/findings.md"

  @Test func `the reference of findings is what the catalogue says`() throws {
    let lines = [Self.introduction] + Self.families.flatMap(Self.section)
    let current = Document(path: Self.path, text: lines.joined(separator: "\n") + "\n")
    try Document(Self.path).expect(becoming: current)
  }

  @Test func `the reference has every problem, and the specification no other id`() throws {
    let letters = Set(Self.families.map(\.letter))
    #expect(Problem.catalogue.filter { !letters.contains(String($0.id.prefix(1))) } == [])
    let specified = try Document("Sources/DataDir/problems.md").text
      .matches(of: /\n\| ([A-Z]\d+) \|/).map { String($0.output.1) }
    #expect(specified.count > 60)
    #expect(Set(specified).subtracting(Problem.catalogue.map(\.id)) == [])
  }

  private static let families = [
    (letter: "W", heading: "The WAL"),
    (letter: "S", heading: "Snapshots and backups"),
    (letter: "B", heading: "Pages of the database"),
    (letter: "M", heading: "Keys and revisions"),
    (letter: "C", heading: "Agreement between WAL, snapshots and database"),
    (letter: "D", heading: "Files"),
    (letter: "N", heading: "Several members compared"),
  ]

  private static let introduction = """
    <!-- Generated from Sources/DataDir/Findings: REWRITE=1 swift test --filter ManualTests -->

    # Findings

    These are the problems that `assay verify` reports. Several can share an id, and each has a name
    of its own. Both are stable. `assay explain` takes either, and says what may help.
    Only `assay verify` has the files, so only it prints the commands, and what they lose.

    A report can give another severity than the usual one below, if the directory shows that the
    problem matters more or less.

    | severity | meaning |
    |---|---|
    | error | etcd refuses to start, panics or serves wrong data, or data are lost |
    | warning | etcd runs, but something is wrong or at risk |
    | notice | worth knowing |

    | repair | what `assay verify` may offer |
    |---|---|
    | safe | commands that need only this directory, and lose no committed data |
    | proof | a repair, as far as the WAL, another member or a backup proves it; or else a new member |
    | never | a comparison; which directories to keep is your choice |
    | none | no repair, because the files need none |
    """

  private static func section(_ family: (letter: String, heading: String)) -> [String] {
    let problems = Problem.catalogue.filter { $0.id.hasPrefix(family.letter) }
      .sorted { ($0.id.count, $0.id, $0.name) < ($1.id.count, $1.id, $1.name) }
    let head = [
      "| id | name | severity | problem, and what etcd does | repair |", "|---|---|---|---|---|",
    ]
    return ["", "## \(family.letter): \(family.heading)", ""] + head + problems.map(row)
  }

  private static func row(_ problem: Problem) -> String {
    let threads =
      problem.references.isEmpty ? "" : " (\(problem.references.joined(separator: ", ")))"
    let text = "**\(escaped(problem.title))**: \(escaped(problem.consequence))\(threads)"
    let cells = [
      problem.id, "`\(problem.name)`", problem.severity.rawValue, text, problem.repair.rawValue,
    ]
    return "| \(cells.joined(separator: " | ")) |"
  }

  private static func escaped(_ text: String) -> String {
    text.replacing(/[|*<]/) { "\\" + $0.output }
  }
}
