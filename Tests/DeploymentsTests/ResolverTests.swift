import Deployments
import Environment
import Foundation
import TestRunning
import Testing
import YAMLReading

private let joining = [
  ("initial-cluster", "a=http://a:1,b=http://b:1"), ("initial-cluster-state", "existing"),
]

/// The files of a host.
private struct Machine {
  let files: InMemoryFileSystem

  init(_ texts: [String: String]) { files = InMemoryFileSystem(texts.mapValues { Array($0.utf8) }) }

  func read(_ path: String, unit: String? = nil) throws -> Deployment {
    try Deployment(path, unit: unit, host: Host(name: "node.example"), on: files)
  }

  /// Returns the changed files by their paths.
  func changing(_ path: String, _ changes: [FlagChange] = joining, unit: String? = nil) throws
    -> [String: String]
  {
    let texts = try read(path, unit: unit).texts(setting: changes, on: files)
    return Dictionary(uniqueKeysWithValues: texts.map { ($0.path, $0.text) })
  }
}

private func pod(_ container: String) -> String {
  "kind: Pod\nspec:\n  volumes: [{name: v, hostPath: {path: /host}}]\n  containers:\n  - name: etcd\n"
    + "    volumeMounts: [{name: v, mountPath: /in}]\n" + container
}

@Suite(
  .deadline,
  .enabled(
    if: YAMLReader.isAvailable || ProcessInfo.processInfo.environment["ASSAY_ALL_PROGRAMS"] != nil,
    "needs libyaml"
  )
)
struct ResolverTests {
  private static let unit = "/lib/systemd/system/store.service"
  private static let service = """
    [Unit]
    Environment=ETCD_IGNORED=1
    [Service]
    EnvironmentFile=-/etc/default/%p
    EnvironmentFile=-/none
    Environment=ETCD_NAME=%l "ETCD_DATA_DIR=/var/lib/a b" ETCD_SNAPSHOT_COUNT=1
    #ExecStart=/bin/false
    ExecStart=/usr/bin/etcd $DAEMON_ARGS \\
    # between the lines
      --log-level=${LEVEL}

    """

