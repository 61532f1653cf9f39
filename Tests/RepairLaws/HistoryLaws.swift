internal import DataDirAdvice
internal import DataDirCheck
internal import Environment
internal import Histories
package import PropertyTesting

/// How sound directories and backups are related, held to the lives that have made them.
package enum HistoryLaws {
  /// Returns the law that the files of one history are never told apart, and twins never joined.
  package static func relation(cases: Int = 10) -> Law {
    Traffic.plain.law(
      "one history is never called forked, and a twin never the same",
      cases: cases,
      reaching: ["the same", "a conflict"]
    ) { choices in
      let (member, others) = try read(choices)
      for (source, reader) in others {
        let relation = try SourceRelation(member, reader)
        choices.sometimes("the same", if: relation.kind == .same)
        choices.sometimes("a conflict", if: relation.isConflict)
        let isWrong =
          source.relation == .own && relation.isConflict
          || source.relation == .twin && relation.kind == .same
        try choices.hold(!isWrong, "\(source.path) is called \(relation.kind)")
      }
    }
  }

  /// Returns the law that a conflict does not depend on which of two sources is named first.
  package static func symmetry(cases: Int = 10) -> Law {
    Traffic.plain.law(
      "two sources conflict in either order, or in none",
      cases: cases,
      reaching: ["a conflict"]
    ) { choices in
      let (member, others) = try read(choices)
      for (source, reader) in others {
        let (one, two) = (try SourceRelation(member, reader), try SourceRelation(reader, member))
        choices.sometimes("a conflict", if: one.isConflict)
        try choices.hold(
          one.isConflict == two.isConflict,
          "\(source.path): \(one.kind), and \(two.kind)"
        )
      }
    }
  }

  /// Lets a member live, and reads it and all that could be named beside it.
  private static func read(_ choices: Choices) throws -> (
    SourceReader, [(LivedCluster.Source, SourceReader)]
  ) {
    let past = choices.element(of: [LivedCluster.Past.nothing, .restored, .forked, .branched])
    let cluster = try LivedCluster(
      choices,
      memberCount: 1,
      past: past,
      hasTwin: past == .nothing,
      isKubernetes: choices.bool(),
      keepsBackups: true
    )
    let disk = InMemoryFileSystem(cluster.files)
    func open(_ path: String) throws -> SourceReader {
      let report = try Verifier(disk, runner: SerialRunner()).verify(path)
      guard let found = try SourceReader(report, on: disk, progress: SilentProgress()) else {
        throw Falsified("\(path) cannot be read")
      }
      return found
    }
    return (try open("m1"), try cluster.sources.map { ($0, try open($0.path)) })
  }
}
