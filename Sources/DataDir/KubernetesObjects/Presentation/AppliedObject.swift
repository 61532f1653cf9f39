package import ByteCoding

/// An object in a form that `kubectl apply` can create in another cluster.
///
/// What the old cluster assigned is left out: status, UIDs, revisions, addresses and nodes. Objects
/// that a control plane creates itself are left out as a whole, see ``isMadeByCluster(_:)``.
package struct AppliedObject: Equatable, Sendable {
  /// The object.
  package var json: JSONValue

  /// Removes what belongs to the old cluster.
  package init(_ object: JSONValue) {
    var json = object.asServed().removing("status").changing("metadata") { metadata in
      metadata.removeAll { Self.clusterMetadata.contains($0.name) }
    }
    json = json.changing("metadata") { metadata in
      metadata = metadata.compactMap { member in
        guard member.name == "annotations" else { return member }
        let rest = member.value.removing(Self.clusterAnnotations)
        return rest == .object([]) ? nil : JSONMember(name: member.name, value: rest)
      }
    }
    switch object["kind"]?.stringValue {
    case "Service" where object["spec"]?["clusterIP"]?.stringValue != "None":
      json = json.changing("spec") { $0.remove(["clusterIP", "clusterIPs"]) }
    case "Pod":
      json = json.changing("spec") { $0.remove(["nodeName"]) }
    case "PersistentVolume":
      // Without these, the volume can be bound to the claim of that name again.
      json = json.changing("spec") { spec in
        spec =
          JSONValue.object(spec)
          .changing("claimRef") { $0.remove(["uid", "resourceVersion"]) }.objectValue ?? []
      }
    case "Job" where object["spec"]?["manualSelector"]?.boolValue != true:
      json = json.removingJobLabels.changing("spec") { spec in
        spec.remove(["selector"])
        spec = spec.map { member in
          guard member.name == "template" else { return member }
          return JSONMember(name: member.name, value: member.value.removingJobLabels)
        }
      }
    default: break
    }
    self.json = json
  }

  private static let clusterMetadata: Set = [
    "creationTimestamp", "deletionGracePeriodSeconds", "deletionTimestamp", "generation",
    "managedFields", "ownerReferences", "resourceVersion", "selfLink", "uid",
  ]
  private static let clusterAnnotations: Set = [
    "deployment.kubernetes.io/revision", "kubectl.kubernetes.io/last-applied-configuration",
    "pv.kubernetes.io/bind-completed", "pv.kubernetes.io/bound-by-controller",
  ]
}

extension AppliedObject {
  /// Whether a control plane creates the object itself, so that applying it is useless or harmful.
  ///
  /// These are objects that a controller owns, such as the pods of a ReplicaSet; what describes the
  /// state of the old cluster, such as nodes, events and leases; and the defaults of a new one.
  package static func isMadeByCluster(_ object: JSONValue) -> Bool {
    let metadata = object["metadata"]
    let name = metadata?["name"]?.stringValue ?? ""
    let owners = metadata?["ownerReferences"]?.arrayValue ?? []
    if owners.contains(where: { $0["controller"]?.boolValue == true }) { return true }
    let (labels, annotations) = (metadata?["labels"], metadata?["annotations"])
    let marks = (labels?.objectValue ?? []) + (annotations?.objectValue ?? [])
    // Users who change a default object disable its automatic update.
    let isChanged = marks.contains { updateMarks.contains($0.name) && $0.value == .string("false") }
    if !isChanged, marks.contains(where: { madeByCluster.contains($0.name) }) { return true }
    switch object["kind"]?.stringValue {
    case "CSINode", "CSIStorageCapacity", "CertificateSigningRequest", "Event", "IPAddress",
      "Lease",
      "LeaseCandidate", "Node", "ResourceSlice", "StorageVersion", "VolumeAttachment":
      return true
    case "ConfigMap": return configMapsOfCluster.contains(name)
    case "Namespace": return name == "default" || name.hasPrefix("kube-")
    case "PriorityClass": return name.hasPrefix("system-")
    case "Secret": return object["type"]?.stringValue == "kubernetes.io/service-account-token"
    case "Service", "Endpoints", "EndpointSlice", "ServiceCIDR": return name == "kubernetes"
    case "ServiceAccount": return name == "default"
    default: return false
    }
  }

  private static let configMapsOfCluster: Set = [
    "extension-apiserver-authentication", "kube-apiserver-legacy-service-account-token-tracking",
    "kube-root-ca.crt",
  ]
  private static let updateMarks: Set = [
    "apf.kubernetes.io/autoupdate-spec", "rbac.authorization.kubernetes.io/autoupdate",
  ]
  private static let madeByCluster: Set = [
    "apf.kubernetes.io/autoupdate-spec", "endpoints.kubernetes.io/last-change-trigger-time",
    "endpoints.kubernetes.io/managed-by", "kube-aggregator.kubernetes.io/automanaged",
    "kubernetes.io/bootstrapping", "kubernetes.io/config.mirror",
  ]
}

extension JSONValue {
  /// The object without the labels that the job controller sets.
  fileprivate var removingJobLabels: JSONValue {
    changing("metadata") { metadata in
      metadata =
        JSONValue.object(metadata).changing("labels") { labels in
          labels.remove([
            "batch.kubernetes.io/controller-uid", "batch.kubernetes.io/job-name", "controller-uid",
            "job-name",
          ])
        }.objectValue ?? []
    }
  }

  fileprivate func removing(_ names: Set<String>) -> JSONValue {
    guard case .object(var members) = self else { return self }
    members.remove(names)
    return .object(members)
  }

  fileprivate func removing(_ name: String) -> JSONValue { removing([name]) }
}

extension [JSONMember] {
  fileprivate mutating func remove(_ names: Set<String>) { removeAll { names.contains($0.name) } }
}
