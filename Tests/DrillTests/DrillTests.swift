import Foundation
import TestRunning
import TestSupport
import Testing
import ToolDriver

private let peers = ProcessInfo.processInfo.environment["ASSAY_PEERS"]

/// A control plane dies, and an operator runs nothing but the commands that are printed.
///
/// `Tools/check peers` runs two drills, and `Tools/check lab` all of them.
@Suite(
  .deadline,
  .serialized,
  .enabled(if: peers == "1" || peers == "lab", "needs Kubernetes: run Tools/check peers")
)
struct DrillTests {
  private static let list = "kubectl get -n shop secret,cm,deploy -o name --request-timeout=5s"
  private static let verify = "assay verify -v --deployment n1/manifests/etcd.yaml"
  private static let (database, log) = ("n1/data/member/snap/db", "n1/data/member/wal/*.wal")

  /// Starts a control plane with some objects; returns their list.
  private func plane(_ memberCount: Int, flags: [String] = []) throws -> (ControlPlane, String) {
    let plane = try ControlPlane(memberCount: memberCount, flags: flags)
    try plane.run(
      "kubectl create namespace shop && kubectl create -n shop secret generic db --from-literal=a=b"
        + " && kubectl create -n shop cm settings --from-literal=c=d"
        + " && kubectl create -n shop deploy web --image=web && sleep 1"
    )
    return (plane, try plane.run(Self.list))
  }

  /// Pastes the commands in a text into a shell.
  private func follow(_ text: String, on plane: ControlPlane) throws {
    let steps = pastedSteps(of: text)
    try #require(!steps.isEmpty, "\(text)")
    try plane.run("{ set -e\n\(steps)\n}")
  }

  /// Runs the printed steps for the first member; expects all objects back and writes to work.
  private func recover(_ plane: ControlPlane, _ objects: String, begins: String) throws {
    // A server that starts again and again may have the files open.
    let report = try plane.wait("\(Self.verify) > report; ! grep '^D[23] ' report && cat report")
    #expect(report.contains(begins), "\(report)")
    try follow(report, on: plane)
    try plane.wait("kubectl create -n default cm after-$$ --request-timeout=5s")
    #expect(try plane.wait(Self.list) == objects)
  }

  @Test func `the first of three members is replaced, and founds no empty cluster`() throws {
    let (plane, objects) = try plane(3)
    try plane.kubelets[0].killEtcd(holding: false) {
      try plane.run(
        "truncate -s 9000 \(Self.log) && dd if=/dev/zero of=\(Self.database) count=16 conv=notrunc"
      )
    }
    try recover(plane, objects, begins: "the other members can replace this one")
    #expect(try plane.run("\(plane.control) member list").ranges(of: ", started,").count == 3)
  }

  @Test(
    .enabled(if: peers == "lab", "runs with Tools/check lab"),
    arguments: [
      ("truncate -s 20000 \(log)", "the end of the WAL is missing"),
      (
        "for at in $(grep -abo /registry/secrets/shop/db \(database) | cut -d: -f1); do "
          + "dd if=/dev/zero of=\(database) bs=4096 seek=$((at / 4096)) count=1 conv=notrunc; done",
        "Secret shop/db"
      ),
      ("rm -r n1/data/member/wal", "the WAL is missing"),
    ]
  )
  func `a lone member is repaired`(damage: String, meaning: String) throws {
    let (plane, objects) = try plane(1, flags: ["--snapshot-count=20"])
    try plane.kubelets[0].killEtcd(holding: true) { try plane.run(damage) }
    try recover(plane, objects, begins: meaning)
  }

  @Test(.enabled(if: peers == "lab", "runs with Tools/check lab"))
  func `a lost snap folder is made anew from a whole log, as verify forecasts`() throws {
    let (plane, objects) = try plane(1, flags: ["--snapshot-count=20"])
    try plane.kubelets[0].killEtcd(holding: true) { try plane.run("rm -r n1/data/member/snap") }
    let report = try plane.run(Self.verify)
    #expect(report.contains("starts and serves everything") && report.contains("nothing needs"))
    plane.kubelets[0].release()
    try plane.wait("kubectl create -n default cm after-$$ --request-timeout=5s")
    #expect(try plane.wait(Self.list) == objects)
  }

