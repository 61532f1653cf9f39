import ClusterState
import SchemaFormat
import TestRunning
import Testing

@Suite(.deadline)
struct InitialClusterTests {
  /// The ids are those that `etcdutl snapshot restore` of 3.5.1 gives.
  @Test func `ids follow from URLs and token`() throws {
    let text = "a=http://127.0.0.1:2380,b=http://127.0.0.1:2382,c=http://127.0.0.1:2384"
    let cluster = try InitialCluster(parsing: text)
    #expect(cluster.members.map(\.name) == ["c", "b", "a"])
    #expect(
      cluster.members.map(\.idText) == ["42b4c95db84f2660", "9e85cc091d4d15bb", "b71f75320dc06a6c"]
    )
    #expect(cluster.id == 0x28d0_874b_7179_5e31)
    #expect(try InitialCluster(parsing: text, token: "other").id != cluster.id)
  }

  @Test func `a name can have several URLs`() throws {
    let cluster = try InitialCluster(parsing: "a=http://10.0.0.2:1,a=http://10.0.0.1:1")
    #expect(cluster.members.map(\.peerURLs) == [["http://10.0.0.1:1", "http://10.0.0.2:1"]])
  }

  @Test(
    arguments: [
      ("", .empty), (",", .empty), ("a", .malformed("a")),
      ("=http://a:1", .malformed("=http://a:1")),
      ("a=", .invalidURL(name: "a")), ("a=http://h", .invalidURL(name: "a")),
      ("a=http://h:1,b=http://h:1", .duplicateURL("http://h:1")),
    ] as [(String, InitialClusterError)]
  )
  func `invalid lists are refused`(text: String, error: InitialClusterError) {
    #expect(throws: error) { try InitialCluster(parsing: text) }
  }
}
