import ByteCoding
import KubernetesObjects
import TestRunning
import Testing

/// A kind with its API version.
struct Kind: Sendable, CustomTestStringConvertible {
  var name: String
  var apiVersion: String
  var testDescription: String { "\(apiVersion) \(name)" }

  static let all: [Kind] = [
    (
      "v1",
      "ConfigMap Endpoints Event LimitRange Namespace Node PersistentVolume Pod Secret Service"
    ),
    ("v1", "PersistentVolumeClaim PodTemplate ReplicationController ResourceQuota ServiceAccount"),
    ("apps/v1", "ControllerRevision DaemonSet Deployment ReplicaSet StatefulSet"),
    ("batch/v1", "CronJob Job"),
    ("rbac.authorization.k8s.io/v1", "ClusterRole ClusterRoleBinding Role RoleBinding"),
    ("networking.k8s.io/v1", "Ingress IngressClass NetworkPolicy"),
    ("storage.k8s.io/v1", "CSIDriver CSINode CSIStorageCapacity StorageClass VolumeAttachment"),
    ("coordination.k8s.io/v1", "Lease"), ("discovery.k8s.io/v1", "EndpointSlice"),
    ("autoscaling/v1", "HorizontalPodAutoscaler"), ("autoscaling/v2", "HorizontalPodAutoscaler"),
    ("policy/v1", "PodDisruptionBudget"), ("policy/v1beta1", "PodSecurityPolicy"),
    ("apiextensions.k8s.io/v1", "CustomResourceDefinition"),
    ("apiregistration.k8s.io/v1", "APIService"),
    ("admissionregistration.k8s.io/v1", "ValidatingAdmissionPolicy ValidatingWebhookConfiguration"),
    ("scheduling.k8s.io/v1", "PriorityClass"), ("events.k8s.io/v1", "Event"),
    ("flowcontrol.apiserver.k8s.io/v1", "FlowSchema PriorityLevelConfiguration"),
    ("certificates.k8s.io/v1", "CertificateSigningRequest"), ("node.k8s.io/v1", "RuntimeClass"),
    ("resource.k8s.io/v1", "DeviceClass ResourceClaim ResourceClaimTemplate ResourceSlice"),
    ("extensions/v1beta1", "Ingress"), ("batch/v1beta1", "CronJob"),
  ].flatMap { version, names in
    names.split(separator: " ").map { Kind(name: String($0), apiVersion: version) }
  }
}

@Suite(.deadline)
struct RoundTripTests {
  private let encoder = ObjectEncoder()

  @Test(arguments: Kind.all)
  func `the protobuf made from the JSON form is the one that was stored`(kind: Kind) throws {
    for seed in 0..<4 as Range<UInt64> {
      var random = RandomObject(seed: seed)
      let made = random.make(kind.name, kind.apiVersion)
      let object = try #require(made)
      let stored = try encoder.stored(object)
      guard case .object(let read) = try StoredObject(decoding: stored.rawSpan) else {
        Issue.record("\(kind.testDescription) is not recognized")
        return
      }
      #expect(read.withSortedMembers == object.withSortedMembers)
      #expect(try encoder.stored(read) == stored)
    }
  }
}
