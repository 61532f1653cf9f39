import Applying
import ClusterState
import EtcdMember
import EtcdMessages
import MemberRunning
import Networking
import PeerTransport
import ProtoWire
import RaftCore
import SchemaFormat
import SystemIO
import TestRunning
import Testing
import ToolDriver

/// Members of one cluster in this process, each with sockets and files of its own.
private final class ConnectedMembers {
  let loop: EventLoop
  private let files = DiskFileSystem()
  private let directory: Scratch
  private var addresses: [String] = []
  private var servers: [HTTPServer] = []
  private(set) var runners: [MemberRunner?]
  private var networks: [PeerNetwork?]

  init(_ count: Int) throws {
    loop = try EventLoop()
    directory = try Scratch()
    runners = Array(repeating: nil, count: count)
    networks = Array(repeating: nil, count: count)
    for index in 0..<count {
      let address = try ServerAddress(parsing: "http://127.0.0.1:0")
      let server = try HTTPServer(loop, address) { [unowned self] exchange in
        guard let network = networks[index] else { return exchange.cancel() }
        network.serve(exchange)
      }
      servers.append(server)
      addresses.append("\(server.address)")
      try files.createDirectory(directory.path + "/m\(index)")
    }
  }

  /// Starts a member, for the first time or again.
  func start(_ index: Int) throws {
    let list = addresses.enumerated().map { "m\($0.offset)=\($0.element)" }
    let cluster = try InitialCluster(parsing: list.joined(separator: ","))
    let options = MemberOptions(.found(cluster)) {
      ($0.name, $0.snapshotCount, $0.catchUpEntryCount) = ("m\(index)", 20, 5)
      $0.electionSeed = UInt64(index)
    }
    let runner = try MemberRunner(on: loop, in: files, directory.path + "/m\(index)", options)
    let own = PeerOptions(
      id: runner.member.id,
      clusterID: runner.member.clusterID,
      release: options.release,
      urls: [addresses[index]]
    )
    runners[index] = runner
    networks[index] = PeerNetwork(runner, own, on: loop, HTTPClientOptions(), ServerLog(.fatal))
  }

  func stop(_ index: Int) throws {
    networks[index]?.close()
    networks[index] = nil
    try runners[index]?.stop()
    runners[index] = nil
  }

  /// Serves until something is true; fails after a while.
  func wait(_ what: Comment, until isTrue: @escaping () -> Bool) throws {
    guard !isTrue() else { return }
    let deadline = loop.now + 60_000
    func lookLater() {
      loop.after(milliseconds: 5) { [loop] in
        isTrue() || loop.now > deadline ? loop.stop() : lookLater()
      }
    }
    lookLater()
    loop.run()
    try #require(isTrue(), what)
  }

  func put(_ key: String, _ value: String, at index: Int) throws {
    let put = PutRequest.with { ($0.key, $0.value) = (Array(key.utf8), Array(value.utf8)) }
    var result: Result<ClientAnswer, ClientError>?
    runners[index]?.call(.request(.put(put))) { result = $0 }
    try wait("a put is answered") { result != nil }
    _ = try result?.get()
  }

  /// Posts a body to a member, as another one would; returns the status of the response.
  func post(_ path: String, _ body: [UInt8], to index: Int) throws -> Int {
    let member = try #require(runners[index]?.member)
    let fields = [
      HTTPField("x-etcd-cluster-id", String(member.clusterID, radix: 16)),
      HTTPField("x-server-from", "1"), HTTPField("x-peerurls", ","),
      HTTPField("x-server-version", "3.5.30"),
    ]
    let response = StatusReader()
    let address = try ServerAddress(parsing: addresses[index])
    let request = HTTPRequest("POST", path, fields: fields)
    HTTPClient(loop).send(request, to: address, body: body, response)
    try wait("a post is answered") { response.status != nil }
    return response.status ?? 0
  }

  deinit { for server in servers { server.close() } }
}

/// Keeps the status of a response.
private final class StatusReader: HTTPResponseHandler {
  private(set) var status: Int?

  func responded(_ status: Int, _ fields: [HTTPField]) { self.status = status }
  func received(_ bytes: [UInt8]) {}
  func ended(_ error: NetworkError?) { if status == nil { status = 0 } }
}

@Suite(.deadline)
struct ConnectedMembersTests {
  @Test
  func `members agree over sockets, and one that was away catches up with a snapshot`() throws {
    let cluster = try ConnectedMembers(3)
    for index in 0..<3 { try cluster.start(index) }
    try cluster.wait("all are ready") {
      cluster.runners.allSatisfy { $0?.member.isPublished == true }
    }
    let follower = try #require(cluster.runners.firstIndex { $0?.member.isLeader == false })
    let others = (0..<3).filter { $0 != follower }
    try cluster.put("k", "before", at: follower)
    try cluster.stop(follower)
    for number in 0..<60 { try cluster.put("k", "\(number)", at: others[0]) }
    try cluster.start(follower)
    try cluster.wait("the follower has caught up") {
      let revisions = cluster.runners.map { $0?.member.machine.revision }
      return Set(revisions).count == 1
    }
    let hashes = try cluster.runners.map { try $0?.member.machine.hashKV() }
    #expect(Set(hashes).count == 1)
    for index in 0..<3 { try cluster.stop(index) }
  }
  @Test
  func `a snapshot that is none is refused once, whatever follows it`() throws {
    let cluster = try ConnectedMembers(1)
    try cluster.start(0)
    try cluster.wait("the member is ready") { cluster.runners[0]?.member.isPublished == true }
    let heartbeat = MessageFormat.v3_5.encode(Message(.heartbeat, to: 1, from: 2))
    let length = [0, 0, 0, 0, 0, 0, 0, UInt8(heartbeat.count)]
    let bodies = [length + heartbeat + length, [UInt8](repeating: 7, count: 100), [0, 0], []]
    for body in bodies { #expect(try cluster.post("/raft/snapshot", body, to: 0) == 400) }
    try cluster.put("k", "after", at: 0)
    try cluster.stop(0)
  }

  @Test func `a malformed proposal of a peer is dropped, and the next one is applied`() throws {
    let cluster = try ConnectedMembers(1)
    try cluster.start(0)
    let member = try #require(cluster.runners[0]?.member)
    try cluster.wait("the member is ready") { member.isPublished }
    let put = InternalRaftRequest(.put(.with { $0.key = [1] }), header: RequestHeader())
    for entry in [
      Entry(proposing: [0xff]), Entry(proposing: [], type: .confChange),
      Entry(proposing: put.encoded(as: .gogo)),
    ] {
      let message = Message(.prop, to: member.id, from: 2, entries: [entry])
      #expect(try cluster.post("/raft", MessageFormat.v3_5.encode(message), to: 0) == 204)
    }
    try cluster.put("k", "after", at: 0)
    #expect(member.machine.revision == 3)
    try cluster.stop(0)
  }

  @Test func `a snapshot message without its database does not reach raft`() throws {
    let cluster = try ConnectedMembers(2)
    try cluster.start(0)
    let member = try #require(cluster.runners[0]?.member)
    for (type, term) in [(MessageType.snap, UInt64(2_000)), (.heartbeat, 1_000)] {
      let message = Message(type, to: member.id, from: 2, term: term)
      #expect(try cluster.post("/raft", MessageFormat.v3_5.encode(message), to: 0) == 204)
    }
    try cluster.wait("the term has risen") { member.summary.term >= 1_000 }
    #expect(member.summary.term < 2_000)
    try cluster.stop(0)
  }
}
