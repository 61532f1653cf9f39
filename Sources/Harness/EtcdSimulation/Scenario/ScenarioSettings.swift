internal import AuthCore
internal import BackendStore
internal import BoltStore
internal import DataDirReading
internal import EtcdMember
internal import PropertyTesting
internal import SchemaFormat
internal import WatchCore

/// Settings of a simulated cluster.
package struct ScenarioSettings: CustomStringConvertible {
  /// Peer URLs of the founding members.
  var peerURLs: [String] = []
  /// Number of clients.
  package var clientCount: Int
  /// The emulated release.
  var release: SemanticVersion
  /// Number of entries after which a snapshot is taken.
  package var snapshotCount: UInt64
  /// Number of entries before a snapshot that stay in memory.
  var catchUpEntryCount: UInt64
  /// Whether clients add and remove members.
  package var changesMembers: Bool
  /// Whether authentication is enabled during the run.
  var hasUsers: Bool
  /// Whether batches, buffers and log segments are so small that a short run fills them.
  var hasSmallLimits: Bool
  /// Whether transactions may read at past revisions, which can be compacted.
  var hasPastReadsInTxns = true
  /// Seed of latencies, election timeouts, and of what survives a crash.
  package var seed: UInt64

  static let release35 = SemanticVersion(major: 3, minor: 5, patch: 30)
  static let release36 = SemanticVersion(major: 3, minor: 6, patch: 11)
  static let release37 = SemanticVersion(major: 3, minor: 7, patch: 1)
  static let clientCountMax = 6

  /// Draws random settings.
  init(_ focus: ClusterFocus, _ choices: Choices) {
    let lags = focus == .snapshots || focus == .watches || focus == .members && choices.bool()
    clientCount = choices.element(of: 1...Self.clientCountMax)
    release = choices.element(of: [Self.release35, Self.release36, Self.release37])
    snapshotCount = choices.element(of: lags ? [10, 3] : [1_000, 100, 10])
    catchUpEntryCount = choices.element(of: lags ? [1] : [100, 10, 1])
    changesMembers = focus == .members || focus == .survival && choices.chance(1, in: 3)
    hasUsers = choices.chance(1, in: focus == .snapshots ? 2 : 5)
    hasSmallLimits = choices.bool()
    seed = UInt64(choices.element(of: 0..<1 << 20))
    memberCount =
      switch focus {
      case .survival: choices.weighted([(3, 1), (2, 2), (10, 3), (1, 4), (2, 5), (1, 6), (1, 7)])
      case .crashes, .members: choices.element(of: 1...3)
      case .snapshots, .watches, .leaders, .damage: 3
      }
  }

  /// Number of founding members.
  package var memberCount: Int {
    get { peerURLs.count }
    set { peerURLs = (0..<newValue).map(Host.url(at:)) }
  }

  package var description: String {
    var text = "\(counted(memberCount, "member")) of \(release), \(counted(clientCount, "client"))"
    text += ", a snapshot every \(snapshotCount) entries"
    if changesMembers { text += ", membership changes" }
    if hasUsers { text += ", authentication" }
    if hasSmallLimits { text += ", small limits" }
    return text
  }

  /// Returns the settings of a member.
  func options(_ start: MemberOptions.Start, name: String) -> MemberOptions {
    MemberOptions(start) {
      $0.release = release
      $0.name = name
      $0.clientURLs = ["http://\(name):2379"]
      $0.hasher = BackwardsHasher()
      $0.snapshotCount = snapshotCount
      $0.catchUpEntryCount = catchUpEntryCount
      ($0.keptSnapshotCount, $0.keptSegmentCount) = (3, 3)
      $0.corruptionCheckMilliseconds = 7_000
      $0.compactionCheckMilliseconds = 3_000
      $0.watchProgressMilliseconds = 700
      $0.logHoldMilliseconds = 50
      $0.segmentByteCount = hasSmallLimits ? 4 << 10 : 32 << 10
      $0.backend.storage.pageByteCount = DiskDamage.pageByteCount
      $0.backend.storage.growthByteCount = 1 << 16
      guard hasSmallLimits else { return }
      $0.compactionRowCount = 2
      ($0.foregroundRowCountMax, $0.backgroundReadCountMax) = (1, 1)
      $0.watch.bufferCount = 1
      $0.watch.batchRevisionCountMax = 4
      $0.watch.passCostMax = 8 << 10
      $0.watch.fragmentByteCount = 100
    }
  }
}

/// Stores passwords backwards, which is faster than bcrypt.
private struct BackwardsHasher: PasswordHasher {
  func hash(of password: [UInt8]) -> [UInt8]? { password.reversed() }
  func matches(_ hash: [UInt8], password: [UInt8]) -> Bool { hash == password.reversed() }
}
