import Foundation
import TestRunning
import Testing
import ToolDriver

/// What clients see of `assayd` and of the real server, command by command.
@Suite(.deadline, .serialized, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct ClientSessionTests {
  private static let keys = """
    ctl put a 1; ctl put b 2; ctl put ab 3; ctl get a -w json
    ctl get --prefix a; ctl get --from-key a --limit 1; ctl get "" --prefix --keys-only
    ctl get a --rev 100
    ctl put "" x
    ctl put a --ignore-value x
    ctl put nokey --ignore-value
    ctl put a 5 --prev-kv; ctl del b --prev-kv; ctl del nothing
    printf 'value("a") = "5"\\n\\nput c 1\\nget c\\n\\nget a\\n\\n' | ctl txn
    printf 'value("a") = "6"\\n\\nput c 1\\nput c 1\\n\\nget a\\n\\n' | ctl txn
    ctl compact 3
    ctl compact 3
    ctl compact 100
    ctl get a --rev 2
    ctl compact 4 --physical
    ctl watch a --rev 1
    ctl watch --prefix w --rev 2 2>&1
    ctl endpoint health 2>&1 | sed 's/took.*//'
    ctl alarm list; ctl alarm disarm; ctl defrag; ctl member list
    ctl member promote 1234
    ctl member update 1234 --peer-urls=http://x:1
    ctl member add bad --peer-urls=foo
    ctl move-leader 1234
    """

  private static let leases = """
    ctl lease grant 9000000001
    ctl put x y --lease=77
    ctl lease timetolive 77
    ctl lease revoke 77
    ctl lease keep-alive --once 77
    L=$(ctl lease grant 100 | cut -d' ' -f2); ctl put k v --lease=$L; \
    ctl lease timetolive --keys $L | sed 's/remaining([0-9]*s)//'; ctl lease keep-alive --once $L; \
    ctl lease revoke $L; ctl get k
    ctl lock l1 echo locked
    """

  private static let users = """
    ctl role add r1
    ctl role add r1
    ctl role get nope
    ctl role grant-permission r1 readwrite a b; ctl role get r1
    ctl role revoke-permission r1 zz
    ctl user add u1:pw
    ctl user add u1:pw
    ctl user grant-role u1 nope
    ctl user grant-role u1 r1; ctl user get u1; ctl user list
    ctl auth enable
    ctl user add root:pw; ctl user grant-role root root; ctl auth enable
    ctl get a
    ctl --user=u1:bad get a
    ctl --user=u1:pw put a 7; ctl --user=u1:pw get a
    ctl --user=u1:pw get zz
    ctl --user=u1:pw watch zz
    ctl --user=u1:pw user list
    ctl --user=u1:pw defrag
    ctl defrag
    ctl --user=u1:pw endpoint hashkv
    ctl --user=u1:pw user get root
    ctl --user=root:pw auth disable; ctl get a
    """

  /// etcd 3.5.1 may drop the second of two membership changes unless a read is between them.
  private static let administration = """
    ctl user add u:a; echo b | ctl user passwd u --interactive=false; ctl user add n --no-password
    ctl role add r; ctl role grant-permission r read a --prefix; ctl role list
    ctl user grant-role u r; ctl user get u --detail; ctl user revoke-role u r
    ctl user revoke-role u r
    ctl role revoke-permission r a --prefix; ctl role delete r; ctl user delete u
    ctl role delete r; ctl user delete u; ctl auth status
    ctl lease grant 100; ctl lease list
    ctl put a 1; ctl endpoint hashkv --cluster; ctl endpoint status --cluster | cut -d, -f1-3,5,6
    D=$(mktemp -d); cd $D; ctl snapshot save s; ctl snapshot status s | cut -d, -f2; \
    ctl snapshot restore s 2>/dev/null; ls default.etcd/member; rm -r $D
    ctl member add l --learner --peer-urls=http://127.0.0.1:1 | grep -c ETCD_
    ctl get a; ctl member add k --learner --peer-urls=http://127.0.0.1:2
    M=$(ctl member list | grep unstarted | cut -d, -f1); ctl member promote $M; \
    ctl member remove $M | tr -s ' '; ctl get a; ctl member remove $M
    ctl get a
    ctl member update $(ctl member list | cut -d, -f1) --peer-urls=http://127.0.0.1:3 | tr -s ' '
    ctl move-leader $(ctl member list | cut -d, -f1)
    """

  private static let json = """
    post kv/put '{"key":"Zm9v","value":"YmFy"}'
    post kv/range '{"key":"Zm9v","range_end":"Zm9w","sort_order":"DESCEND","limit":"10"}'
    post kv/range '{}'
    post kv/range '{"key":'
    post kv/txn '{"success":[{"requestPut":{"key":"YQ=="}},{"request_range":{"key":"YQ=="}}]}'
    post lease/grant '{"TTL":"100","ID":"777"}'
    post lease/grant '{"TTL":100,"ID":777}'
    post lease/keepalive '{"ID":"777"}'
    post watch '{"create_request":{"key":"Zm9v","start_revision":"1"}}' --max-time 5
    post election/leader '{"name":"bA=="}'
    post election/proclaim '{}'
    post nothing '{}'
    curl -s -w '%{http_code}' $URL/health
    curl -s -w '%{http_code}' -X PUT $URL/version
    """

  @Test(arguments: Release.allCases, [keys, leases, users, administration, json])
  func `a session prints the same with both servers`(release: Release, session: String) throws {
    let scratch = try Scratch()
    var answers: [[String]] = []
    let lines = session.split(separator: "\n").map(String.init)
    for program in [PeerCluster.Program.etcd, .assayd] {
      let cluster = PeerCluster(release, in: scratch.path + "/\(program)", names: ["m1"])
      try FileManager.default.createDirectory(
        atPath: cluster.folder,
        withIntermediateDirectories: true
      )
      try cluster.start(0, program: program)
      try cluster.waitForLeader(0)
      answers.append(try lines.map { try run($0, cluster.members[0], release) })
    }
    for (line, pair) in zip(lines, zip(answers[0], answers[1])) {
      #expect(pair.0 == pair.1, "\(line)")
    }
  }

  /// Runs a line of shell, and returns what it prints, without what differs from server to server.
  private func run(
    _ line: String,
    _ member: PeerCluster.Member,
    _ release: Release
  ) throws -> String {
    let functions = """
      ctl() { '\(release.program("etcdctl"))' --endpoints '\(member.clientURL)' "$@"; }
      post() { path=$1; shift; curl -s -w '%{http_code}' $URL/v3/$path -d "$@"; }
      """
    let run = try Tool.run(
      "/bin/sh",
      ["-c", functions + "\n" + line],
      environment: ["ETCDCTL_API": "3", "URL": member.clientURL]
    )
    // The client's own log has addresses in memory.
    let errors = run.errors.split(separator: "\n").filter { !$0.hasPrefix("{") }
    return "\(run.status)\n\(run.output)\n\(errors.joined(separator: "\n"))"
      .replacing(member.clientURL, with: "CLIENT").replacing(member.peerURL, with: "PEER")
      .replacing(/\b[0-9a-f]{12,}\b/, with: "ID").replacing(/\b[0-9]{15,}\b/, with: "ID")
  }
}
