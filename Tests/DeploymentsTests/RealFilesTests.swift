import ByteCoding
import Deployments
import Environment
import Foundation
import SystemIO
import TestRunning
import Testing
import ToolDriver
import YAMLReading

private let compose = ProcessInfo.processInfo.environment["ASSAY_COMPOSE"]

extension Scratch {
  /// Writes texts in Latin-1; `$T` stands for this folder.
  fileprivate func write(texts: [String: String]) throws {
    for (name, text) in texts {
      let url = URL(fileURLWithPath: path(name))
      try FileManager.default.createDirectory(
        at: url.deletingLastPathComponent(),
        withIntermediateDirectories: true
      )
      try text.replacing("$T", with: path).write(to: url, atomically: false, encoding: .isoLatin1)
    }
  }
}

/// Drop-ins on a disk with links; Tools/vm holds the same rules to a real systemd.
@Suite(.deadline)
struct DropInTests {
  private func directory(by folder: String, comment: String = "", unit: String) throws -> String? {
    let scratch = try Scratch()
    try scratch.write(texts: [
      "etcd-main.service": "[Service]\nExecStart=/bin/etcd --data-dir /old\n",
      "\(folder).d/a.conf":
        "#\(comment)\n[Service]\nExecStart=\nExecStart=/bin/etcd --data-dir /new\n",
    ])
    try DiskFileSystem().createLink(scratch.path("other.service"), to: "etcd-main.service")
    let host = Deployments.Host(unitPath: scratch.path)
    let found = try Deployment(
      scratch.path(unit + ".service"),
      unit: unit,
      host: host,
      on: DiskFileSystem()
    )
    #expect(found.supervisor == .systemd(unit: "etcd-main"))
    return found.dataDirectory
  }

  @Test(
    arguments: ["etcd-main.service", "other.service", "etcd-.service", "service"],
    ["etcd-main", "other"]
  )
  func `a drop-in of any name of the unit moves the data`(folder: String, unit: String) throws {
    #expect(try directory(by: folder, unit: unit) == "/new")
  }

  @Test func `the drop-in of another unit moves nothing`() throws {
    #expect(try directory(by: "etcd.service", unit: "etcd-main") == "/old")
  }

  @Test func `a link to a file outside the folders of systemd keeps its own name`() throws {
    let (scratch, disk) = (try Scratch(), DiskFileSystem())
    try scratch.write(texts: ["opt/v2.service": "[Service]\nExecStart=/bin/etcd\n"])
    try disk.createLink(scratch.path("store.service"), to: "opt/v2.service")
    let host = Deployments.Host(unitPath: scratch.path)
    let found = try Deployment(scratch.path("store.service"), host: host, on: disk)
    #expect(found.supervisor == .systemd(unit: "store"))
  }

  @Test func `a drop-in that cannot be read leaves the directory unknown`() throws {
    #expect(
      try directory(by: "etcd-main.service", comment: "\nA=déplacé", unit: "etcd-main") == nil
    )
    #expect(try directory(by: "etcd-main.service", comment: "déplacé", unit: "etcd-main") == "/new")
  }
}

/// Real Compose, whose `config` needs no engine.
private struct RealCompose: HostPrograms {
  var folder = "/"

  func output(of words: [String]) -> String? {
    guard words.first == "docker-compose" else { return nil }
    let line = words.dropFirst().map { shellWord($0) }.joined(separator: " ")
    let run = try? Tool.shell(
      "cd '\(folder)' && DOCKER_HOST=unix://$PWD/none \"$ASSAY_COMPOSE\" \(line)"
    )
    return run?.status == 0 ? run?.output : nil
  }

  func entries(_ name: String, ofProcess id: Int) -> [String]? { nil }
}

/// Projects in which something moves the data from `old` to `new`.
@Suite(.deadline, .enabled(if: YAMLReader.isAvailable, "needs libyaml"))
struct ComposeProjectTests {
  private static let main = """
    services:
      etcd:
        image: quay.io/coreos/etcd:v3.5.1
        command: etcd --data-dir /d
        volumes: ["${DATA:-./old}:/d"]

    """
  private static let moving = "services: {etcd: {volumes: [./new:/d]}}\n"

  private static let understood: [[String: String]] = [
    ["compose.override.yaml": moving], ["docker-compose.override.yml": moving],
    ["compose.override.yml": moving, "compose.override.yaml": "services: {}\n"],
    [".env": "# déplacé\nDATA=./new\n"], [".env": "DATA=./new # moved\n"],
    [".env": "A=new\nexport DATA=\"./${A}\"\n"],
    [".env": "COMPOSE_FILE=compose.yaml:sub/prod.yaml\n", "sub/prod.yaml": moving],
    [".env": "COMPOSE_PATH_SEPARATOR=,\nCOMPOSE_FILE=compose.yaml,p.yaml\n", "p.yaml": moving],
    [
      "compose.override.yaml":
        "services: {etcd: {volumes: [{type: bind, source: $T/new, target: /d}]}}"
    ],
  ]