  @Test func `a unit is found by its environment file, and read with its drop-ins`() throws {
    let machine = Machine([
      Self.unit: Self.service,
      "/etc/default/store": "ETCD_SNAPSHOT_COUNT=2\nDAEMON_ARGS='--wal-dir w'\nexport ETCD_X=1\n",
      "/lib/systemd/system/store.service.d/a.conf": "[Service]\nEnvironment=ETCD_HIDDEN=1\n",
      "/etc/systemd/system/store.service.d/a.conf": "[Service]\nEnvironment=LEVEL=warn\n",
      "/lib/systemd/system/store.service.d/b.conf": "[Service]\nWorkingDirectory=/srv\n",
      "/etc/systemd/system/etcd-backup.service":
        "[Service]\nEnvironmentFile=/etc/default/store\nExecStart=/usr/bin/etcdctl snapshot save b\n",
    ])
    for path in [Self.unit, "/etc/default/store"] {
      let found = try machine.read(path)
      #expect(found.supervisor == .systemd(unit: "store") && found.doubt == nil)
      #expect(
        found.flags == [
          "name": "node", "data-dir": "/var/lib/a b", "snapshot-count": "2", "wal-dir": "/srv/w",
          "log-level": "warn",
        ]
      )
    }
  }

  @Test func `a flag is changed in the file that decides it`() throws {
    let dropIn = "/etc/systemd/system/store.service.d/a.conf"
    let start = "[Service]\nExecStart=\nExecStart=/bin/etcd --initial-cluster-state "
    let machine = Machine([
      Self.unit: Self.service, "/etc/default/store": "# none\n", dropIn: start + "new\n",
    ])
    #expect(
      try machine.changing("/etc/default/store") == [
        dropIn: start + "existing\n",
        "/etc/default/store": "# none\nETCD_INITIAL_CLUSTER=a=http://a:1,b=http://b:1\n",
      ]
    )
  }

  @Test func `with a configuration file, etcd ignores all other settings`() throws {
    let machine = Machine([
      "/env": "ETCD_CONFIG_FILE=/c.yml\nETCD_WAL_DIR=/w\n",
      "/c.yml": "# member\nname: 'a' # first\ninitial-cluster-state: new\n",
    ])
    #expect(try machine.read("/env").flags == ["name": "a", "initial-cluster-state": "new"])
    let text =
      "# member\nname: 'a' # first\ninitial-cluster: 'a=http://a:1,b=http://b:1'\ninitial-cluster-state: existing\n"
    #expect(try machine.changing("/env") == ["/c.yml": text])
  }

  @Test func `a file for docker run keeps its quotes as text, and gets none`() throws {
    let machine = Machine([
      Self.unit: "[Service]\nExecStart=/usr/bin/docker run --rm --net host --env-file /env "
        + "-v /host:/in:rw -e ETCD_DATA_DIR=/in/d quay.io/coreos/etcd /usr/local/bin/etcd\n",
      "/env": "ETCD_NAME=a\nETCD_X=\"b\"\n",
    ])
    #expect(try machine.read("/env").flags == ["name": "a", "x": "\"b\"", "data-dir": "/host/d"])
    #expect(
      try machine.changing("/env", [joining[1]]) == [
        "/env": "ETCD_NAME=a\nETCD_INITIAL_CLUSTER_STATE=existing\nETCD_X=\"b\"\n"
      ]
    )
  }

  @Test func `a change goes into the script of a pod, whose comments stay`() throws {
    let script = "    command: [sh, -ec]\n    args:\n    - | # starts it\n      exec etcd \\\n"
    let machine = Machine(["/p": pod(script + "        --data-dir /in/d\n")])
    #expect(try machine.read("/p").dataDirectory == "/host/d")
    let rest = "        --initial-cluster-state existing \\\n        --data-dir /in/d\n"
    #expect(try machine.changing("/p", [joining[1]]) == ["/p": pod(script + rest)])
  }

  @Test(arguments: [
    "command: [/entrypoint.sh, --name=a]", "command: [sh, -c, 'exec etcd --name a $MORE']",
    "command: [sh, -c, '. /none; exec etcd --name a']", "image: bitnami/etcd",
    "command: [sh, -c, 'if x; then exec etcd --name a; fi; exec etcd --name a --b']",
    "command: [sh, -c, 'eval $(x); exec etcd --name a']", "command: [etcd, --config-file=/none]",
    "command: [etcd, --name=a]\n    envFrom: [{configMapRef: {name: c}}]",
    "command: [sh, -c, 'x > /in/c; exec etcd --config-file /in/c']",
  ])
  func `no flag is changed where etcd may get others than the files show`(container: String) throws
  {
    let machine = Machine(["/p": pod("    \(container)\n"), "/host/c": "name: a\n"])
    #expect(try machine.read("/p").doubt != nil && machine.read("/p").dataDirectory == nil)
    #expect(throws: DeploymentError.self) { try machine.changing("/p") }
  }

  @Test func `a value that is made at the start is unresolved, and not taken for a text`() throws {
    let found = try Machine([
      "/p": pod(
        "    command: [sh, -c, 'test -d /f && export ETCD_WAL_DIR=/in/w; etcd --name $(POD) --data-dir /d']\n"
          + "    env: [{name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}]\n"
      )
    ]).read("/p")
    #expect(found.flags.isEmpty && found.unresolved == ["data-dir", "name", "wal-dir"])
  }

  @Test func `one service of Compose is changed, and no other`() throws {
    func service(_ name: String) -> String {
      "  \(name):\n    image: quay.io/coreos/etcd:v3.5\n    volumes: [./\(name):/d]\n    env_file: all.env\n"
        + "    command: etcd --data-dir ${DIR:-/d}\n    environment:\n      ETCD_NAME: \(name)-${SITE}\n"
    }
    let (path, text) = ("/app/compose.yaml", "services:\n" + service("a") + service("b"))
    let machine = Machine([
      path: text, "/app/.env": "SITE=x\n", "/app/all.env": "ETCD_INITIAL_CLUSTER_STATE=new\n",
    ])
    #expect(
      #expect(throws: DeploymentError.self) { try machine.read(path) }?.message.hasSuffix("a and b")
        == true
    )
    let found = try machine.read(path, unit: "a")
    #expect(found.flags == ["name": "a-x", "data-dir": "/app/a", "initial-cluster-state": "new"])
    #expect(found.supervisor == nil && found.lackOfSupervisor != nil)
    let changed = text.replacing(
      "a-${SITE}\n",
      with: "a-${SITE}\n      ETCD_INITIAL_CLUSTER_STATE: existing\n"
    )
    #expect(try machine.changing(path, [joining[1]], unit: "a") == [path: changed])
  }

  @Test(arguments: [
    (
      "/p",
      pod("    args: [--name=$(V40)]\n    env:\n    - {name: V0, value: x}\n")
        + (1...40).map { "    - {name: V\($0), value: '$(V\($0 - 1))$(V\($0 - 1))'}\n" }.joined()
    ),
    (
      "/s.service",
      "[Service]\nEnvironment=A=\(String(repeating: "x", count: 100_000))\nExecStart=/bin/etcd --name "
        + String(repeating: "${A}", count: 1_000)
    ),
  ])
  func `variables add at most 4 MiB to any kind of file`(path: String, text: String) throws {
    #expect(try Machine([path: text]).read(path).unresolved.contains("name"))
  }

  @Test func `aliases cannot repeat a long text without limit`() {
    let list = String(repeating: "*a, ", count: 1_000)
    let text = pod("    args: [&a \(String(repeating: "x", count: 100_000)), \(list)b]\n")
    #expect(throws: DeploymentError.self) { try Machine(["/p": text]).read("/p") }
  }

  @Test(arguments: [
    ("registry.k8s.io/etcd:3.5.16-0", "3.5.16"), ("host:5000/coreos/etcd:v3.4.23-arm64", "3.4.23"),
    ("etcd:3.6", "3.6"), ("etcd:latest", nil), ("host:5000/etcd", nil), ("alpine:3.5", nil),
    ("etcd:3.5.1@sha256:00", nil),
  ])
  func `the release is that of the tag of an image of etcd`(image: String, release: String?) throws
  {
    let machine = Machine(["/p": pod("    image: '\(image)'\n    command: [etcd, --name=a]\n")])
    #expect(try machine.read("/p").release(on: machine.files) == release)
  }

  @Test func `discovery is taken away, or the change is refused`() throws {
    let machine = Machine(["/env": "ETCD_NAME=\"a\"\nETCD_DISCOVERY_SRV=\"example\"\n"])
    #expect(throws: DeploymentError.self) { try machine.changing("/env") }
    let text = try machine.changing("/env", machine.read("/env").changes(toJoin: "a=http://a:1"))
    let lines = [
      "NAME=\"a\"", "INITIAL_CLUSTER=\"a=http://a:1\"", "INITIAL_CLUSTER_STATE=\"existing\"",
    ]
    #expect(text == ["/env": lines.map { "ETCD_\($0)\n" }.joined()])
  }

  @Test func `the group discovery-config of a configuration file is taken away, too`() throws {
    let machine = Machine(["/e.yaml": "name: a\ndata-dir: /x\ndiscovery-config:\n  token: t\n"])
    #expect(throws: DeploymentError.self) { try machine.changing("/e.yaml") }
    let changes = try machine.read("/e.yaml").changes(toJoin: "a=http://a:1")
    let text = try #require(try machine.changing("/e.yaml", changes)["/e.yaml"])
    #expect(text.contains("a=http://a:1") && !text.contains("token") && !text.contains("discovery"))
  }

  @Test func `only the folder of the kubelet is taken for it`() throws {
    let (text, live) = (pod("    args: [--data-dir=/in]\n"), "/k/manifests/etcd.yaml")
    let stopped = Machine([
      "/k/etcd.yaml.stopped": text, "/k/manifests/other.yaml": "", "/root/etcd.yaml": text,
    ])
    #expect(
      try stopped.read(live).supervisor
        == .kubelet(live: live, stopped: "/k/etcd.yaml.stopped", isLive: false)
    )
    #expect(try stopped.read("/root/etcd.yaml").supervisor == nil)
    let copy = try Machine([live: text, "/k/etcd.yaml": text]).read("/k/etcd.yaml")
    #expect(copy.supervisor == nil && copy.doubt != nil)
  }

  @Test func `the members of a host are those in the usual places that have files`() throws {
    var texts = [
      "/etc/kubernetes/manifests/etcd.yaml": pod("    args: [--data-dir=/in]\n"),
      Self.unit: Self.service,
    ]
    func found() throws -> [String] {
      try Deployment.all(of: Host(name: "n"), on: Machine(texts).files).map(\.path)
    }
    #expect(try found() == [])
    texts["/var/lib/a b/member/snap/db"] = ""
    #expect(try found() == [Self.unit])
    texts["/host/member/snap/db"] = ""
    #expect(try found() == ["/etc/kubernetes/manifests/etcd.yaml", Self.unit])
    // One that is not understood may have a member anywhere.
    texts = ["/etc/systemd/system/etcd.service": "[Service]\nExecStart=/opt/launch\n"]
    #expect(try found() == ["/etc/systemd/system/etcd.service"])
  }
}
