import Foundation
import TestSupport
import ToolDriver

/// Three members of real etcd, each run by a stand-in for systemd.
///
/// Each host of an `ssh://` path is this one. A command on such a host cannot log in to another.
final class SupervisedCluster {
  let scratch: Scratch
  private let cluster: PeerCluster

  /// The data directories, as paths of three hosts.
  var remotePaths: String {
    cluster.members.map { "ssh://host-\($0.name)\(scratch.path($0.name))" }.joined(separator: " ")
  }

  /// Starts the members, and puts the keys `k1` to `k9`.
  init() throws {
    scratch = try Scratch()
    cluster = PeerCluster(.v3_5, in: scratch.path)
    let all = cluster.members.map { "\($0.name)=\($0.peerURL)" }.joined(separator: ",")
    var files = ["bin/systemctl": systemctl, "bin/ssh": Self.ssh]
    for member in cluster.members {
      files["\(member.name).env"] = """
        ETCD_NAME=\(member.name)
        ETCD_DATA_DIR=\(scratch.path(member.name))
        ETCD_LISTEN_CLIENT_URLS=\(member.clientURL)
        ETCD_ADVERTISE_CLIENT_URLS=\(member.clientURL)
        ETCD_LISTEN_PEER_URLS=\(member.peerURL)
        ETCD_INITIAL_ADVERTISE_PEER_URLS=\(member.peerURL)
        ETCD_INITIAL_CLUSTER=\(all)
        """
      files["units/\(member.name).service"] =
        "[Service]\nEnvironmentFile=\(scratch.path(member.name)).env\nExecStart=/usr/bin/etcd"
    }
    _ = try scratch.write(files.mapValues { Array(($0 + "\n").utf8) }, below: ".")
    try succeed("chmod +x bin/* && ln -s \"$ASSAY\" bin/assay && start m1 m2 m3")
    try succeed("for n in $(seq 9); do ctl m1 put k$n v || exit; done")
  }

  deinit { _ = try? run("kill -9 $(cat *.pid)") }

  private var systemctl: String {
    """
    #!/bin/bash
    cd '\(scratch.path)'; u=${2:-}
    runs() { [ -e $u.pid ] && ps -o stat= -p $(cat $u.pid) | grep -qv Z; }
    case $1 in
      start) runs || { (set -a; . ./$u.env; echo $BASHPID >$u.pid; exec setsid etcd) >>$u.log 2>&1 </dev/null & };;
      stop) runs && kill -9 $(cat $u.pid); while runs; do sleep 0.05; done; rm -f $u.pid;;
    esac
    """
  }

  private static let ssh = """
    #!/bin/bash
    [ -z "${ON_A_HOST:-}" ] || { echo 'Permission denied (publickey).' >&2; exit 255; }
    while [[ $1 = -* ]]; do shift 2; done; shift; ON_A_HOST=1 exec bash -c "$*"
    """

  /// Runs a line of bash, which has `ctl NAME …`, and `start` and `stop` for some names.
  @discardableResult
  func run(_ line: String) throws -> Run {
    let programs = URL(fileURLWithPath: Release.v3_5.program("etcd")).deletingLastPathComponent()
      .path
    let functions = """
      ctl() { etcdctl --endpoints "$(sed -n s/^ETCD_LISTEN_CLIENT_URLS=//p $1.env)" "${@:2}"; }
      stop() { for m; do systemctl stop $m; done; }
      start() {
        for m; do systemctl start $m; done
        for m; do for _ in $(seq 60); do ctl $m --command-timeout 1s get x 2>/dev/null && break; done; done
      }
      """
    return try Tool.run(
      "/bin/bash",
      ["-c", "cd '\(scratch.path)'; PATH=$PWD/bin:'\(programs)':$PATH\n\(functions)\n\(line)"],
      environment: [
        "ETCDCTL_API": "3", "ASSAY": Tool.path, "SYSTEMD_UNIT_PATH": scratch.path("units"),
        "XDG_STATE_HOME": scratch.path("state"),
      ]
    )
  }

  /// Runs a line that must end with 0.
  func succeed(_ line: String) throws {
    let run = try run(line)
    guard run.status == 0 else { throw PeerError(description: "\(line): \(run)") }
  }

  /// Returns the keys that each member serves, and fails unless all three are voters that have started.
  func keysOfVoters() throws -> [[String]] {
    try succeed("test $(ctl m1 member list | grep -c ', started, .*false$') = 3")
    return try (0..<3).map { try cluster.keys($0).sorted() }
  }
}
