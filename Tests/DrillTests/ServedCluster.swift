import Foundation
import Testing
import ToolDriver

/// Real members on loopback, each with a unit and an environment file, under a script in the place
/// of `systemctl`.
final class ServedCluster {
  let scratch: Scratch
  private let programs: String
  private let ports: [Int]
  /// Whether clients need TLS and a certificate; `root.pem` is that of the user root.
  private let isSecure: Bool

  /// A lock shows whether a member runs, because nothing may collect the status of one that ended.
  ///
  /// A member inherits no descriptor, or `Process` would wait for its end.
  private static let systemctl = """
    #!/bin/bash
    cd "${0%/*}/.." && echo "$*" >> calls
    case $1 in
      start) set -a; . "./$2.env"
        for open in /proc/$$/fd/*; do n=${open##*/}; ((n > 2 && n < 255)) && exec {n}>&-; done
        flock -n "$2.lock" sh -c "echo \\$\\$ > $2.pid; exec etcd" >> "$2.log" 2>&1 & ;;
      stop) until flock -n "$2.lock" true; do kill -9 "$(cat "$2.pid")"; sleep 0.05; done ;;
    esac

    """

  /// Makes an authority for the members and for root, and another one.
  private static let certificates = """
    new() { openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 \
      -subj "/CN=$1" -keyout "$1.key" -out "$1.pem" "${@:2}"; }
    new ca && new other && for name in server root; do
      new $name -CA ca.pem -CAkey ca.key -addext subjectAltName=IP:127.0.0.1 || exit
    done
    """

  /// Starts three members of the release in the folder that a variable names.
  convenience init(_ variable: String = "ASSAY_ETCD_3_5") throws {
    try self.init(programs: try #require(ProcessInfo.processInfo.environment[variable]))
  }

  /// Starts the members, and writes some keys.
  init(programs: String, count: Int = 3, isSecure: Bool = false) throws {
    (scratch, self.programs, self.isSecure) = (try Scratch(), programs, isSecure)
    ports = (1...count).map { _ in Ports.takeTwo() }
    let cluster = (1...count).map { "m\($0)=\(peerURL($0))" }
    let files = [("TRUSTED_CA", "ca.pem"), ("CERT", "server.pem"), ("KEY", "server.key")]
    let tls = files.map { "\($0)_FILE=\(scratch.path($1))" } + ["CLIENT_CERT_AUTH=true"]
    try run("mkdir bin units")
    if isSecure { try run(Self.certificates) }
    try scratch.write(Array(Self.systemctl.utf8), to: "bin/systemctl")
    for number in 1...count {
      let settings =
        [
          "NAME=m\(number)", "DATA_DIR=\(scratch.path("m\(number)"))",
          "LISTEN_CLIENT_URLS=\(clientURL(number))", "ADVERTISE_CLIENT_URLS=\(clientURL(number))",
          "LISTEN_PEER_URLS=\(peerURL(number))", "INITIAL_ADVERTISE_PEER_URLS=\(peerURL(number))",
          "INITIAL_CLUSTER=\(cluster.joined(separator: ","))", "HEARTBEAT_INTERVAL=50",
          "ELECTION_TIMEOUT=500", "BCRYPT_COST=4",
        ] + (isSecure ? tls : [])
      let file = scratch.path("m\(number).env")
      try scratch.write(Array(settings.map { "ETCD_\($0)\n" }.joined().utf8), to: "m\(number).env")
      let unit = "[Service]\nEnvironmentFile=\(file)\nExecStart=/usr/bin/etcd\n"
      try scratch.write(Array(unit.utf8), to: "units/m\(number).service")
    }
    try run("chmod +x bin/systemctl; for m in m{1..\(count)}; do systemctl start $m; done")
    try put(1...20)
    try wait("\(control(3)) get x")
  }

  deinit { _ = try? attempt("for m in m{1..\(ports.count)}; do systemctl stop $m; done") }

  func clientURL(_ number: Int) -> String {
    "http\(isSecure ? "s" : "")://127.0.0.1:\(ports[number - 1])"
  }
  func peerURL(_ number: Int) -> String { "http://127.0.0.1:\(ports[number - 1] + 1)" }

  /// `etcdctl` for a member.
  func control(_ number: Int) -> String {
    "etcdctl --endpoints \(clientURL(number))"
      + (isSecure ? " --cacert ca.pem --cert root.pem --key root.key" : "")
  }

  /// Writes keys through a member.
  func put(_ keys: ClosedRange<Int>, at number: Int = 1, value: String = "v") throws {
    for key in keys { try wait("\(control(number)) put /k/\(key) \(value)") }
  }

  /// The number of keys that a member serves.
  func keyCount(_ number: Int) throws -> Int {
    try wait("\(control(number)) get /k/ --prefix --keys-only").split(separator: "\n").count
  }

  /// The lines of `etcdctl member list`, by the names of the members.
  func members() throws -> [String: String] {
    let lines = try wait("\(control(1)) get x && \(control(1)) member list").split(separator: "\n")
    return Dictionary(lines.map { ($0.components(separatedBy: ", ")[2], String($0)) }) { $1 }
  }

  /// Stops the third member, and damages its database and its log beyond repair.
  func damage() throws {
    try run(
      "systemctl stop m3 && truncate -s 1500 m3/member/wal/*.wal"
        + " && dd if=/dev/zero of=m3/member/snap/db bs=4096 count=2 conv=notrunc"
    )
  }

  /// Runs a line of bash in the folder of the members.
  func attempt(_ line: String) throws -> Run {
    let own = URL(fileURLWithPath: Tool.path).deletingLastPathComponent().path
    return try Tool.run(
      "/bin/bash",
      ["-c", "cd '\(scratch.path)' || exit; \(line)"],
      environment: [
        "PATH": "\(scratch.path("bin")):\(own):\(programs):/usr/bin:/bin", "ETCDCTL_API": "3",
        "SYSTEMD_UNIT_PATH": scratch.path("units"),
      ]
    )
  }

  /// Runs a line that must succeed, and returns its output.
  @discardableResult
  func run(_ line: String) throws -> String {
    let run = try attempt(line)
    try #require(run.status == 0, "\(line): \(run.output)\(run.errors)")
    return run.output
  }

  /// Repeats a line until it succeeds, for up to two minutes.
  @discardableResult
  func wait(_ line: String) throws -> String {
    let end = Date(timeIntervalSinceNow: 120)
    while Date() < end {
      let run = try attempt(line)
      if run.status == 0 { return run.output }
      Thread.sleep(forTimeInterval: 0.2)
    }
    return try run(line + " || { tail -n 5 m?.log; false; }")
  }
}

/// Returns the commands of a report as an operator pastes them: with their comments, as one text.
func pastedSteps(of report: String) -> String {
  report.split(separator: "\n").filter { $0.firstMatch(of: /^  [a-z#()]/) != nil }
    .joined(separator: "\n")
}
