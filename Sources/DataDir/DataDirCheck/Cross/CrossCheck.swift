internal import ByteCoding
internal import DataDirReading
internal import EtcdMessages
package import Findings
internal import SchemaFormat
internal import SnapFormat

/// Facts about a member for which several parts are needed.
package struct CrossFacts: Equatable, Sendable {
  /// Major and minor version of the etcd that wrote last, such as `3.5`.
  package var etcdVersion: String?
  /// Cluster id in lower-case hexadecimal.
  package var clusterID: String?
  /// Member id in lower-case hexadecimal.
  package var memberID: String?
  /// Raft term of the last hard state.
  package var term: UInt64?
  /// Commit index of the last hard state.
  package var commit: UInt64?
  /// Index of the snapshot that a server would start from; 0 if there is none.
  package var snapshotIndex: UInt64?

  /// Creates facts that are all unknown.
  package init() {}
}

/// What the cross checks found.
package struct CrossResult: Sendable {
  /// Findings, in the order of the catalogue.
  package var findings: [Finding] = []
  /// What could not be proven.
  package var unproven: [String] = []
  /// Facts about the member.
  package var facts = CrossFacts()
}

/// Compares the log, the snapshots and the database: C1 and C3 to C8.
///
/// Each check depends only on the results for the parts. Data that is missing because a part is
/// damaged makes a check unproven, but never leads to a finding.
package struct CrossCheck {
  /// The database; nil if it is missing or nothing in it could be read.
  let backend: BackendFacts?
  /// The log; nil if it is missing or nothing in it could be read.
  let wal: WALReport?
  /// The snapshot directory after its own checks; nil if it is missing.
  let snap: SnapReport?
  /// What was found so far.
  var result = CrossResult()

  /// Prepares the checks; unknown parts are nil.
  package init(backend: BackendFacts?, wal: WALReport?, snap: SnapReport?) {
    self.backend = backend
    self.wal = wal
    self.snap = snap
  }

  /// Runs every check.
  package consuming func run() -> CrossResult {
    gatherFacts()
    checkNesting()
    guard let backend else {
      result.unproven.append("whether WAL and database agree: there is no database")
      return result
    }
    checkIndex(backend)
    checkLeases(backend)
    checkAuth(backend)
    let states = replayedStates(backend)
    checkMembership(backend, states)
    checkCluster(backend, states)
    checkSchema(backend)
    return result
  }

  private mutating func gatherFacts() {
    let agreed = wal.flatMap { LoggedAuthor($0, consistentIndex: nil).clusterVersion }
    let stored = (snap?.newestStore?.membership.version).flatMap { SemanticVersion($0) }
    // 3.0 is a placeholder: every release sets it until it knows the versions of all members.
    let known = [agreed, stored].compactMap { $0?.majorMinor }.first { $0 != "3.0" }
    result.facts.etcdVersion =
      backend?.oldRelease?.majorMinor ?? backend?.schemaVersion?.text ?? known
    result.facts.clusterID = wal?.metadata.map { hexadecimal($0.clusterID) }
    result.facts.memberID = wal?.metadata.map { hexadecimal($0.nodeID) }
    result.facts.term = wal?.hardState?.term
    result.facts.commit = wal?.hardState?.commit
    if wal != nil { result.facts.snapshotIndex = snap?.loaded?.index ?? 0 }
  }

  /// Adds a finding.
  mutating func add(
    _ problem: Problem,
    at place: Place,
    observed: String,
    expected: String,
    severity: Severity? = nil,
    consequence: String? = nil
  ) {
    result.findings.append(
      Finding(
        problem,
        at: place,
        observed: observed,
        expected: expected,
        severity: severity,
        consequence: consequence
      )
    )
  }
}

extension BackendFacts {
  /// Returns the place of findings about a row of a bucket.
  func place(_ bucket: String, _ pair: BucketPair) -> Place {
    Place(file: file, page: pair.page, bucket: bucket, key: .text(pair.key))
  }

  /// Whether servers of this version recover the cluster from the database.
  package var isAuthoritative: Bool { (schemaVersion?.minor ?? 0) >= 6 }
}

/// Returns a stored value as printable text, which is never empty.
func shown(_ value: [UInt8]) -> String {
  value.isEmpty ? "an empty value" : printable(value, limit: 128)
}

/// Returns stored texts as printable text, which is never empty.
package func shown(_ texts: [String]) -> String {
  texts.isEmpty ? "none" : printable(Array(texts.joined(separator: ", ").utf8), limit: 512)
}
