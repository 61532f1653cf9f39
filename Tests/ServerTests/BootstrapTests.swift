import ByteCoding
import Foundation
import HTTPDriver
import TestRunning
import Testing

/// How a member without a log finds its cluster.
@Suite(.deadline, .serialized)
struct BootstrapTests {
  /// Starts three members where there is room for two.
  private func expectTwoFounders(_ options: [String]) throws {
    let cluster = try ServerCluster(3, options: ["--initial-cluster="] + options)
    for place in 0..<2 { try cluster.start(place) }
    let client = try WebClient(cluster.members[0].clientURL)
    let members = try client.send("POST /v3/cluster/member/list {}").text
    #expect(cluster.members.map { members.contains($0.peerURL) } == [true, true, false])
    try cluster.start(2)
    try client.wait { try cluster.log(2).contains("discovery: cluster is full") }
    // With a log, a member does not register again.
    cluster.signal(0, SIGKILL)
    try cluster.start(0)
    try client.wait { try cluster.log(0).contains("ready to serve") }
  }

  @Test func `the first members that register with a v2 service found the cluster`() throws {
    let service = try ServerCluster(1, options: ["--enable-v2"])
    defer { service.signal(0, SIGKILL) }
    try service.start(0)
    let url = service.members[0].clientURL
    try WebClient(url).send("PUT /v2/keys/token/_config/size value=2")
    try expectTwoFounders(["--discovery=\(url)/v2/keys/token"])
  }

  @Test func `the first members that register with a v3 service found the cluster`() throws {
    let service = try ServerCluster(1, options: ["--bcrypt-cost=4"])
    defer { service.signal(0, SIGKILL) }
    try service.start(0)
    let url = service.members[0].clientURL
    let key = Base64.encode(Array("/_etcd/registry/t/_config/size".utf8))
    for request in [
      #"kv/put {"key":"\#(key)","value":"Mg=="}"#, #"auth/user/add {"name":"root","password":"p"}"#,
      #"auth/user/grant {"user":"root","role":"root"}"#, "auth/enable {}",
    ] {
      #expect(try WebClient(url).send("POST /v3/" + request).status == 200)
    }
    try expectTwoFounders([
      "--discovery-token=t", "--discovery-endpoints=127.0.0.1:1,\(url)", "--discovery-user=root",
      "--discovery-password=p",
    ])
  }

  @Test func `a member that has lost its data does not found its cluster again`() throws {
    let cluster = try ServerCluster(2)
    for place in 0..<2 { try cluster.start(place) }
    let client = try WebClient(cluster.members[0].clientURL)
    let url = cluster.members[1].clientURL
    try client.wait { try client.send("POST /v3/cluster/member/list {}").text.contains(url) }
    // The check is skipped if the other member does not answer within a second.
    try client.wait {
      cluster.signal(1, SIGKILL)
      try FileManager.default.removeItem(atPath: cluster.directory(1))
      try cluster.start(1)
      try client.wait { try cluster.log(1).contains(/cannot start|starting etcd server/) }
      return try cluster.log(1).contains("has already been bootstrapped")
    }
  }
}