  @Test(.enabled(if: peers == "lab", "runs with Tools/check lab"))
  func `the survivor of three goes on alone`() throws {
    let (plane, objects) = try plane(3)
    for kubelet in plane.kubelets.dropFirst() { kubelet.stop() }
    plane.kubelets[0].killEtcd(holding: true) {}
    let report = try plane.wait(
      "\(Self.verify) --alone > report; ! grep '^D[23] ' report && cat report"
    )
    let option = try #require(
      PrintedPlan.options(in: report).first { $0.heading.contains("go back") },
      "\(report)"
    )
    try follow(option.shell, on: plane)
    try plane.wait("kubectl create -n default cm after-$$ --request-timeout=5s")
    #expect(try plane.wait(Self.list) == objects)
  }

  @Test(.enabled(if: peers == "lab", "runs with Tools/check lab"))
  func `a full database takes writes again`() throws {
    let (plane, objects) = try plane(1, flags: ["--quota-backend-bytes=6000000"])
    try plane.run(
      "while head -c 500000 /dev/zero | tr '\\0' x | \(plane.control) put big; do :; done; sleep 1"
    )
    plane.kubelets[0].killEtcd(holding: true) {}
    let report = try plane.attempt(Self.verify).output
    #expect(report.hasPrefix("the cluster refuses writes"))
    plane.kubelets[0].release()
    try plane.wait("\(plane.control) alarm list")
    try follow(report, on: plane)
    try plane.wait("kubectl create -n default cm after-$$ --request-timeout=5s")
    #expect(try plane.wait(Self.list) == objects)
  }

  private static let storage = """
    {apiVersion: v1, kind: PersistentVolume, metadata: {name: disk}, spec: {capacity: {storage: 1Gi},
      accessModes: [ReadWriteOnce], hostPath: {path: /none}}}
    ---
    {apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: files, namespace: shop},
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
    ---
    {apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition,
      metadata: {name: widgets.example.com}, spec: {group: example.com, scope: Namespaced,
      names: {plural: widgets, kind: Widget}, versions: [{name: v1, served: true, storage: true,
      schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}]}}

    """

  @Test func `a deleted namespace comes back, decrypted and with its volume`() throws {
    let (plane, _) = try plane(1)
    let widget =
      "{apiVersion: example.com/v1, kind: Widget, metadata: {name: w}, spec: {size: 1.5}}"
    try plane.scratch.write(Array(("---\n" + Self.storage).utf8), to: "storage.yaml")
    try plane.scratch.write(Array(ControlPlane.encryption("x").utf8), to: "wrong.yaml")
    try plane.run("kubectl apply -f storage.yaml")
    // The project's own manifests need an API server too.
    let jobs = ["shards/job", "packaging/verify-backup", "packaging/verify-volume"]
    for manifest in jobs.map({ "Tools/\($0).yaml" }) {
      try plane.run("kubectl apply --validate=strict -f '\(Repository.path(manifest))'")
    }
    try plane.wait("printf -- '---\\n%s' '\(widget)' | kubectl apply -n shop -f -")
    try plane.startControllers()
    let bound = "kubectl get -n shop pvc files -o jsonpath={.status.phase} | grep -x Bound"
    try plane.wait(bound)
    let contents =
      "get -n shop secret,cm,deploy,widgets,pvc -o jsonpath="
      + "'{range .items[*]}{.metadata.name}{.data}{.spec.size}{.spec.volumeName}{.spec.replicas};{end}'"
    let before = try plane.run("kubectl \(contents)")
    try plane.run("\(plane.control) snapshot save before.db && grep -q k8s:enc:secretbox before.db")
    #expect(
      try plane.run("assay kube \(contents) before.db --encryption-config encryption.yaml")
        == before
    )
    let wrong = try plane.attempt("assay kube \(contents) before.db --encryption-config wrong.yaml")
    #expect(wrong.status == 4 && wrong.errorLines.count == 3, "\(wrong)")

    try plane.run("kubectl delete namespace shop --timeout=300s")
    try plane.wait("kubectl get pv disk | grep Released")
    try plane.run("\(plane.control) snapshot save now.db")
    let undelete =
      "assay kube undelete ns/shop now.db --output back --encryption-config encryption.yaml"
    try follow(try plane.run(undelete), on: plane)
    #expect(try plane.run("stat -c %a back/shop/secrets/db.yaml") == "600\n")
    try plane.wait(bound)
    #expect(try plane.run("kubectl \(contents)") == before)
  }
}
