public import PropertyTesting
package import Simulation

/// The laws of raft for a node of your own.
///
/// ```swift
/// let suite = RaftNodeLaws.suite { settings, disk in MyNode(settings, disk) }
/// LawProgram(command: "swift run my-laws", suites: [suite]).main()
/// ```
public enum RaftNodeLaws {
  /// Starts a node on what its disk holds.
  public typealias Start = (NodeSettings, NodeDisk) throws -> any RaftNode

  /// A part of raft.
  ///
  /// Each has a law of its own, so a node needs only those that it claims.
  package enum Part: String, CaseIterable, Sendable {
    /// Each adds its inputs to those of `logs`.
    case logs, reads, snapshots, changes, transfers, stability

    private var statement: String {
      switch self {
      case .logs: "nodes elect one leader a term and apply the same entries, through any faults"
      case .reads: "a read sees all that was committed before it"
      case .snapshots: "a node that lags behind catches up from a snapshot"
      case .changes: "the laws of raft hold while voters come and go"
      case .transfers: "the laws of raft hold while leaders hand over"
      case .stability: "with pre-vote and check-quorum, a leader leads as long as a quorum hears it"
      }
    }

    /// Returns the law; `session` is called once for each case.
    package func law(_ session: @escaping @Sendable () throws -> Start) -> Law {
      Law(statement, cases: 300, reaching: ["a second leader commits"]) { choices in
        guard let (error, chart) = failure(choices, try session()) else { return }
        choices.note(chart().lines(rowMax: 60).joined(separator: "\n"))
        throw error is BrokenRaftLaw ? Falsified("\(error)") : error
      }
    }

    /// Runs a case; returns its error and its picture, or nil if the laws hold.
    package func failure(_ choices: Choices, _ start: @escaping Start) -> (
      error: any Error, chart: () -> Chart
    )? {
      var run = NodeRun(self, choices, start)
      do {
        try run.run()
        return nil
      } catch {
        let (trace, count, settings) = (run.group.trace, run.group.nodes.count, run.group.settings)
        let facts = [
          "nodes: \(count)\(settings.sendsSingleEntries ? ", one entry in a message" : "")"
        ]
        return (
          error,
          {
            Chart(
              trace,
              memberCount: count,
              title: "node \(rawValue)",
              facts: facts,
              verdict: error as? BrokenRaftLaw
            )
          }
        )
      }
    }
  }

  /// Returns the laws `node logs`, `node reads`, `node snapshots`, `node changes`, `node transfers`
  /// and `node stability`.
  ///
  /// - Parameter start: Starts a node on what its disk holds.
  /// - Returns: The suite `raft node`.
  public static func suite(
    _ start: @escaping @Sendable (NodeSettings, NodeDisk) throws -> any RaftNode
  ) -> LawSuite {
    suite(session: { start })
  }

  /// Returns the same laws for a program that speaks JSON lines; it is started once for each thread.
  public static func suite(program command: String) -> LawSuite {
    suite(session: session(program: command))
  }

  /// Throws unless a program answers the first `ready` of a node.
  package static func probe(program command: String) throws {
    _ = try session(program: command)()(NodeSettings(), NodeDisk(founders: [1, 2, 3])).ready()
  }

  /// Returns what starts the nodes of a case in a program.
  package static func session(program command: String) -> @Sendable () throws -> Start {
    let pool = ProgramPool(command)
    return {
      let pipe = try pool.lend()
      return { PipedNode($0, $1, pipe) }
    }
  }

  private static func suite(session: @escaping @Sendable () throws -> Start) -> LawSuite {
    LawSuite(
      "raft node",
      Part.allCases.map { LawSuite.Member("node \($0.rawValue)", $0.law(session)) }
    )
  }
}
