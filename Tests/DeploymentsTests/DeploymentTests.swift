import ByteCoding
import Deployments
import Environment
import Foundation
import TestRunning
import TestSupport
import Testing
import YAMLReading

@Suite(
  .deadline,
  .enabled(
    if: YAMLReader.isAvailable || ProcessInfo.processInfo.environment["ASSAY_ALL_PROGRAMS"] != nil,
    "needs libyaml"
  )
)
struct DeploymentTests {
  private func read(_ text: String) throws -> Deployment {
    try Deployment("f", on: InMemoryFileSystem(["f": Array(text.utf8)]))
  }

  private func kubeadm() throws -> String {
    try String(contentsOfFile: Repository.path("Fixtures/kubernetes/etcd.yaml"), encoding: .utf8)
  }

  @Test func `the manifest of kubeadm gives directory and certificates, however it was saved`()
    throws
  {
    let (text, pki) = (try kubeadm(), "/etc/kubernetes/pki/etcd")
    let found = try read(text)
    #expect(found.dataDirectory == "/var/lib/etcd")
    #expect(
      found.certificateOptions == [
        "--cacert=\(pki)/ca.crt", "--cert=\(pki)/peer.crt", "--key=\(pki)/peer.key",
      ]
    )
    #expect(found.clientURL(besides: "https://b:2380") == "https://b:2379")
    #expect(try read("\u{FEFF}---\r\n" + text.replacing("\n", with: "\r\n")) == found)
    #expect(
      try read(text.replacing("  path: /var/lib/etcd", with: "  path: /mnt/e")).dataDirectory
        == "/mnt/e"
    )
  }

  @Test(
    arguments: [
      "name: m 1\ndata-dir:\n  /d\npeer-transport-security: {key-file: k}\n",
      "x: &x {name: 'm 1', data-dir: /old}\n<<: *x\ndata-dir: /d\npeer-key-file: k\n",
      #"{"name":"m 1","data-dir":"/d","peer-transport-security":{"key-file":"k"}}"#,
      "#c\n\nETCD_NAME=m 1  \nexport ETCD_DATA_DIR='/d'\nA=\"x\ny\"\nETCD_PEER_KEY_FILE=\"\\\nk\"",
      "kind: Pod\nspec:\n  volumes: [{name: v, hostPath: {path: /}}]\n  containers:\n  - name: etcd\n"
        + "    args: [-name, $(N), --peer-key-file=/in/../k]\n    volumeMounts: [{name: v, mountPath: /in}]\n"
        + "    env: [{name: N, value: m 1}, {name: ETCD_DATA_DIR, value: /in/d}]\n",
    ].map { $0.replacing("name: N,", with: "name: 'N',") }
  )
  func `a change of one flag leaves the others as they are`(text: String) throws {
    let files = InMemoryFileSystem(["f": Array(text.utf8)])
    let old = try Deployment("f", on: files)
    #expect(old["name"] == "m 1" && old.dataDirectory == "/d" && old["peer-key-file"]?.last == "k")
    let changes = [("name", "a\"$b"), ("initial-cluster", "a=http://a:1,b=http://b:1")]
    for (path, text) in try old.texts(setting: changes, on: files) {
      files.set(path, Array(text.utf8))
    }
    #expect(try Deployment("f", on: files).flags == old.flags.merging(changes) { $1 })
  }

  @Test(arguments: [
    ("", "not one manifest"), ("a: [\nb: secret: c", "line 2"),
    ("kind: Service", "not that of a Pod"),
    ("kind: Pod", "no container"), ("ETCD_NAME=a\n. secret", "line 2"),
    ("ETCD_NAME='secret", "quote"),
    ("a: *secret", "no anchor"), ("a: " + String(repeating: "[", count: 200), "deeper"),
    (
      "a0: &a0 [x]\n" + (1..<40).map { "a\($0): &a\($0) [*a\($0 - 1), *a\($0 - 1)]\n" }.joined(),
      "values"
    ),
  ])
  func `what is not understood gets one line, which does not quote it`(text: String, cause: String)
  {
    let message = #expect(throws: DeploymentError.self) { try read(text) }?.message ?? ""
    #expect(message.contains(cause) && !message.contains("secret") && !message.contains("\n"))
  }

  @Test func `plain values mean what YAML 1.1 says`() throws {
    let text = "[yes, Off, ~, 010, 0x1F, 1_000, -0, 1e3, 0.5, '1', !!str no, 1.2.3, 08]"
    let json = #"[true,false,null,8,31,1000,0,1000,0.5,"1","no","1.2.3",8]"#
    #expect(
      try YAMLReader.documents(in: Array(text.utf8)) == [
        JSONValue(parsing: Array(json.utf8).rawSpan)
      ]
    )
  }
}
