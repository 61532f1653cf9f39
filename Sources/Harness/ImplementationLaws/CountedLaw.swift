package import PropertyTesting

/// A law for somebody else's code, with the events that show how far its cases have reached.
package struct CountedLaw: Sendable {
  /// A kind of event that the cases count.
  package struct Event: Sendable {
    /// Its name, in the singular.
    package let noun: String
    /// From this number of cases on, the law was not tried unless some case had such an event.
    package let caseCountMin: Int

    init(_ noun: String, fromCases caseCountMin: Int = 1) {
      (self.noun, self.caseCountMin) = (noun, caseCountMin)
    }
  }

  /// Its name, as `--law` takes it.
  package let name: String
  /// The law.
  package let law: Law
  /// The events that its cases count.
  package let events: [Event]
  /// Names of rare driver behaviors; a verdict lists those that no case has reached.
  package let freedoms: [String]
  /// Returns why the code seems to lack the feature that the law is about; nil if it may have it.
  package let lack: @Sendable () -> String?

  init(
    _ name: String,
    _ statement: String,
    counting events: [Event],
    freedoms: [String],
    lack: @escaping @Sendable () -> String? = { nil },
    _ body: @escaping @Sendable (Choices) throws -> Void
  ) {
    (self.name, self.events, self.freedoms, self.lack) = (name, events, freedoms, lack)
    law = Law(statement, cases: 300, reaching: events.map(\.noun), body)
  }
}

extension LawSuite {
  /// Creates a suite whose laws have a common first word in their names.
  init(_ name: String, _ prefix: String, _ laws: [CountedLaw]) {
    self.init(name, laws.map { Member("\(prefix) \($0.name)", $0.law) })
  }
}
