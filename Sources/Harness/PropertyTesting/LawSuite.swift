/// The laws of one part of a program.
public struct LawSuite: Sendable {
  /// A law with a short name.
  public struct Member: Sendable {
    /// The name, such as `index compaction`.
    public let name: String
    /// The law.
    public let law: Law

    /// Creates a member.
    public init(_ name: String, _ law: Law) {
      self.name = name
      self.law = law
    }
  }

  /// Name of the part, as the suite of tests has it.
  public let name: String
  /// Its laws.
  public let members: [Member]

  /// Creates a suite.
  public init(_ name: String, _ members: [Member]) {
    self.name = name
    self.members = members
  }

  /// Returns the same laws with `factor` times as many cases, for example for a release build.
  public func times(_ factor: Int) -> LawSuite {
    let members = members.map { member in
      let law = member.law
      let cases = factor * law.cases
      return Member(member.name, Law(law.statement, cases: cases, reaching: law.reaching, law.body))
    }
    return LawSuite(name, members)
  }
}
