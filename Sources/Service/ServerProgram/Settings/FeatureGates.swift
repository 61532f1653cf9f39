internal import ByteCoding
internal import Monitoring

/// The features that `--feature-gates` switches on or off.
///
/// > Source: drop-in.md §2; `server/features/etcd_features.go`, in etcd.
struct FeatureGates {
  /// A feature, or a group of features.
  enum Gate: String, CaseIterable {
    case allAlpha = "AllAlpha"
    case allBeta = "AllBeta"
    case compactHashCheck = "CompactHashCheck"
    case fastLeaseKeepAlive = "FastLeaseKeepAlive"
    case initialCorruptCheck = "InitialCorruptCheck"
    case leaseCheckpoint = "LeaseCheckpoint"
    case leaseCheckpointPersist = "LeaseCheckpointPersist"
    case priorityRequest = "PriorityRequest"
    case setMemberLocalAddr = "SetMemberLocalAddr"
    case stopGRPCServiceOnDefrag = "StopGRPCServiceOnDefrag"
    case txnModeWriteWithSharedBuffer = "TxnModeWriteWithSharedBuffer"

    /// Whether it is in the stage beta; such features are on by default.
    fileprivate var isBeta: Bool {
      [.allBeta, .fastLeaseKeepAlive, .txnModeWriteWithSharedBuffer].contains(self)
    }
  }

  /// The flags that switched features before there were gates.
  private static var flags: [Gate: KeyPath<ServerFlags, Setting<Bool>>] {
    [
      .compactHashCheck: \.maintenance.compactHashCheckEnabled,
      .initialCorruptCheck: \.maintenance.initialCorruptCheck,
      .leaseCheckpoint: \.maintenance.enableLeaseCheckpoint,
      .leaseCheckpointPersist: \.maintenance.enableLeaseCheckpointPersist,
      .stopGRPCServiceOnDefrag: \.maintenance.stopGRPCServiceOnDefrag,
    ]
  }

  /// The gates that were set.
  private var values: [Gate: Bool] = [:]

  /// Reads `--feature-gates`, and the older flags for what that leaves open.
  init(_ settings: ServerSettings) throws(SettingsProblem) {
    for (gate, flag) in Self.flags where settings.isSet(flag) { values[gate] = settings[flag] }
    for part in settings[\.maintenance.featureGates] {
      let pair = part.split(separator: "=", maxSplits: 1).map(String.init)
      guard let gate = pair.first.flatMap(Gate.init) else {
        throw SettingsProblem(message: "unrecognized feature gate: \(part)", status: 2)
      }
      guard pair.count == 2, let value = Bool(goText: pair[1]) else {
        throw SettingsProblem(message: "invalid value of feature gate \(gate.rawValue)", status: 2)
      }
      values[gate] = value
    }
  }

  /// Whether a feature is on: by its own gate, by that of its stage, or by default.
  subscript(gate: Gate) -> Bool {
    values[gate] ?? values[gate.isBeta ? .allBeta : .allAlpha] ?? (gate.isBeta && gate != .allBeta)
  }

  /// Names of the features that were changed although they have no effect here.
  var ignored: [String] {
    [Gate.fastLeaseKeepAlive, .priorityRequest, .txnModeWriteWithSharedBuffer]
      .filter { self[$0] != $0.isBeta }.map(\.rawValue)
  }

  /// Writes the metric of the gates.
  func write(to text: inout MetricsText) {
    let name = "etcd_server_feature_enabled"
    text.begin(name, "Whether a feature gate is on.", "gauge")
    for gate in Gate.allCases {
      let stage = gate.isBeta ? "BETA" : "ALPHA"
      text.line(name, ["name": gate.rawValue, "stage": stage], self[gate] ? "1" : "0")
    }
  }
}
