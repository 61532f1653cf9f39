import TestRunning
import Testing
import ToolDriver

/// `assayd` and real servers in one cluster.
@Suite(.deadline, .serialized, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct MixedClusterTests {
  /// The hashes of the key space that the members report at the same revision; one if they agree.
  private func hashes(_ cluster: PeerCluster) throws -> Set<String> {
    let revision =
      try cluster.control(0, "get", "x", "--write-out", "fields")
      .split(separator: "\n").first { $0.contains("\"Revision\"") }?
      .split(separator: " ").last ?? ""
    return Set(
      try cluster.members.indices.map { place in
        // HashKV does not wait until a follower has the revision; a read does.
        try cluster.control(place, "get", "x")
        let answer = try cluster.control(place, "endpoint", "hashkv", "--rev", String(revision))
        return String(answer.split(separator: " ").last ?? "")
      }
    )
  }

  private func put(_ count: Int, _ value: String, _ cluster: PeerCluster) throws {
    for number in 0..<count {
      try cluster.control(number % cluster.members.count, "put", "k\(number % 7)", value)
    }
  }

  /// Puts a key until it succeeds; a killed leader or a busy machine causes an election.
  private func putAgainAndAgain(
    _ key: String,
    _ value: String,
    _ cluster: PeerCluster,
    _ place: Int
  ) throws {
    for _ in 0..<10 {
      do {
        try cluster.control(place, "put", key, value)
        return
      } catch is PeerError {
        // Nobody leads yet, or the request was lost with the old leader.
        continue
      }
    }
    try cluster.control(place, "put", key, value)
  }

  @Test(arguments: Release.allCases)
  func `each member leads a cluster of both, and they agree`(release: Release) throws {
    let scratch = try Scratch()
    let cluster = PeerCluster(release, in: scratch.path)
    for (place, program) in [PeerCluster.Program.assayd, .assayd, .etcd].enumerated() {
      try cluster.start(place, program: program, options: ["--election-timeout=5000"])
    }
    for place in 0..<3 { try cluster.waitForLeader(place) }
    for place in 0..<3 {
      let id = try cluster.control(place, "endpoint", "status").split(separator: ", ")[1]
      let leader = try #require(try cluster.leader())
      if leader != place { try cluster.control(leader, "move-leader", String(id)) }
      #expect(try cluster.leader() == place)
      try put(10, "led by \(place)", cluster)
    }
    #expect(try hashes(cluster).count == 1)
  }

  @Test(arguments: Release.allCases)
  func `members are replaced one after the other, and back, and nothing is lost`(
    release: Release
  ) throws {
    let scratch = try Scratch()
    let cluster = PeerCluster(release, in: scratch.path)
    try cluster.start(0, 1, 2)
    try put(20, "before", cluster)
    for program in [PeerCluster.Program.assayd, .etcd] {
      for place in 0..<3 {
        cluster.kill(place)
        // Enough for the others to save a snapshot; `MixedServerTests` makes them send one.
        for number in 0..<120 {
          try putAgainAndAgain("\(program)/\(place)", "\(number)", cluster, (place + 1) % 3)
        }
        try cluster.start(place, program: program)
        try cluster.waitForLeader(place)
        #expect(try cluster.control(place, "get", "\(program)/\(place)").hasSuffix("\n119\n"))
      }
      #expect(try hashes(cluster).count == 1)
    }
    #expect(try cluster.keys(0).filter { $0.contains("/") }.count == 6)
  }
}

extension PeerCluster {
  /// The place of the member that leads; nil if none does.
  fileprivate func leader() throws -> Int? {
    try members.indices.first { place in
      try control(place, "endpoint", "status").split(separator: ", ")[4] == "true"
    }
  }
}
