import ByteCoding
import TestRunning
import Testing

@testable import KubernetesObjects

@Suite(.deadline)
struct SelectionTests {
  private static let definition = """
    {"apiVersion":"apiextensions.k8s.io/v1","kind":"CustomResourceDefinition","spec":{\
    "group":"example.com","names":{"plural":"widgets","kind":"Widget","shortNames":["wd"]}}}
    """
  private let catalog: ObjectCatalog

  init() {
    let keys = [
      "/other", "/prod/registry/apiextensions.k8s.io/customresourcedefinitions/widgets.example.com",
      "/prod/registry/configmaps/shop/web", "/prod/registry/deployments/default/web",
      "/prod/registry/deployments/shop/db", "/prod/registry/deployments/shop/web",
      "/prod/registry/example.com/widgets/shop/big", "/prod/registry/masterleases/192.0.2.1",
      "/prod/registry/minions/n1", "/prod/registry/namespaces/default",
      "/prod/registry/services/endpoints/shop/web", "/prod/registry/services/specs/shop/web",
    ].map { Array($0.utf8) }
    catalog = ObjectCatalog(keys) { position in
      position == 1 ? Array(Self.definition.utf8) : []
    }
  }

  private func names(_ text: String, in namespace: String? = nil) throws -> [String] {
    try catalog.entries(selectedBy: text, in: namespace).map { entry in
      [entry.key.path, entry.key.namespace, entry.key.name].compactMap { $0 }.joined(separator: " ")
    }
  }

  @Test(arguments: [
    "deployments", "deploy", "Deployment", "deployments.apps", "deployments.v1.apps",
  ])
  func `a kind has the names that kubectl accepts`(word: String) throws {
    let expected = ["deployments default web", "deployments shop db", "deployments shop web"]
    #expect(try names(word) == expected)
  }

  @Test(arguments: [
    ("/registry/configmaps/namespaces/default /registry/namespaces/default", "/registry/"),
    ("/registry/a.io/subnamespaces/default /registry/namespaces/shop", "/registry/"),
    ("/k/configmaps/namespaces/default /k/namespaces/default", "/k/"),
    ("/prod/namespaces/shop /prod/secrets/shop/db", "/prod/"),
    ("/registry/secrets/namespaces/db", "/registry/"),
  ])
  func `no object is taken for a namespace when the prefix is guessed`(keys: String, prefix: String)
  {
    let catalog = ObjectCatalog(keys.split(separator: " ").map { Array($0.utf8) }) { _ in [] }
    #expect(catalog.prefix == Array(prefix.utf8))
  }

  @Test func `a key is split at its slashes, whatever follows them`() {
    let keys = ["/registry/clusterroles/\u{301}a", "/registry/roles/shop/\u{301}b"]
    let broken = Array("/registry/roles/".utf8) + [0xFF] + Array("/c".utf8)
    let catalog = ObjectCatalog(keys.map { Array($0.utf8) } + [broken]) { _ in [] }
    #expect(
      catalog.entries().map { [$0.key.path, $0.key.namespace, $0.key.name] }
        == [["clusterroles", nil, "\u{301}a"], ["roles", "shop", "\u{301}b"]]
    )
  }

  @Test func `every object that the prefix hides is a stray, and no other key is`() throws {
    let keys = [
      "/a/namespaces/default", "/a/inner/secrets/shop/db", "/b/namespaces/default", "/b/text",
    ]
    func catalog(_ prefix: String?) -> ObjectCatalog {
      ObjectCatalog(keys.map { Array($0.utf8) }, prefix: prefix.map { Array($0.utf8) }) {
        Array(($0 == 3 ? "text" : "k8s:enc:aescbc:v1:key:").utf8)
      }
    }
    #expect(try catalog(nil).strayPositions(isOnlyInside: false) == [1, 2])
    #expect(try catalog("b").strayPositions(isOnlyInside: true) == [])
    #expect(catalog("b").entries().map(\.position) == [2])
  }

  @Test func `a kind is found although its definition is encrypted`() throws {
    let keys = [
      "/registry/apiextensions.k8s.io/customresourcedefinitions/widgets.example.com",
      "/registry/example.com/widgets/shop/big",
    ].map { Array($0.utf8) }
    let sealed: ObjectCatalog.Reader = { _ in Array("k8s:enc:aescbc:v1:key:".utf8) }
    let opened = ObjectCatalog(
      keys,
      decrypt: { _, _ in Array(Self.definition.utf8) },
      reading: sealed
    )
    #expect(try opened.entries(selectedBy: "wd", in: nil).map(\.position) == [1])
    let closed = ObjectCatalog(keys, reading: sealed)
    #expect(try closed.entries(selectedBy: "widgets.example.com", in: nil).map(\.position) == [1])
    #expect(throws: SelectionError.unreadKind("wd")) {
      try closed.entries(selectedBy: "wd", in: nil)
    }
  }

  @Test func `namespaces, names and lists select objects`() throws {
    #expect(try names("deploy", in: "shop") == ["deployments shop db", "deployments shop web"])
    #expect(try names("deploy/db,no/n1") == ["deployments shop db", "minions n1"])
    #expect(try names("svc") == ["services/specs shop web"])
    #expect(try names("ep/web", in: "shop") == ["services/endpoints shop web"])
  }

  @Test(arguments: ["widgets", "wd", "widget", "widgets.example.com"])
  func `a custom resource has the names of its definition`(word: String) throws {
    #expect(try names(word) == ["example.com/widgets shop big"])
  }

  @Test func `what is not there is an error`() {
    #expect(throws: SelectionError.unknownKind("gadgets")) { try names("gadgets") }
    #expect(throws: SelectionError.notFound("deploy/x")) { try names("deploy/x") }
  }

  @Test func `what API servers keep for themselves is no object`() {
    #expect(catalog.entries().count == 10)
  }

  @Test(arguments: [
    (0, "0s"), (119, "119s"), (120, "2m"), (140, "2m20s"), (600, "10m"), (10_799, "179m"),
    (10_800, "3h"), (11_700, "3h15m"), (36_000, "10h"), (172_800, "2d"), (180_000, "2d2h"),
    (864_000, "10d"), (63_072_000, "2y"), (64_000_000, "2y10d"), (300_000_000, "9y"),
  ])
  func `an age has the units that kubectl gives it`(seconds: Int64, text: String) {
    #expect(ObjectAge.text(seconds: seconds) == text)
  }
}
