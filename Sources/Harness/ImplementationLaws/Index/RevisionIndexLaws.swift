public import PropertyTesting

/// The laws of compaction for an index of your own.
public enum RevisionIndexLaws {
  /// What a law asks for, besides right reads.
  enum Part: String, CaseIterable {
    case reads, compaction, watches, hashes, restarts

    var statement: String {
      switch self {
      case .reads: "a read finds the last put of each key that exists at its revision"
      case .compaction: "a compaction changes no later read, and keeps nothing that none needs"
      case .watches: "a compaction keeps a deletion at its own revision, for watchers from there"
      case .hashes: "the rows that are hashed at a revision do not depend on earlier compactions"
      case .restarts: "an index that is restored from the rows that are left answers as before"
      }
    }

    var events: [IndexRun.Event] {
      switch self {
      case .reads: [.change]
      case .compaction, .hashes: [.change, .compaction]
      case .watches: [.change, .compaction, .deletion]
      case .restarts: [.change, .compaction, .restart]
      }
    }
  }

  /// Returns the laws `revisions reads`, `revisions compaction`, `revisions watches`,
  /// `revisions hashes` and `revisions restarts`.
  ///
  /// - Parameter make: Returns an empty index.
  /// - Returns: The suite `revision index`.
  public static func suite(_ make: @escaping @Sendable () throws -> any RevisionIndex) -> LawSuite {
    LawSuite("revision index", "revisions", laws { (try make(), { [] }) })
  }

  /// Returns the same laws for a program that speaks JSON lines; it is started once for each thread.
  public static func suite(program command: String) -> LawSuite {
    LawSuite("revision index", "revisions", laws(program: command))
  }

  /// Returns the laws for a program, with what they count.
  package static func laws(program command: String) -> [CountedLaw] {
    let pool = ProgramPool(command)
    return laws {
      let pipe = try pool.lend()
      return (PipedIndex(pipe), pipe.errorReport)
    }
  }

  /// Throws unless a program answers a read of an empty index.
  package static func probe(program command: String) throws {
    let pipe = try ProgramPool(command).lend()
    _ = try pipe.probe { try PipedIndex(pipe).range(from: "a", to: "b", at: 1) }
  }

  /// Returns the laws; `make` returns an empty index, and the end of what it has printed as errors.
  private static func laws(
    _ make: @escaping @Sendable () throws -> (any RevisionIndex, () -> [String])
  ) -> [CountedLaw] {
    Part.allCases.map { part in
      let events = part.events.map { CountedLaw.Event($0.rawValue) }
      let freedoms = IndexRun.Freedom.allCases.map(\.rawValue)
      return CountedLaw(part.rawValue, part.statement, counting: events, freedoms: freedoms) {
        choices in
        var errorReport = { [String]() }
        let run = try IndexRun(part, choices) {
          let (index, report) = try make()
          errorReport = report
          return index
        }
        do { try run.run() } catch {
          if choices.keepsNotes { for line in errorReport() { choices.note(line) } }
          throw error
        }
      }
    }
  }
}
