internal import ClusterState
internal import DataDirRepair
internal import Findings
package import Replay
internal import SchemaFormat

/// What a repair is to reach, besides a member that starts; the options of `assay repair`.
public struct RepairOptions: Sendable {
  /// An earlier state of the cluster.
  public enum Point: Equatable, Sendable {
    /// The state at a revision.
    case revision(Int64)
    /// The state after the entry with this raft index was applied.
    case index(UInt64)
    /// The state just before the most recent deletion of a key.
    case beforeDeletion(of: [UInt8])
  }

  /// A part of a member that records its history.
  public enum History: Sendable {
    /// The file `db`.
    case database
    /// The WAL segments and the `.snap` files.
    case wal
  }

  /// Directory of the WAL, if the server runs with `--wal-dir`.
  public var walDirectory: String?
  /// Path of the file that starts the member, which also gives its directory and its flags.
  public var deployment: String?
  /// The systemd unit that runs that file; it is enough by itself.
  public var unit: String?
  /// Whether the member becomes the only one of its cluster, because the others are lost.
  public var goesOnAlone = false
  /// Whether only a state that the cluster really had will do, if something must be lost.
  public var isConsistent = false
  /// Whether the revision stays as it is, although clients may have seen lost ones.
  public var keepsRevision = false
  /// The state to go back to, which loses the later writes; nil for the newest.
  public var point: Point?
  /// The part whose history stays if the two differ; nil lets the repair choose.
  public var keptHistory: History?
  /// New peer URLs of members whose hosts have moved, as `NAME=URL,...`.
  public var peerURLs: String?

  /// Creates the options of a repair that loses as little as possible.
  public init() {}

  /// The options of a command line that name the deployment.
  var deploymentOptions: [String] {
    (deployment.map { ["--deployment", $0] } ?? []) + (unit.map { ["--unit", $0] } ?? [])
  }

  /// The goal for the planner.
  var goal: RepairGoal {
    get throws(AssayError) {
      var goal = RepairGoal()
      (goal.goesOnAlone, goal.isConsistent, goal.moment) = (
        goesOnAlone, isConsistent, LogMoment(point)
      )
      goal.keepsRevision = keepsRevision
      goal.keptHistory = keptHistory.map { $0 == .wal ? .wal : .database }
      if case .revision(...0) = point { throw AssayError(description: "a revision is at least 1") }
      guard point == nil || !isConsistent else {
        throw AssayError(description: "an earlier state is always consistent; ask for only one")
      }
      do throws(InitialClusterError) {
        guard let peerURLs else { return goal }
        goal.peerURLs = try InitialCluster(parsing: peerURLs).members.sorted { $0.name < $1.name }
      } catch {
        throw AssayError(description: "peer URLs: \(error.message)")
      }
      return goal
    }
  }
}

extension LogMoment {
  /// Creates the moment of a point, or else the end.
  package init(_ point: RepairOptions.Point?) {
    switch point {
    case nil: self = .end
    case .revision(let revision): self = .revision(revision)
    case .index(let index): self = .index(index)
    case .beforeDeletion(let key): self = .beforeDeletion(of: key)
    }
  }
}
