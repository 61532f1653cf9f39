import Foundation
import Testing
import ToolDriver

/// Real etcd, an API server and a controller manager on loopback, with kubeadm's certificates.
///
/// As with kubeadm, each member has its own `--initial-cluster`: that of the first names only itself.
final class ControlPlane {
  static let programs = ProcessInfo.processInfo.environment["ASSAY_KUBERNETES"] ?? ""
  private static let etcd = ProcessInfo.processInfo.environment["ASSAY_ETCD_3_5"] ?? ""

  let scratch: Scratch
  private(set) var kubelets: [Kubelet] = []
  private var ports: [Int] = []

  /// Starts the members, one after the other, and then the API server on the first node.
  init(memberCount: Int, flags: [String] = []) throws {
    scratch = try Scratch()
    try run(
      "printf '%s\\n' 'apiVersion: kubeadm.k8s.io/v1beta4' 'kind: ClusterConfiguration' "
        + "\"certificatesDir: $PWD/pki\" 'kubernetesVersion: v1.34.0' 'encryptionAlgorithm: ECDSA-P256' --- "
        + "'apiVersion: kubeadm.k8s.io/v1beta4' 'kind: InitConfiguration' "
        + "'localAPIEndpoint: {advertiseAddress: 192.0.2.1}' > kubeadm.yaml"
        + " && kubeadm init phase certs all --config kubeadm.yaml"
    )
    for _ in 0..<memberCount { try addMember(flags) }
    try startAPIServer()
  }

  deinit { for kubelet in kubelets { kubelet.stop() } }

  /// `etcdctl` for the first member.
  var control: String {
    "etcdctl --endpoints=https://127.0.0.1:\(ports[0]) --cacert=pki/etcd/ca.crt "
      + "--cert=pki/etcd/healthcheck-client.crt --key=pki/etcd/healthcheck-client.key"
  }

  private func addMember(_ flags: [String]) throws {
    ports.append(Ports.takeTwo())
    let (name, pki) = ("n\(ports.count)", scratch.path("pki/etcd"))
    let urls = ports.map { ["https://127.0.0.1:\($0)", "https://127.0.0.1:\($0 + 1)"] }
    let (client, peer) = (urls[ports.count - 1][0], urls[ports.count - 1][1])
    let cluster = urls.enumerated().map { "n\($0 + 1)=\($1[1])" }.joined(separator: ",")
    if ports.count > 1 { try wait("\(control) member add \(name) --peer-urls=\(peer)") }
    try run("mkdir -p \(name)/manifests \(name)/data")
    let security = [("", "server"), ("peer-", "peer")].flatMap { side, file in
      [
        "--\(side)cert-file=\(pki)/\(file).crt", "--\(side)key-file=\(pki)/\(file).key",
        "--\(side)trusted-ca-file=\(pki)/ca.crt", "--\(side)client-cert-auth=true",
      ]
    }
    let own = [
      "--name=\(name)", "--data-dir=/var/lib/etcd", "--snapshot-count=100",
      "--listen-client-urls=\(client)", "--advertise-client-urls=\(client)",
      "--listen-peer-urls=\(peer)", "--initial-advertise-peer-urls=\(peer)",
      "--initial-cluster=\(cluster)",
    ]
    let state = ports.count > 1 ? ["--initial-cluster-state=existing"] : []
    try writePod("etcd", own + state + security + flags, on: name)
    var paths = ["etcd": Self.etcd + "/etcd", "/var/lib/etcd": scratch.path(name + "/data")]
    for program in ["kube-apiserver", "kube-controller-manager"] {
      paths[program] = "\(Self.programs)/\(program)"
    }
    kubelets.append(Kubelet(scratch.path(name), paths: paths))
    try wait("\(control) endpoint health --cluster")
  }

  private func writePod(_ program: String, _ flags: [String], on node: String) throws {
    let text = """
      apiVersion: v1
      kind: Pod
      spec:
        containers:
        - command:
      \(([program] + flags).map { "    - " + $0 }.joined(separator: "\n"))
          name: \(program)
          volumeMounts:
          - {name: data, mountPath: /var/lib/etcd}
          - {name: pki, mountPath: \(scratch.path("pki"))}
        volumes:
        - {name: data, hostPath: {path: \(scratch.path(node + "/data"))}}
        - {name: pki, hostPath: {path: \(scratch.path("pki"))}}

      """
    try scratch.write(Array(text.utf8), to: "pod")
    try run("mv pod \(node)/manifests/\(program).yaml")
  }

