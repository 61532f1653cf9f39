package import ByteCoding

/// An object in a form that `kubectl apply` can create in another cluster.
///
/// What the old cluster assigned is left out: status, UIDs, revisions, addresses and nodes. Objects
/// that a controller makes again are left out as a whole, see ``Omission``.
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
      // With these empty, also a released volume is bound to the claim of that name again.
      guard let spec = json["spec"], let claim = spec["claimRef"] else { break }
      let open = claim.setting("uid", to: .string("")).setting("resourceVersion", to: .string(""))
      json = json.setting("spec", to: spec.setting("claimRef", to: open))
    case "Secret" where object.isTokenSecret:
      // A token names the UID of its account; the token controller fills in a new one.
      json = json.changing("data") { $0.remove(["ca.crt", "namespace", "token"]) }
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
    if object["kind"]?.stringValue == "Job", object.isFinishedJob {
      json = json.setting("spec", to: json["spec"]?.setting("suspend", to: .bool(true)))
    }
    self.json = json
  }

  private static let clusterMetadata: Set = [
    "creationTimestamp", "deletionGracePeriodSeconds", "deletionTimestamp", "generation",
    "managedFields", "ownerReferences", "resourceVersion", "selfLink", "uid",
  ]
  private static let clusterAnnotations: Set = [
    "deployment.kubernetes.io/revision", "kubectl.kubernetes.io/last-applied-configuration",
    "kubernetes.io/service-account.uid", "pv.kubernetes.io/bind-completed",
    "pv.kubernetes.io/bound-by-controller",
  ]
}

extension AppliedObject {
  /// When an object is applied; the folders of the later stages sort after those of namespaces.
  package enum Stage: String, Sendable {
    /// With all others.
    case usual = ""
    /// After its namespace and its service account.
    case dependent = "~1-dependent/"
    /// Last, because it can refuse other objects until its own server runs.
    case admission = "~2-admission/"
  }

  /// When the object is applied.
  package var stage: Stage {
    let kind = json["kind"]?.stringValue ?? ""
    let gates = ["WebhookConfiguration", "AdmissionPolicyBinding", "APIService", "ResourceQuota"]
    if gates.contains(where: kind.hasSuffix) { return .admission }
    // Such a folder sorts before `_cluster`, which has the namespaces.
    let isEarly = json["metadata"]?["namespace"]?.stringValue?.first?.isNumber == true
    return kind == "Pod" || json.isTokenSecret || isEarly ? .dependent : .usual
  }
}

extension JSONValue {
  fileprivate var isTokenSecret: Bool {
    self["type"]?.stringValue == "kubernetes.io/service-account-token"
  }

  fileprivate var isFinishedJob: Bool {
    (self["status"]?["conditions"]?.arrayValue ?? []).contains { condition in
      ["Complete", "Failed"].contains(condition["type"]?.stringValue)
        && condition["status"] == .string("True")
    }
  }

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
