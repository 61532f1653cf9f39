package import ByteCoding

/// Why an object is not given to `kubectl apply`.
///
/// Nothing is known of other people's controllers, so what a custom resource owns is kept.
package enum Omission: String, CaseIterable, Sendable {
  /// A controller of Kubernetes makes it from its owner.
  case madeByOwner = "its owner makes it again"
  /// The API server or the controller manager makes it.
  case madeByCluster = "every control plane makes it"
  /// A kubelet or a driver makes it.
  case madeByNode = "its node registers it again"
  /// An event, a lease or a request.
  case transient = "it tells what happened in the old cluster"
  /// A pod that has ended.
  case finished = "it has ended, and would run again"

  /// Returns why an object is left out; nil if it is kept.
  package init?(of object: JSONValue) {
    let (kind, metadata) = (object["kind"]?.stringValue ?? "", object["metadata"])
    guard Self.isBuiltIn(object) else { return nil }
    let owner = metadata?["ownerReferences"]?.arrayValue?.first { $0["controller"] == .bool(true) }
    if let owner, Self.isBuiltIn(owner),
      Self.owners[kind]?.contains(owner["kind"]?.stringValue ?? "") == true
    {
      self = .madeByOwner
    } else if Self.isDefault(object, kind) {
      self = .madeByCluster
    } else if ["CSINode", "CSIStorageCapacity", "Node", "ResourceSlice"].contains(kind) {
      self = .madeByNode
    } else if Self.transientKinds.contains(kind) {
      self = .transient
    } else if kind == "Pod",
      ["Succeeded", "Failed"].contains(object["status"]?["phase"]?.stringValue)
    {
      self = .finished
    } else {
      return nil
    }
  }

  /// Whether an object or a reference is of a kind of Kubernetes itself.
  private static func isBuiltIn(_ object: JSONValue) -> Bool {
    let group = object["apiVersion"]?.stringValue?.split(separator: "/").dropLast().first ?? ""
    return ResourceKind.builtIn.contains {
      $0.kind == object["kind"]?.stringValue && $0.group == group
    }
  }

  /// Whether a new cluster has the same object.
  private static func isDefault(_ object: JSONValue, _ kind: String) -> Bool {
    let metadata = object["metadata"]
    let name = [metadata?["namespace"], metadata?["name"]].compactMap { $0?.stringValue }
    let marks = ["labels", "annotations"].flatMap { metadata?[$0]?.objectValue ?? [] }
    // Users who change a default object disable its automatic update.
    let isChanged = marks.contains { updateMarks.contains($0.name) && $0.value == .string("false") }
    if !isChanged, marks.contains(where: { madeMarks.contains($0.name) }) { return true }
    let isBare = marks.allSatisfy { $0.name == "kubernetes.io/metadata.name" }
    switch kind {
    case "ConfigMap":
      return name.last == "kube-root-ca.crt"
        || name.first == "kube-system" && maps.contains(name.last ?? "")
    case "Namespace":
      return isBare
        && ["default", "kube-node-lease", "kube-public", "kube-system"].contains(name.last)
    case "PriorityClass":
      return ["system-cluster-critical", "system-node-critical"].contains(name.last)
    case "Service", "Endpoints", "EndpointSlice": return name == ["default", "kubernetes"]
    case "ServiceCIDR": return name == ["kubernetes"]
    case "ServiceAccount":
      let fields = ["imagePullSecrets", "automountServiceAccountToken", "secrets"]
      return name.last == "default" && isBare && fields.allSatisfy { object[$0] == nil }
    case _: return false
    }
  }

  /// The kinds whose controllers make a kind again.
  private static let owners: [String: Set<String>] = [
    "ControllerRevision": ["DaemonSet", "StatefulSet"], "EndpointSlice": ["Endpoints", "Service"],
    "Job": ["CronJob"], "ReplicaSet": ["Deployment"], "ResourceClaim": ["Pod"],
    "Pod": ["DaemonSet", "Job", "Node", "ReplicaSet", "ReplicationController", "StatefulSet"],
  ]
  private static let transientKinds: Set = [
    "CertificateSigningRequest", "Event", "IPAddress", "Lease", "LeaseCandidate", "StorageVersion",
    "VolumeAttachment",
  ]
  private static let maps: Set = [
    "extension-apiserver-authentication", "kube-apiserver-legacy-service-account-token-tracking",
  ]
  private static let updateMarks: Set = [
    "apf.kubernetes.io/autoupdate-spec", "rbac.authorization.kubernetes.io/autoupdate",
  ]
  private static let madeMarks: Set = [
    "apf.kubernetes.io/autoupdate-spec", "endpoints.kubernetes.io/last-change-trigger-time",
    "endpoints.kubernetes.io/managed-by", "kube-aggregator.kubernetes.io/automanaged",
    "kubernetes.io/bootstrapping", "kubernetes.io/config.mirror",
  ]
}
