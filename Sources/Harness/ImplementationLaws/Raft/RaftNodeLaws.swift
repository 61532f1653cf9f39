public import PropertyTesting
package import Simulation
internal import Synchronization

/// The laws of raft for a node of your own.
///
/// ```swift
/// let suite = RaftNodeLaws.suite { settings, disk in MyNode(settings, disk) }
/// LawProgram(command: "swift run my-laws", suites: [suite]).main()
/// ```
public enum RaftNodeLaws {
  /// Starts a node on what its disk holds.
  public typealias Start = (NodeSettings, NodeDisk) throws -> any RaftNode

  /// An implementation for the time of one case.
  package struct Session {
    /// Starts its nodes.
    package var start: Start
    /// Whether it needs links that keep order and never repeat.
    var hasOrderedLinks: Bool
    /// The numbers of nodes with which it can found a group; 3 is among them.
    var sizes = Set(1...5)
    /// Returns the end of what it has printed as errors.
    var errorReport: () -> [String] = { [] }
  }

  /// What the cases count, by its name in a report.
  enum Event: String {
    case election
    case request = "committed request"
    case overwriting = "overwritten entry"
    case read = "answered read"
    case snapshot = "installed snapshot"
    case change = "voter change"
    case transfer = "completed transfer"
    case isolation = "isolated leader"

    var noun: String { rawValue }
  }

  /// A part of raft.
  ///
  /// Each has a law of its own, so a node needs only those that it claims.
  package enum Part: String, CaseIterable, Sendable {
    /// Each adds its inputs to those of `logs`.
    case logs, reads, snapshots, changes, transfers, stability
    /// Each case has the inputs of several of them.
    case together

    /// The parts that a raft may lack.
    static let optional = allCases.filter { $0.feature != nil }

    /// Highest number of rows of a picture in text; a long case has thousands.
    private static let rowMax = 400

    private var statement: String {
      switch self {
      case .logs: "nodes elect one leader a term and apply the same entries, through any faults"
      case .reads: "a read sees all that was committed before it"
      case .snapshots: "a node that lags behind catches up from a snapshot"
      case .changes: "the laws of raft hold while voters come and go"
      case .transfers: "the laws of raft hold while leaders hand over"
      case .stability: "with pre-vote and check-quorum, a leader leads as long as a quorum hears it"
      case .together: "the laws of raft hold while its features are used at the same time"
      }
    }

    /// The event that shows that a raft has this part; nil if it is no single feature.
    var feature: Event? {
      switch self {
      case .logs, .together: nil
      case .reads: .read
      case .snapshots: .snapshot
      case .changes: .change
      case .transfers: .transfer
      case .stability: .isolation
      }
    }

    var events: [Event] { [.election, .request, .overwriting] + (feature.map { [$0] } ?? []) }

    var settings: NodeSettings {
      var settings = NodeSettings()
      (settings.electionTicks, settings.isStable) = (5, self == .stability)
      return settings
    }

    /// Returns the law; `session` is called once for each case.
    fileprivate func law(_ session: @escaping @Sendable () throws -> Session) -> CountedLaw {
      // A few cases may overwrite no entry in any raft.
      let counted = events.map {
        CountedLaw.Event($0.noun, fromCases: $0 == .overwriting ? 100 : 1)
      }
      return CountedLaw(
        rawValue,
        statement,
        counting: counted,
        freedoms: NodeRun.freedoms(of: self)
      ) {
        for part in self == .together ? Self.optional : [self] {
          guard case .success(let session) = Result(catching: session) else { return nil }
          if let lack = NodeRecovery.lack(of: part, session) { return lack }
        }
        return nil
      } _: { choices in
        let session = try session()
        guard let (error, chart) = failure(choices, session, isDrawn: choices.keepsNotes) else {
          return
        }
        choices.note(
          (chart().lines(rowMax: Self.rowMax) + session.errorReport()).joined(separator: "\n")
        )
        throw (error as? BrokenRaftLaw).map { Falsified("\($0)", kind: $0.kind) } ?? error
      }
    }

    /// Runs a case; returns its error and its picture, or nil if the laws hold.
    package func failure(_ choices: Choices, _ session: Session, isDrawn: Bool = true) -> (
      error: any Error, chart: () -> Chart
    )? {
      let run = NodeRun(self, choices, session, isDrawn: isDrawn)
      do {
        try run.run()
        return nil
      } catch {
        let (trace, count, settings) = (run.group.trace, run.group.nodes.count, run.group.settings)
        let voterCount = run.group.referee.snapshot(at: 1).voters.count
        let facts = [
          "nodes: \(count)" + (voterCount < count ? ", founders: \(voterCount)" : "")
            + (settings.sendsSingleEntries ? ", one entry in a message" : "")
            + (self == .together && settings.isStable ? ", pre-vote and check-quorum" : "")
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

  /// Returns the laws `node logs`, `node reads`, `node snapshots`, `node changes`, `node transfers`,
  /// `node stability` and `node together`.
  ///
  /// - Parameter start: Starts a node on what its disk holds.
  /// - Returns: The suite `raft node`.
  public static func suite(
    _ start: @escaping @Sendable (NodeSettings, NodeDisk) throws -> any RaftNode
  ) -> LawSuite {
    suite(orderedLinks: false, start)
  }

  /// Returns the same laws, for a raft that may rely on its links as on TCP.
  ///
  /// - Parameters:
  ///   - orderedLinks: Whether each link keeps the order of its messages, and never repeats one.
  ///   - start: Starts a node on what its disk holds.
  /// - Returns: The suite `raft node`.
  public static func suite(
    orderedLinks: Bool,
    _ start: @escaping @Sendable (NodeSettings, NodeDisk) throws -> any RaftNode
  ) -> LawSuite {
    let laws = Part.allCases.map { $0.law { Session(start: start, hasOrderedLinks: orderedLinks) } }
    return LawSuite("raft node", "node", laws)
  }

  /// Returns the same laws for a program that speaks JSON lines; it is started once for each thread.
  public static func suite(program command: String) -> LawSuite {
    LawSuite("raft node", "node", laws(session(program: command)))
  }

  /// Returns the laws for the sessions of a program.
  package static func laws(_ session: @escaping @Sendable () throws -> Session) -> [CountedLaw] {
    Part.allCases.map { $0.law(session) }
  }

  /// Returns what begins a case in a program.
  ///
  /// Its first call throws unless the program answers the first `ready` of a node.
  package static func session(program command: String) -> @Sendable () throws -> Session {
    let pool = ProgramPool(command)
    let known = Mutex<ProgramNeeds?>(nil)
    return {
      let pipe = try pool.lend()
      let needs =
        try known.withLock { $0 }
        ?? pipe.probe {
          try PipedNode(NodeSettings(), NodeDisk(founders: [1, 2, 3]), pipe).needs()
        }
      known.withLock { $0 = needs }
      if needs.caseLines { pipe.tell("case") { _ in } }
      return Session(
        start: { PipedNode($0, $1, pipe) },
        hasOrderedLinks: needs.orderedLinks,
        sizes: needs.sizes,
        errorReport: pipe.errorReport
      )
    }
  }
}
