/// A kind of objects, with the names that users and keys have for it.
package struct ResourceKind: Equatable, Sendable {
  /// Plural, such as `deployments`.
  package var plural: String
  /// Group of the API; empty for the core group.
  package var group: String
  /// Kind, such as `Deployment`; empty for a custom resource whose definition was not read.
  package var kind: String
  /// Short names, such as `deploy`.
  var shortNames: [String]
  /// What follows the prefix in a key, such as `deployments` or `services/specs`.
  var path: String

  /// The plural with its group, such as `deployments.apps`.
  package var fullName: String { group.isEmpty ? plural : "\(plural).\(group)" }

  /// Whether the kind is one of Kubernetes itself.
  package var isBuiltIn: Bool { Self.builtIn.contains(self) }

  /// The name of the kind as `kubectl get -o name` writes it, such as `deployment.apps`.
  package var singularName: String {
    guard !kind.isEmpty else { return fullName }
    return group.isEmpty ? kind.lowercased() : "\(kind.lowercased()).\(group)"
  }

  /// Creates a kind that is known only from a key.
  init(path: String) {
    let parts = path.split(separator: "/")
    plural = String(parts.last ?? "")
    group = parts.count > 1 ? String(parts[0]) : ""
    kind = ""
    shortNames = []
    self.path = path
  }

  /// Creates a custom kind from a name such as `widgets.example.com`; nil for a name without a group.
  init?(fullName: String) {
    let names = fullName.split(separator: ".", maxSplits: 1)
    guard names.count == 2 else { return nil }
    self.init(path: "\(names[1])/\(names[0])")
  }

  /// Reads a line of the table: kind, name with group, short names, and the path if it is not the
  /// plural; a mere slash stands for group and plural.
  private init(line: Substring) {
    let words = line.split(separator: " ")
    let name = words[1].split(separator: ".", maxSplits: 1)
    kind = String(words[0])
    plural = String(name[0])
    group = name.count > 1 ? String(name[1]) : ""
    shortNames = words.dropFirst(2).filter { $0.first != "/" }.map(String.init)
    switch words[words.count - 1] {
    case "/": path = "\(group)/\(plural)"
    case let word where word.first == "/": path = String(word.dropFirst())
    default: path = plural
    }
  }

  /// Creates the kind of a custom resource from its names.
  init(plural: String, group: String, kind: String, shortNames: [String]) {
    self.plural = plural
    self.group = group
    self.kind = kind
    self.shortNames = shortNames
    path = "\(group)/\(plural)"
  }

  /// Whether a name that users type stands for this kind, such as `deploy`, `Deployment` or
  /// `deployments.apps`.
  func isCalled(_ word: String) -> Bool {
    let parts = word.lowercased().split(separator: ".", maxSplits: 1)
    guard let name = parts.first.map(String.init) else { return false }
    guard name == plural || name == kind.lowercased() || shortNames.contains(name) else {
      return false
    }
    // Events are served by two groups.
    if kind == "Event", group.isEmpty, parts.last?.hasSuffix("events.k8s.io") == true {
      return true
    }
    // kubectl also accepts the version: deployments.v1.apps.
    guard parts.count > 1, !group.hasPrefix(parts[1]) else { return true }
    let labels = parts[1].split(separator: ".", maxSplits: 1, omittingEmptySubsequences: false)
    return labels.count == 2 && labels[1] == group && labels[0].first == "v"
      && labels[0].dropFirst().first?.isNumber == true
  }

  /// The built-in kinds.
  ///
  /// > Source: what `kubectl api-resources` lists, with the keys of the same server, 1.34.3.
  static let builtIn: [ResourceKind] = table.split(separator: "\n").map(ResourceKind.init(line:))

  private static let table = """
    ConfigMap configmaps cm
    Endpoints endpoints ep /services/endpoints
    Event events ev
    LimitRange limitranges limits
    Namespace namespaces ns
    Node nodes no /minions
    PersistentVolumeClaim persistentvolumeclaims pvc
    PersistentVolume persistentvolumes pv
    Pod pods po
    PodTemplate podtemplates
    ReplicationController replicationcontrollers rc /controllers
    ResourceQuota resourcequotas quota
    Secret secrets
    ServiceAccount serviceaccounts sa
    Service services svc /services/specs
    MutatingAdmissionPolicy mutatingadmissionpolicies.admissionregistration.k8s.io
    MutatingAdmissionPolicyBinding mutatingadmissionpolicybindings.admissionregistration.k8s.io
    MutatingWebhookConfiguration mutatingwebhookconfigurations.admissionregistration.k8s.io
    ValidatingAdmissionPolicy validatingadmissionpolicies.admissionregistration.k8s.io
    ValidatingAdmissionPolicyBinding validatingadmissionpolicybindings.admissionregistration.k8s.io
    ValidatingWebhookConfiguration validatingwebhookconfigurations.admissionregistration.k8s.io
    CustomResourceDefinition customresourcedefinitions.apiextensions.k8s.io crd crds /
    APIService apiservices.apiregistration.k8s.io /
    ControllerRevision controllerrevisions.apps
    DaemonSet daemonsets.apps ds
    Deployment deployments.apps deploy
    ReplicaSet replicasets.apps rs
    StatefulSet statefulsets.apps sts
    HorizontalPodAutoscaler horizontalpodautoscalers.autoscaling hpa
    CronJob cronjobs.batch cj
    Job jobs.batch
    CertificateSigningRequest certificatesigningrequests.certificates.k8s.io csr
    LeaseCandidate leasecandidates.coordination.k8s.io
    Lease leases.coordination.k8s.io
    EndpointSlice endpointslices.discovery.k8s.io
    FlowSchema flowschemas.flowcontrol.apiserver.k8s.io
    PriorityLevelConfiguration prioritylevelconfigurations.flowcontrol.apiserver.k8s.io
    StorageVersion storageversions.internal.apiserver.k8s.io
    IngressClass ingressclasses.networking.k8s.io
    Ingress ingresses.networking.k8s.io ing /ingress
    IPAddress ipaddresses.networking.k8s.io ip
    NetworkPolicy networkpolicies.networking.k8s.io netpol
    ServiceCIDR servicecidrs.networking.k8s.io
    RuntimeClass runtimeclasses.node.k8s.io
    PodDisruptionBudget poddisruptionbudgets.policy pdb
    PodSecurityPolicy podsecuritypolicies.policy psp /podsecuritypolicy
    ClusterRoleBinding clusterrolebindings.rbac.authorization.k8s.io
    ClusterRole clusterroles.rbac.authorization.k8s.io
    RoleBinding rolebindings.rbac.authorization.k8s.io
    Role roles.rbac.authorization.k8s.io
    DeviceClass deviceclasses.resource.k8s.io
    DeviceTaintRule devicetaintrules.resource.k8s.io
    ResourceClaim resourceclaims.resource.k8s.io
    ResourceClaimTemplate resourceclaimtemplates.resource.k8s.io
    ResourceSlice resourceslices.resource.k8s.io
    PriorityClass priorityclasses.scheduling.k8s.io pc
    CSIDriver csidrivers.storage.k8s.io
    CSINode csinodes.storage.k8s.io
    CSIStorageCapacity csistoragecapacities.storage.k8s.io
    StorageClass storageclasses.storage.k8s.io sc
    VolumeAttachment volumeattachments.storage.k8s.io
    VolumeAttributesClass volumeattributesclasses.storage.k8s.io vac
    """
}
