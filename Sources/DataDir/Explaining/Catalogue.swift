internal import Findings

/// Everything that can be explained: messages of etcd, its tools and the system, and findings.
package enum Catalogue {
  /// A text that can be recognized.
  struct Text: Sendable {
    /// The text, with `…` for what varies.
    var text: String
    /// The message with this text; nil for the title of a finding.
    var message: KnownMessage?
    /// The explanation or finding that the text belongs to.
    var subject: Subject

    /// What it says about an error.
    var role: KnownMessage.Role { message?.role ?? .cause }
    /// Key that is equal for all texts with the same answer.
    var key: String { message == nil ? subject.id + " " + text : subject.id }
  }

  /// Explanations of messages, by topic.
  package static let explanations: [Explanation] =
    logMessages + raftMessages + snapshotMessages + databaseMessages + rowMessages
    + membershipMessages + versionMessages + startMessages + fileMessages + runningMessages
    + requestMessages + networkMessages + certificateMessages + toolMessages + kubernetesMessages

  /// Every text that can be recognized.
  static let texts: [Text] =
    explanations.flatMap { explanation in
      explanation.messages.map {
        Text(text: $0.text, message: $0, subject: .messages(explanation))
      }
    } + titles

  /// The titles of findings; the alarms share one.
  private static let titles: [Text] = Problem.catalogue.compactMap { problem in
    let rows = Problem.catalogue.filter { $0.title == problem.title }
    guard rows.first == problem else { return nil }
    return Text(text: problem.title, subject: .finding(id: problem.id, rows: rows))
  }

  /// Index that finds the texts in log lines; the beginnings of the phases follow them.
  static let index = MessageIndex(texts.map(\.text) + ServerPhase.beginnings.map(\.text))
  /// Index that finds the texts most similar to another one.
  static let nearest = NearestText(texts)

  /// Returns the finding or explanation with an id or a name; upper and lower case are equal.
  package static func subject(named name: String) -> Subject? {
    let name = name.lowercased()
    let rows = Problem.catalogue.filter { $0.id.lowercased() == name || $0.name == name }
    if let id = rows.first?.id { return .finding(id: id, rows: rows) }
    return explanations.first { $0.id == name }.map(Subject.messages)
  }

  /// Returns the explanations of messages that belong to a finding.
  static func explanations(with finding: String) -> [Explanation] {
    explanations.filter { $0.findings.contains(finding) }
  }
}
