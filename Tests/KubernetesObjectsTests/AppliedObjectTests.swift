import ByteCoding
import KubernetesObjects
import TestRunning
import Testing

@Suite(.deadline)
struct AppliedObjectTests {
  private func json(_ text: String) throws -> JSONValue {
    try JSONValue(parsing: Array(text.utf8).rawSpan)
  }

  private func applied(_ text: String) throws -> String {
    String(decoding: YAMLWriter.document(AppliedObject(try json(text)).json), as: UTF8.self)
  }

  @Test func `a definition of a beta version becomes one that servers accept`() throws {
    let text = """
      {"apiVersion":"apiextensions.k8s.io/v1beta1","kind":"CustomResourceDefinition",\
      "metadata":{"name":"a.b"},"spec":{"group":"b","version":"v1","preserveUnknownFields":false,\
      "validation":{"openAPIV3Schema":{"type":"object"}},\
      "additionalPrinterColumns":[{"name":"Size","JSONPath":".size"}],\
      "conversion":{"strategy":"Webhook","conversionReviewVersions":["v1"],\
      "webhookClientConfig":{"url":"https://x"}},\
      "versions":[{"name":"v1"},{"name":"v2","schema":{"openAPIV3Schema":{"type":"string"}}}]}}
      """
    #expect(
      try applied(text) == """
        apiVersion: apiextensions.k8s.io/v1
        kind: CustomResourceDefinition
        metadata:
          name: a.b
        spec:
          conversion:
            strategy: Webhook
            webhook:
              clientConfig:
                url: https://x
              conversionReviewVersions:
              - v1
          group: b
          versions:
          - additionalPrinterColumns:
            - jsonPath: .size
              name: Size
            name: v1
            schema:
              openAPIV3Schema:
                type: object
          - additionalPrinterColumns:
            - jsonPath: .size
              name: Size
            name: v2
            schema:
              openAPIV3Schema:
                type: string

        """
    )
  }

  @Test func `addresses, ids and owners of the old cluster are left out`() throws {
    let service = """
      {"apiVersion":"v1","kind":"Service","metadata":{"name":"web","uid":"1","resourceVersion":"7",\
      "ownerReferences":[{"name":"x"}]},"spec":{"clusterIP":"10.0.0.1","clusterIPs":["10.0.0.1"],\
      "type":"ClusterIP"},"status":{}}
      """
    #expect(
      try applied(service) == """
        apiVersion: v1
        kind: Service
        metadata:
          name: web
        spec:
          type: ClusterIP

        """
    )
    let headless = service.replacing("10.0.0.1", with: "None")
    #expect(try applied(headless).contains("clusterIP: None\n"))
  }

  private static func object(_ type: String, _ metadata: String, _ rest: String = "") -> String {
    let parts = type.split(separator: " ")
    return #"{"apiVersion":"\#(parts[0])","kind":"\#(parts[1])","metadata":{\#(metadata)}\#(rest)}"#
  }

  private static func owner(_ version: String, _ kind: String) -> String {
    #""ownerReferences":[{"apiVersion":"\#(version)","kind":"\#(kind)","controller":true}]"#
  }

  private static let role = "rbac.authorization.k8s.io/v1 ClusterRole"
  private static let made = #""labels":{"kubernetes.io/bootstrapping":"x"}"#

  @Test(
    arguments: [
      (object("v1 Pod", owner("apps/v1", "ReplicaSet")), Omission.madeByOwner),
      (object("v1 Pod", owner("example.com/v1", "ReplicaSet")), nil),
      (object("v1 Secret", owner("cert-manager.io/v1", "Certificate")), nil),
      (object("v1 PersistentVolumeClaim", owner("apps/v1", "StatefulSet")), nil),
      (object("v1 Pod", "", #","status":{"phase":"Succeeded"}"#), .finished),
      (object("v1 Node", ""), .madeByNode), (object("example.com/v1 Node", ""), nil),
      (object("v1 Namespace", #""name":"kube-system""#), .madeByCluster),
      (object("v1 Namespace", #""name":"kube-system","labels":{"a":"b"}"#), nil),
      (object("v1 Namespace", #""name":"kube-flannel""#), nil),
      (object("v1 Service", #""name":"kubernetes","namespace":"shop""#), nil),
      (object("v1 ServiceAccount", #""name":"default""#), .madeByCluster),
      (object("v1 ServiceAccount", #""name":"default""#, #","imagePullSecrets":[{}]"#), nil),
      (object("v1 Secret", "", #","type":"kubernetes.io/service-account-token""#), nil),
      (object(role, made), .madeByCluster),
      (
        object(
          role,
          made + #","annotations":{"rbac.authorization.kubernetes.io/autoupdate":"false"}"#
        ), nil
      ),
    ] as [(String, Omission?)]
  )
  func `only what a controller makes again is left out`(text: String, reason: Omission?) throws {
    #expect(Omission(of: try json(text)) == reason)
  }

  @Test func `a finished job does not run again`() throws {
    func job(_ type: String) -> String {
      Self.object(
        "batch/v1 Job",
        "",
        #","spec":{},"status":{"conditions":[{"type":"\#(type)","status":"True"}]}"#
      )
    }
    #expect(try applied(job("Complete")).contains("suspend: true"))
    #expect(try !applied(job("Other")).contains("suspend"))
  }

  @Test func `what can refuse other objects is applied after them`() throws {
    let stages = try [
      Self.object("v1 ServiceAccount", ""), Self.object("v1 Pod", ""),
      Self.object("admissionregistration.k8s.io/v1 ValidatingWebhookConfiguration", ""),
    ].map { AppliedObject(try json($0)).stage.rawValue + "zzz" }
    #expect(stages == stages.sorted() && Set(stages).count == 3)
  }
}