  /// Returns an `EncryptionConfiguration` with a provider for each of three kinds, and an old key.
  static func encryption(_ letter: Character) -> String {
    func key(_ name: String, _ letter: Character) -> String {
      "{name: \(name), secret: \(Data(String(repeating: letter, count: 32).utf8).base64EncodedString())}"
    }
    let kinds = [
      ("secrets", "aescbc"), ("configmaps", "aesgcm"), ("deployments.apps", "secretbox"),
    ]
    return "apiVersion: apiserver.config.k8s.io/v1\nkind: EncryptionConfiguration\nresources:\n"
      + kinds.map { kind, cipher in
        "- {resources: [\(kind)], providers: [\(cipher): {keys: [\(key("new", letter)), \(key("old", "o"))]}]}\n"
      }.joined()
  }

  private func startAPIServer() throws {
    let (port, pki) = (Ports.takeTwo(), scratch.path("pki"))
    try scratch.write(Array(Self.encryption("k").utf8), to: "encryption.yaml")
    try run(
      "echo token,admin,1,system:masters > tokens && kubectl config set-cluster c --server="
        + "https://127.0.0.1:\(port) --certificate-authority=pki/ca.crt --tls-server-name=kubernetes && "
        + "kubectl config set-credentials u --token=token && "
        + "kubectl config set-context x --cluster=c --user=u && kubectl config use-context x"
    )
    let flags = [
      "--bind-address=127.0.0.1", "--secure-port=\(port)", "--advertise-address=192.0.2.1",
      "--endpoint-reconciler-type=none", "--service-cluster-ip-range=10.96.0.0/24",
      "--etcd-servers=https://127.0.0.1:\(ports[0])", "--etcd-cafile=\(pki)/etcd/ca.crt",
      "--etcd-certfile=\(pki)/apiserver-etcd-client.crt",
      "--etcd-keyfile=\(pki)/apiserver-etcd-client.key",
      "--tls-cert-file=\(pki)/apiserver.crt", "--tls-private-key-file=\(pki)/apiserver.key",
      "--service-account-issuer=drill", "--service-account-key-file=\(pki)/sa.pub",
      "--service-account-signing-key-file=\(pki)/sa.key",
      "--token-auth-file=\(scratch.path("tokens"))",
      "--encryption-provider-config=\(scratch.path("encryption.yaml"))",
      "--feature-gates=CBORServingAndStorage=true",
    ]
    try writePod("kube-apiserver", flags, on: "n1")
    try wait("kubectl get namespace default")
  }

  /// Starts the controllers that delete namespaces and bind volumes.
  func startControllers() throws {
    let controllers =
      "namespace,persistentvolume-binder,pvc-protection,deployment,replicaset,serviceaccount"
    let flags = ["--secure-port=0", "--leader-elect=false", "--pvclaimbinder-sync-period=2s"]
    try writePod(
      "kube-controller-manager",
      flags + ["--kubeconfig=\(scratch.path("kubeconfig"))", "--controllers=\(controllers)"],
      on: "n1"
    )
  }

  /// Runs a line of the shell in the folder of the nodes.
  func attempt(_ line: String) throws -> Run {
    let folders = [
      URL(fileURLWithPath: Tool.path).deletingLastPathComponent().path, Self.etcd, Self.programs,
    ]
    let path = (folders + ["/usr/bin", "/bin"]).joined(separator: ":")
    return try Tool.run(
      "/bin/sh",
      ["-c", "cd '\(scratch.path)' && \(line)"],
      environment: ["PATH": path, "HOME": scratch.path, "KUBECONFIG": scratch.path("kubeconfig")]
    )
  }

  /// Runs a line that must succeed, and returns its output.
  @discardableResult
  func run(_ line: String) throws -> String {
    let run = try attempt(line)
    try #require(run.status == 0, "\(line): \(run.output)\(run.errors)")
    return run.output
  }

  /// Repeats a line until it succeeds, for up to five minutes.
  @discardableResult
  func wait(_ line: String) throws -> String {
    let end = Date(timeIntervalSinceNow: 300)
    while Date() < end {
      let run = try attempt(line)
      if run.status == 0 { return run.output }
      Thread.sleep(forTimeInterval: 1)
    }
    return try run(line + " || { tail -n 5 n*/*.log; false; }")
  }
}
