import Foundation
import TestRunning
import TestSupport
import Testing
import ToolDriver

@testable import assay

@Suite(.deadline)
struct KubeTests {
  private let path = Repository.path("Fixtures/kubernetes/cluster.db")

  /// What kubectl printed for all objects of a kind.
  private func printed(_ kind: String) throws -> String {
    let file = Repository.path("Fixtures/kubernetes/kubectl.txt")
    let text = try String(contentsOfFile: file, encoding: .utf8)
    let part = try #require(text.components(separatedBy: "$ kubectl get \(kind) ").last)
    return part.components(separatedBy: "\n$ ")[0].split(separator: "\n").dropFirst()
      .joined(separator: "\n")
  }

  @Test(arguments: ["deployments.apps", "configmaps", "persistentvolumes"])
  func `a list is what kubectl printed`(kind: String) throws {
    let run = Verb.run("kube", "get", kind, path, "-o", "yaml")
    #expect(run.status == 0 && run.errors == "")
    #expect(run.output.split(separator: "\n").joined(separator: "\n") == (try printed(kind)))
  }

  @Test func `an encrypted object is named with its provider`() {
    let run = Verb.run("kube", "get", "secret/sealed", path, "-o", "yaml")
    let named = "/registry/secrets/shop/sealed: encrypted by aescbc; give --encryption-config\n"
    #expect(run.errors.hasPrefix(named))
    #expect(run.output == "" && run.status == 4)
  }

  @Test func `the diff of two revisions is that of the backups made at them`() throws {
    let scratch = try Scratch()
    let old = scratch.path("old.db")
    try #require(
      try Tool.assay("export", path, "--revision", "764", "--as", "db", "--output", old).status == 0
    )
    let run = Verb.run("kube", "diff", old, path)
    #expect(run == Verb.run("kube", "diff", path, "--rev", "764"))
    #expect(run.status == 4 && run.output.contains("-  replicas: 3\n+  replicas: 5\n"))
    #expect(run.output.contains("# configmaps shop/late: created"))
    #expect(Verb.run("kube", "diff", path, old).output.contains("shop/late: deleted"))
    #expect(Verb.run("kube", "diff", old, old).status == 0)
    #expect(!Verb.run("verify", old, path).output.hasSuffix("no difference\n"))
  }

  @Test func `what is not there gives one line and exit status 8`() {
    let unknown = Verb.run("kube", "get", "gadgets", path)
    #expect(unknown.errors == "assay kube get: there is no kind 'gadgets' in this cluster\n")
    let missing = Verb.run("kube", "get", "cm/none", path)
    #expect(missing.errors == "assay kube get: there is no object 'cm/none'\n")
    #expect([unknown, missing].allSatisfy { $0.status == 8 && $0.output == "" })
  }

  @Test func `options that contradict each other are wrong usage`() {
    for words in [
      ["--all", path], ["--all", path, "--output", "x", "-o", "json"], ["cm"],
      ["cm", path, "--output", "x"], ["cm", path, "-A", "-n", "shop"],
    ] {
      let run = Verb.run(["kube", "get"] + words)
      #expect(run.status == 16 && run.errorLines.count == 1, "\(words)")
    }
  }

  @Test func `the folder for kubectl has every object that people made`() throws {
    let scratch = try Scratch()
    let folder = scratch.path + "/objects"
    let run = try Tool.assay("kube", "get", "--all", path, "--output", folder)
    #expect(run.status == 4 && run.errors.contains("shop/sealed: encrypted"))
    let deployment = folder + "/shop/deployments.apps/web.yaml"
    let text = try String(contentsOfFile: deployment, encoding: .utf8)
    #expect(text.contains("replicas: 5") && !text.contains("status:") && !text.contains("uid:"))
    let files = FileManager.default
    #expect(files.fileExists(atPath: folder + "/_cluster/namespaces/shop.yaml"))
    #expect(!files.fileExists(atPath: folder + "/kube-system/configmaps"))
    #expect(!files.fileExists(atPath: folder + "/shop/replicasets.apps/web-868f87df74.yaml"))
  }

  @Test func `redacted output has no part of a key or value`() throws {
    let scratch = try Scratch()
    let copy = scratch.path + "/shared.db"
    let export = try Tool.assay("export", path, "--as", "db", "--redact", "--output", copy)
    #expect(export.status == 0, "\(export.errors)")
    let bytes = try Data(contentsOf: URL(fileURLWithPath: copy))
    let list = Verb.run("kube", "list", path, "--redact").output
    let lines = Verb.run("export", path, "--redact").output
    for word in ["registry", "shop", "sealed", "widgets", "c2VjcmV0"] {
      #expect(bytes.range(of: Data(word.utf8)) == nil, "\(word)")
      #expect(!lines.contains(word))
      #expect(!list.contains(word) || word == "widgets")
    }
    // The copy can be compared with that of another member.
    #expect(Verb.run("export", copy).output.split(separator: "\n").count > 100)
  }

  @Test func `a redacted report has digests of keys`() throws {
    let scratch = try Scratch()
    let copy = try scratch.copy(of: Repository.path("Fixtures/etcd-3.5"), as: "demo.etcd")
    let database = URL(fileURLWithPath: copy + "/member/snap/db")
    var bytes = try Data(contentsOf: database)
    let place = try #require(bytes.range(of: Data("/registry/pods/last".utf8)))
    bytes.replaceSubrange(place, with: Data("/registry/pods/lost".utf8))
    try bytes.write(to: database)
    let report = Verb.run("verify", copy, "-w", "json")
    let redacted = Verb.run("verify", copy, "-w", "json", "--redact")
    #expect(report.status == 4 && report.output.contains("/registry/pods"))
    #expect(redacted.status == 4 && !redacted.output.contains("registry"))
    #expect(redacted.output.contains(/"key":"(\/[0-9a-f]{16}){3}"/))
  }
}
