import Explaining
import Findings
import TestRunning
import Testing

/// What is taken for a fault, and what is said to be unknown.
@Suite(.deadline)
struct KnowingTests {
  private static let starting = zap("info", "starting an etcd server")
  private static let ready = zap("info", "ready to serve client requests")
  private static let signal = zap("info", "received signal; shutting down")
  private static let unreachable = zap(
    "warn",
    "prober detected unhealthy status",
    "connection refused"
  )

  private static func zap(_ level: String, _ message: String, _ error: String? = nil) -> String {
    #"{"level":"\#(level)","msg":"\#(message)""# + (error.map { #","error":"\#($0)""# } ?? "") + "}"
  }

  private func troubles(_ lines: String...) -> [String] {
    reading(lines.joined(separator: "\n")).answers.filter { $0.subject.severity > .notice }
      .map(\.subject.id)
  }

  @Test(arguments: [
    "mux: server closed", "http: Server closed", "use of closed network connection",
  ])
  func `the errors of a closed listener are no failed start`(error: String) {
    let line = Self.zap("error", "setting up serving from embedded etcd failed.", error)
    #expect(troubles(line) == [] && troubles(Self.ready, Self.signal, line) == [])
  }

  @Test(arguments: [
    #"level=fatal msg="cannot restore: revision verification failed for increment 7""#,
    #"level=fatal msg="Verification failed""#,
    "Error: the billing job has found an invalid database",
    "Mar 01 10:00:00 cp1 containerd[812]: panic: freepages: failed to get all reachable pages",
  ])
  func `a few words of etcd in the line of another program explain nothing`(line: String) {
    #expect(!reading(line).isUnderstood)
  }

  @Test(arguments: [
    ("panic: cannot open database at /srv/member/snap/db (mmap too large)", "database-too-large"),
    (
      zap("fatal", "discovery failed", "membership: too many learner members in cluster"),
      "learners-too-many"
    ),
    ("Error: invalid database", "database-invalid"),
    ("Mar 01 10:00:00 cp1 etcd[812]: panic: invalid database", "database-invalid"),
  ])
  func `a failed start is explained by what can be done while etcd is down`(
    line: String,
    id: String
  ) {
    let found = reading(line)
    #expect(found.isUnderstood && ids(line) == [id])
    guard case .messages(let explanation)? = found.answers.first?.subject else { return }
    #expect(explanation.advice.first?.commands.contains("assay verify DIR") == true)
  }

  @Test func `a member that is not reached counts, except until a start succeeds and in a stop`() {
    #expect(troubles(Self.starting, Self.unreachable, Self.ready) == [])
    #expect(troubles(Self.ready, Self.signal, Self.unreachable) == [])
    #expect(troubles(Self.starting, Self.unreachable) == ["peer-unreachable"])
    #expect(troubles(Self.starting, Self.ready, Self.unreachable) == ["peer-unreachable"])
    #expect(troubles(Self.unreachable, Self.starting, Self.ready) == ["peer-unreachable"])
    #expect(troubles(Self.signal, Self.starting, Self.unreachable) == ["peer-unreachable"])
  }

  @Test func `neither a start nor a stop hides damage, or the errors of clients`() {
    let full = Self.zap("warn", "failed to save snapshot", "no space left on device")
    #expect(troubles(Self.starting, full, Self.ready) == ["disk-full"])
    #expect(troubles(Self.signal, full) == ["disk-full"])
    let client = "W0301 10:00:00.1 1 logging.go:59] dial tcp: connect: connection refused"
    #expect(troubles(Self.signal, client) == ["connection-refused"])
  }

  @Test func `an end that a later start has overcome is told as that`() {
    let log = [
      Self.zap("fatal", "discovery failed", "wal: crc mismatch"), Self.starting, Self.ready,
    ]
    let first = reading(log.joined(separator: "\n")).lines(ReportForm()).first
    #expect(first == "etcd ended in line 1, but has started since: see line 3.")
  }

  @Test(arguments: [
    zap("fatal", "failed to read WAL, cannot be repaired", "errno 524"),
    zap("fatal", "failed to open the quux database of the backend"),
    zap("warn", "rejected connection", "tls: quux"),
    zap("warn", "retrying of unary invoker failed", "rpc error: code = Quux"),
    "panic: runtime error: index out of range [3] with length 2", "curl: (18) unexpected EOF",
    "walbp: cra mismatch", starting + "\n" + signal, zap("error", "quux") + "\n" + signal,
  ])
  func `an unknown cause gets no advice, and is not called harmless`(text: String) {
    let reading = reading(text)
    let report = reading.lines(ReportForm()).joined(separator: "\n")
    #expect(!reading.isUnderstood && report.contains(/not known|no known/), "\(report)")
    #expect(!report.contains("  1. ") && !report.contains("needs attention"), "\(report)")
  }

  @Test(arguments: [
    (
      #"time="t" level=info msg="Failed to test data store connection: context deadline exceeded""#,
      "deadline-exceeded"
    ),
    (
      #"time="t" level=info msg="Failed to test etcd connection: this server is not a member of the etcd cluster""#,
      "k3s-member"
    ),
    (#"level=debug msg="open db: no space left on device""#, "disk-full"),
    (
      "I0301 10:00:00.1 1 trace.go:2] x509: certificate signed by unknown authority",
      "certificate-authority"
    ),
    ("2026/03/01 [INFO] write wal: no space left on device", "disk-full"),
    (
      #"I | embed: rejected connection from "a" (error "tls: expired certificate")"#,
      "certificate-expired"
    ),
  ])
  func `trouble is found at any level of a wrapper`(line: String, id: String) {
    #expect(ids(line) == [id])
  }

  @Test func `a line of etcd that a wrapper quotes has its own level`() {
    let quoted = { (line: String) in #"level=info msg="\#(line.replacing("\"", with: "\\\""))""# }
    #expect(reading(quoted(Self.zap("fatal", "wal: crc mismatch"))).answers.first?.level == .fatal)
    #expect(ids(quoted(Self.zap("info", "put of key permission denied"))) == [])
  }

  @Test(arguments: [
    "microk8s.daemon-k8s-dqlite[7]: Error: start node: no space left on device",
    #"level=fatal msg="creating storage endpoint: building kine: context deadline exceeded""#,
    "raft_start(): io: load closed segment 0000000000000001-0000000000000009: corrupt",
    zap("warn", "retrying of unary invoker failed", "database disk image is malformed"),
    #"level=error msg="error while range on /registry/health: database is locked""#,
  ])
  func `a line of dqlite or SQLite is named as not etcd's`(line: String) {
    #expect(ids(line) == ["not-etcd"])
  }

  @Test func `a line of etcd stays its own if a name in it is that of another store`() {
    #expect(ids(Self.zap("warn", "apply request took too long", "key sqlite")) == ["apply-slow"])
  }
}