  private static let others: [[String: String]] = [
    [".env": "DATA: ./new\n"],
    ["compose.override.yaml": "services: {etcd: {volumes: !override [./new:/d]}}\n"],
    [
      "compose.yaml":
        "services: {etcd: {image: etcd, extends: {file: base.yaml, service: etcd}}}\n",
      "base.yaml": main, ".env": "DATA=./new\n",
    ],
  ]

  private func project(_ texts: [String: String]) throws -> Scratch {
    let scratch = try Scratch()
    try scratch.write(texts: ["compose.yaml": Self.main].merging(texts) { $1 })
    return scratch
  }

  private func directory(in scratch: Scratch, _ programs: RealCompose? = nil) throws -> String? {
    let host = Deployments.Host(programs: programs)
    return try Deployment(scratch.path("compose.yaml"), host: host, on: DiskFileSystem())
      .dataDirectory
  }

  @Test(arguments: understood)
  func `our reader merges the files of a project`(texts: [String: String]) throws {
    let scratch = try project(texts)
    #expect(try directory(in: scratch) == scratch.path("new"))
  }

  @Test(arguments: others)
  func `what our reader does not follow gives no directory`(texts: [String: String]) throws {
    let scratch = try project(texts)
    #expect((try? directory(in: scratch)) == nil)
  }

  @Test(.enabled(if: compose != nil, "needs ASSAY_COMPOSE"), arguments: understood + others)
  func `real Compose mounts the directory that we name`(texts: [String: String]) throws {
    let scratch = try project(texts)
    let said = RealCompose(folder: scratch.path).output(of: ["docker-compose", "config"])
    #expect(said?.contains("source: \(scratch.path("new"))\n") == true, "\(said ?? "")")
    // Only the files of variables must be ours to read, since they may name further files.
    guard texts != Self.others[0] else { return }
    #expect(try directory(in: scratch, RealCompose()) == scratch.path("new"))
  }
}

/// The files that k3s and RKE2 leave.
@Suite(.deadline, .enabled(if: YAMLReader.isAvailable, "needs libyaml"))
struct RancherTests {
  private static let directory = "/mnt/data/server/db/etcd"

  private func host(_ product: String, settings: String = "") -> InMemoryFileSystem {
    let texts = [
      "\(Self.directory)/config": "data-dir: \(Self.directory)\n", "\(Self.directory)/name": "a",
      "\(Self.directory)/member/snap/db": "",
      "/mnt/data/server/tls/client-\(product)-controller.crt": "",
      "/etc/systemd/system/own.service": "[Service]\nExecStart=/bin/\(product) server\n",
      "/etc/rancher/\(product)/config.yaml": "data-dir: /mnt/data\n",
      "/etc/rancher/\(product)/config.yaml.d/a.yaml": settings,
    ]
    return InMemoryFileSystem(texts.mapValues { Array($0.utf8) })
  }

  @Test(arguments: RancherProduct.allCases)
  func `a product is found by its files, wherever they are`(product: RancherProduct) throws {
    let found = try #require(
      Deployment.all(of: Deployments.Host(), on: host(product.rawValue)).first
    )
    #expect(found.product == product && found.supervisor == nil)
    #expect(found.untriedSteps(in: Self.directory)?.caution.contains(product.title) == true)
    #expect(found.stopCommands == [] && found.startCommand == nil)
    #expect(product.reset(of: Self.directory).text.hasSuffix("--server='' --data-dir /mnt/data"))
  }

  @Test func `the target of a link belongs to the product, and a copy does not`() throws {
    let (scratch, disk) = (try Scratch(), DiskFileSystem())
    let config = "data-dir: $T/rke2/server/db/etcd\n"
    try scratch.write(texts: ["fast/config": config, "copy/config": config, "rke2/server/db/x": ""])
    try disk.createLink(scratch.path("rke2/server/db/etcd"), to: scratch.path("fast"))
    #expect(RancherProduct(owning: scratch.path("fast"), on: disk) == .rke2)
    #expect(RancherProduct(owning: scratch.path("copy"), on: disk) == nil)
  }

  @Test func `a plain etcd at such a path belongs to no product`() {
    let files = InMemoryFileSystem([Self.directory + "/member/snap/db": []])
    #expect(RancherProduct(owning: Self.directory, on: files) == nil)
  }

  @Test(arguments: [
    ("server: https://b:6443\ntoken: t", true), ("server: https://b:6443\ntoken-file: /t", true),
    ("server: https://b:6443", false), ("token: t", false), ("# server: https://b:6443", false),
    ("server: https://b:6443\ntoken: t\ncluster-init: true", false),
  ])
  func `a server joins only with a URL and a token`(settings: String, joins: Bool) throws {
    let files = host("k3s", settings: settings)
    let found = try Deployment(Self.directory + "/config", on: files)
    #expect(((try? found.requireServerURL(on: files)) != nil) == joins)
  }

  @Test func `a tombstone is taken away before a start that is to keep the member`() {
    let files = host("k3s")
    #expect(RancherProduct.k3s.keeping(Self.directory, on: files) == nil)
    files.set(Self.directory + "/tombstone", [])
    #expect(
      RancherProduct.k3s.keeping(Self.directory, on: files)?.allWords.last == Self.directory
        + "/tombstone"
    )
  }
}
