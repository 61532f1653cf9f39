/// What a server does, law by law.
package struct ConformanceReport: Equatable, Sendable {
  /// What is known of one law.
  package enum Outcome: Equatable, Sendable {
    /// It held in so many checks.
    case holds(checkCount: Int)
    /// It is broken.
    case broken(LawViolation)
    /// It is broken, as it is by etcd itself in the release that the server reports.
    case known(LawViolation, bug: String)
    /// It cannot be checked on this cluster, for this reason.
    case skipped(String)
  }

  /// The release that each endpoint reports.
  package var versions: [String] = []
  /// The outcome of each law that was asked for.
  package var outcomes: [APILaw: Outcome] = [:]
  /// Why the run ended early; nil if it did not.
  package var interruption: String?
  /// What could not be removed from the cluster, each with the reason.
  package var leftovers: [String] = []

  /// The laws that are broken, apart from known bugs.
  package var brokenLaws: [APILaw] {
    APILaw.allCases.filter { if case .broken = outcomes[$0] { true } else { false } }
  }
}

/// How a server has broken a law.
package struct LawViolation: Error, Equatable, Sendable {
  /// The law.
  package var law: APILaw
  /// What the server did.
  package var observed: String
  /// What etcd does.
  package var expected: String
  /// Lines for a shell that send the same requests.
  package var commands: [String]
}

/// Why a run cannot begin or go on.
package struct ConformanceError: Error, Equatable, Sendable {
  /// What is wrong, lower case, without a full stop.
  package var message: String
}

/// Why a law cannot be checked on a cluster.
struct NotApplicable: Error {
  var reason: String
}
