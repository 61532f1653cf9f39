package import Findings

/// What a group of messages means, how to confirm it, and what to do.
package struct Explanation: Sendable {
  /// Stable name for `assay explain`, such as `log-checksum`.
  package let id: String
  /// How serious it is for the operator.
  package let severity: Severity
  /// Messages with this meaning, the best known first.
  package let messages: [KnownMessage]
  /// What happened, in a few sentences.
  package let meaning: String
  /// Ids of the findings that `assay verify` reports in this case; may be empty.
  package let findings: [String]
  /// A command that shows the cause; without one, `assay verify` shows one of the findings.
  package let check: String?
  /// What to do, in the order to try.
  package let advice: [Advice]
  /// Issues and pull requests about it, such as `etcd#13766`.
  package let threads: [String]

  /// Creates an explanation.
  package init(
    _ id: String,
    _ severity: Severity,
    _ messages: [KnownMessage],
    _ meaning: String,
    findings: [String] = [],
    check: String? = nil,
    advice: [Advice],
    threads: [String] = []
  ) {
    self.id = id
    self.severity = severity
    self.messages = messages
    self.meaning = meaning
    self.findings = findings
    self.check = check
    self.advice = advice
    self.threads = threads
  }
}

/// One recovery procedure: when to use it, its commands in general form, and what it loses.
///
/// Words in capitals in the commands are placeholders: `DIR` is a data directory, `NEW` a directory
/// that does not exist yet, `NAME`, `URL` and `ID` are the name, peer URL and id of a member.
package struct Advice: Sendable {
  /// When it helps and what it does, as a sentence.
  package let text: String
  /// Commands in the order to run them; may be empty.
  package let commands: [String]
  /// The data that is lost, such as `everything written after the backup`; nil for none.
  package let loss: String?

  /// Whether a command starts etcd after others, which it must not do if one of them has failed.
  var isBlock: Bool { commands.dropFirst().contains { $0.hasPrefix("etcd ") } }

  /// Creates a piece of advice.
  package init(_ text: String, _ commands: [String] = [], loses loss: String? = nil) {
    self.text = text
    self.commands = commands
    self.loss = loss
  }
}
