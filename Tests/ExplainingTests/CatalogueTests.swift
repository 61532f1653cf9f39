import Explaining
import Findings
import TestRunning
import Testing

@Suite(.deadline)
struct CatalogueTests {
  private let explanations = Catalogue.explanations

  /// Texts in place of `…` in a message: a number, an id, a path, and words.
  static let fillers = ["12", "8e9e05c52164694d", "\"/var/lib/etcd/member/snap/db\"", "two words"]

  @Test(arguments: fillers)
  func `every message leads to its own explanation`(filler: String) {
    for explanation in explanations {
      for message in explanation.messages {
        let text = message.text.replacing("…", with: filler)
        #expect(ids(text) == [explanation.id], "\(text)")
      }
    }
  }

  @Test func `names are unique and differ from the ids of findings`() {
    let names = explanations.map(\.id)
    #expect(Set(names).count == names.count)
    let plain = /[a-z0-9]+(-[a-z0-9]+)*/
    #expect(names.filter { $0.wholeMatch(of: plain) == nil } == [])
    for name in names { #expect(Catalogue.subject(named: name)?.id == name) }
  }

  @Test func `every explanation says what to do, in sentences`() {
    for explanation in explanations {
      #expect(explanation.meaning.hasSuffix("."), "\(explanation.id)")
      #expect(!explanation.advice.isEmpty, "\(explanation.id)")
      #expect(explanation.advice.allSatisfy { ".:".contains($0.text.last ?? " ") })
    }
  }

  /// The help of `assay explain` or the advice itself explains these words.
  @Test func `words in capitals in commands are known placeholders`() {
    let known: Set = [
      "DIR", "NEW", "NAME", "URL", "ID", "ENDPOINT", "CLUSTER", "BACKUP", "REVISION", "USER",
      "CERT", "KEY", "CA", "CONTAINER", "NEWEST", "ETCDCTL_API", "ENDPOINTS", "FILE", "HOST",
      "PORT", "PEER", "OTHER", "RELEASE",
    ]
    let commands = explanations.flatMap { explanation in
      explanation.advice.flatMap(\.commands) + [explanation.check].compactMap(\.self)
    }
    let words = commands.flatMap { $0.matches(of: /\b[A-Z][A-Z_]+\b/).map { String($0.output) } }
    #expect(Set(words).subtracting(known) == [])
  }

  @Test func `explanations refer only to findings that exist`() {
    let known = Set(Problem.catalogue.map(\.id))
    for explanation in explanations {
      #expect(Set(explanation.findings).subtracting(known) == [], "\(explanation.id)")
    }
  }
}

@Suite(.deadline)
struct FindingTests {
  @Test(arguments: Problem.catalogue)
  func `a name leads to its problem alone`(problem: Problem) throws {
    guard case .finding(let id, let rows)? = Catalogue.subject(named: problem.name) else {
      Issue.record("\(problem.name) is not known")
      return
    }
    #expect(id == problem.id && rows == [problem])
  }

  @Test(arguments: Problem.catalogue)
  func `advice on a finding leads to verify, and changes no file by itself`(problem: Problem) {
    let commands = Advice.list(for: [problem]).flatMap(\.commands)
    #expect(problem.remedy == .nothing || commands.first?.hasPrefix("assay verify ") == true)
    let isRepairable = Finding(problem, at: Place(), observed: "", expected: "").isRepairable
    #expect(!isRepairable || commands.contains("assay repair DIR"))
    #expect(!commands.contains { $0.contains("--in-place") || $0.contains("set-aside") })
  }

  @Test(arguments: Set(Problem.catalogue.map(\.id)).sorted())
  func `an id is explained in upper and lower case`(id: String) throws {
    for name in [id, id.lowercased()] {
      let subject = try #require(Catalogue.subject(named: name))
      var reading = Reading()
      reading.answers = [Answer(subject)]
      let lines = reading.lines(ReportForm())
      for row in Problem.catalogue where row.id == id {
        #expect(lines.contains { $0.contains(row.title) })
      }
    }
  }

  @Test func `a title leads to its finding`() {
    for row in Problem.catalogue { #expect(ids(row.title) == [row.id], "\(row.title)") }
  }

  /// The consequences of findings quote etcd's messages in double quotes.
  @Test func `every message that a finding quotes is explained`() {
    let quoted = Problem.catalogue.flatMap { row in
      row.consequence.matches(of: /"([^"]{6,})"/).map { String($0.output.1) }
    }
    #expect(quoted.count > 15)
    for text in quoted {
      let known = reading(text).answers.contains { answer in
        if case .messages = answer.subject { true } else { false }
      }
      #expect(known, "\(text)")
    }
  }
}
