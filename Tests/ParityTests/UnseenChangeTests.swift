import Foundation
import TestRunning
import Testing
import ToolDriver

/// Every quorum of the initial cluster includes `m1` or `m2`; after a membership change, one does not.
///
/// The test damages their databases and WALs in ways that can hide that change.
@Suite(.deadline, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct UnseenChangeTests {
  enum Change: CaseIterable { case removal, growth }

  private static let options = [
    "--strict-reconfig-check=false", "--heartbeat-interval", "50", "--election-timeout", "500",
  ]
  /// Commands for a copy `$d` of the member `$m`.
  private static let databases = [
    "kept": ":", "old": "head -c -32 $m.db >$d/member/snap/db", "lost": "rm $d/member/snap/db",
  ]
  private static let logs = [
    "intact": ":",
    "before": "LC_ALL=C sed -i 's/value of shared/VALUE of shared/' $d/member/wal/*.wal",
    "change": """
    at=$(assay wal dump $d | awk '/conf change/ { at = $2 + 24 } END { print at }') &&
    printf XXXX | dd of=$(echo $d/member/wal/*.wal) bs=1 seek=$at conv=notrunc
    """,
  ]
  private let scratch: Scratch

  init() throws { scratch = try Scratch() }

  @Test(arguments: Change.allCases)
  func `no damage makes a repair whole that lacks the writes of the later members`(change: Change)
    throws
  {
    let cluster = try outage(after: change)
    let kinds = Self.databases.keys.sorted().flatMap { one in
      Self.logs.keys.sorted().map { (one, $0) }
    }
    let copies = ["m1", "m2"].map { name in kinds.map { "\(name)-\($0)-\($1)" } }
    for (name, folders) in zip(["m1", "m2"], copies) {
      for (folder, (database, log)) in zip(folders, kinds) {
        let commands = [Self.databases[database], Self.logs[log]].compactMap { $0 }
        try cluster.run(
          "m=\(name) d=\(folder) && cp -r --sparse=always $m $d && "
            + commands.joined(separator: " && ") + " && fallocate -d $d/member/wal/*.wal"
        )
      }
    }
    let pairs = copies[0].flatMap { one in copies[1].flatMap { ["\(one) \($0)", "\($0) \(one)"] } }
    for pair in ["m1-old-before m2-kept-intact"] + Lab.sample(20, of: pairs) {
      let repair = try run("repair \(pair) --alone --output new")
      try #require(repair.status == 4, "\(pair): \(repair)")
    }
    let repair = try run("repair m1-old-before m2 m3 m4 --alone --output new")
    #expect(repair.status == 1, "\(repair)")
    #expect(try Peer(.v3_5, data: scratch.path("new")).keys() == ["later", "middle", "shared"])
  }

  /// `m2` stops after the first change, `m1` after `middle`, and the rest after `later`.
  private func outage(after change: Change) throws -> PeerCluster {
    let names = ["m1", "m2", "m3", "m4", "m5"]
    let cluster = PeerCluster(.v3_5, in: scratch.path, names: names)
    func options(_ count: Int) -> [String] {
      let urls = cluster.members.prefix(count).map { "\($0.name)=\($0.peerURL)" }
      return Self.options + ["--initial-cluster", urls.joined(separator: ",")]
    }
    func ask(_ place: Int, _ words: String) throws {
      let control = "etcdctl --endpoints \(cluster.members[place].clientURL)"
      try cluster.run("E='\(control)'; until $E get x; do :; done; $E \(words)")
    }
    func join(_ place: Int) throws {
      try ask(2, "member add \(names[place]) --peer-urls \(cluster.members[place].peerURL)")
      try cluster.start(
        place,
        options: options(place + 1) + ["--initial-cluster-state", "existing"]
      )
      try cluster.waitForLeader(place)
    }
    switch change {
    case .removal: try cluster.start(0, 1, 2, 3, options: options(4))
    case .growth: try cluster.start(0, 1, 2, options: options(3))
    }
    try ask(2, "put shared 'value of shared'")
    for place in 0...1 { try ask(place, "snapshot save \(names[place]).db") }
    switch change {
    case .removal:
      try ask(2, "member remove $($E member list | grep ', m2,' | cut -d, -f1)")
      try cluster.run("assay member wait m2")
    case .growth:
      try join(3)
      try ask(1, "snapshot save commit.db")
      cluster.kill(1)
      try join(4)
    }
    try ask(2, "put middle value")
    try ask(0, "snapshot save commit.db")
    cluster.kill(0)
    try ask(2, "put later value")
    try cluster.commitAndKill(2, 3)
    return cluster
  }

  private func run(_ line: String) throws -> Run {
    try Tool.shell("cd '\(scratch.path)' && \"$ASSAY\" \(line)")
  }
}
