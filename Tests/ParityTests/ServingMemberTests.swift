import ByteCoding
import Foundation
import TestRunning
import Testing
import ToolDriver

/// `assay` reads the directory of real etcd while that serves.
@Suite(.deadline, .serialized, .enabled(if: Release.isWanted, "\(Release.reason)"))
struct ServingMemberTests {
  /// A server over the folder `d`, and a shell beside it.
  private struct Host {
    let scratch: Scratch
    let peer: Peer

    init(_ release: Release, options: [String] = []) throws {
      scratch = try Scratch()
      let fast = ["--heartbeat-interval", "30", "--election-timeout", "300"]
      peer = try Peer(release, data: scratch.path("d"), options: fast + options)
    }

    /// Runs lines of the shell, in which `assay` and `etcdctl` work.
    func run(_ lines: String) throws -> Run {
      let folders = [peer.program("etcdctl"), Tool.path].map {
        URL(fileURLWithPath: $0).deletingLastPathComponent().path + ":"
      }
      let path = folders.joined() + (ProcessInfo.processInfo.environment["PATH"] ?? "/usr/bin:/bin")
      return try Tool.run(
        "/bin/sh",
        ["-c", "cd \"$WORK\"\n" + lines],
        environment: [
          "WORK": scratch.path, "PATH": path, "ETCDCTL_API": "3",
          "ETCDCTL_ENDPOINTS": peer.endpoint,
        ]
      )
    }

    /// Runs lines that must succeed, and returns their output.
    @discardableResult
    func prepare(_ lines: String) throws -> String {
      let run = try run("set -e\n" + lines)
      try #require(run.status == 0, "\(run)")
      return run.output
    }

    /// Puts `/k/1` and so on, a hundred in each transaction.
    func fill(_ count: Int, valueByteCount: Int = 10) throws {
      try prepare(
        """
        for first in $(seq 1 100 \(count)); do
          { echo; for n in $(seq $first $((first + 99))); do
            printf 'put /k/%d %0\(valueByteCount)d\\n' $n $n; done; printf '\\n\\n'; } | etcdctl txn
        done
        """
      )
    }
  }

  private let changeValue = """
    for offset in $(grep -abo original d/member/snap/db | cut -d: -f1); do
      printf O | dd of=d/member/snap/db bs=1 seek=$offset conv=notrunc
    done
    """
  private let compact =
    #"etcdctl compact --physical $(etcdctl get x -w fields | sed -n 's/^"Revision" : //p')"#

  @Test(arguments: Release.allCases)
  func `a member under writes, compactions and defragmentations has no warning`(release: Release)
    throws
  {
    let host = try Host(release, options: ["--snapshot-count", "10"])
    try host.fill(500, valueByteCount: 1_000)
    let rounds = Lab.isWhole ? 63 : 1
    let run = try host.run(
      """
      (while [ ! -e stop ]; do
        for n in 1 2 3 4 5; do etcdctl put /k/$n $n; done; \(compact); etcdctl defrag; touch busy
      done) >/dev/null 2>&1 &
      for n in $(seq 300); do [ -e busy ] || sleep 0.1; done
      for n in $(seq \(rounds)); do for option in '' '' '' "--endpoints $ETCDCTL_ENDPOINTS"; do
        assay verify -v -q --fail-on warning d $option; echo $?
      done; done
      touch stop; wait; test -e busy
      """
    )
    #expect(run == Run(status: 0, output: String(repeating: "0\n", count: 4 * rounds), errors: ""))
  }

  @Test(arguments: Release.allCases)
  func `a value that changes under a server is found, also in its snapshot stream`(release: Release)
    throws
  {
    let host = try Host(release)
    try host.peer.control("put", "fixed", "original")
    try host.fill(200)
    // A snapshot makes the server commit.
    try host.prepare("etcdctl snapshot save s.db; " + changeValue)
    // etcd may serve a cached value until the next write, so write once more.
    try host.prepare("etcdctl put next value; etcdctl snapshot save s.db")
    try #require(try host.peer.control("get", "fixed", "--print-value-only") == "Original\n")
    for option in ["", "--endpoints $ETCDCTL_ENDPOINTS"] {
      let run = try host.run("assay verify -v d \(option)")
      #expect(
        run.status == 4 && run.output.contains("C2") && run.output.contains("fixed"),
        "\(run)"
      )
    }
  }

  @Test func `three members under writes have no warning when they are compared`() throws {
    let scratch = try Scratch()
    let cluster = PeerCluster(.v3_5, in: scratch.path)
    try cluster.start(0, 1, 2)
    let writers = try cluster.putUntilKilled()
    let paths = ["m1", "m2", "m3"].map { cluster.folder + "/" + $0 }
    let run = try Tool.assay(["verify", "-v", "--fail-on", "warning"] + paths)
    cluster.kill()
    for writer in writers { writer.waitUntilExit() }
    #expect(run.status == 0 && run.output.contains("whether a quorum has"), "\(run)")
  }

  /// The defragmentation of 3.5.1 commits the last puts without their consistent index.
  @Test func `an idle member has no error after a defragmentation, unless a value has changed`()
    throws
  {
    let host = try Host(.v3_5, options: ["--backend-batch-interval", "1h"])
    try host.prepare(
      "etcdctl put a 1; etcdctl snapshot save s.db; etcdctl put b original; etcdctl defrag; cp -a d killed"
    )
    try #require(try host.run("assay verify -v killed").status == 4)
    #expect(
      try host.run("assay verify -v -q --fail-on warning d")
        == Run(status: 0, output: "", errors: "")
    )
    try host.prepare(changeValue)
    #expect(try host.run("assay verify -v d").status == 4)
  }

  @Test func `the server of another member is refused, and an alarm fails on request`() throws {
    let (host, other) = (try Host(.v3_5, options: ["--quota-backend-bytes", "1"]), try Host(.v3_5))
    let wrong = try host.run("assay verify -v d --endpoints \(other.peer.endpoint)")
    #expect(wrong.status == 8 && wrong.errors.contains("belongs to"), "\(wrong)")
    try host.prepare(
      "! etcdctl put a b; etcdctl alarm list | grep NOSPACE; etcdctl snapshot save s.db"
    )
    #expect(try host.run("assay verify -v d").status == 0)
    #expect(try host.run("assay verify -v d --fail-on-alarm").status == 4)
  }

  @Test(arguments: Release.allCases)
  func `undelete brings back all deleted keys, and changes no newer value`(release: Release) throws
  {
    let host = try Host(release)
    try host.fill(200)
    let dump = "etcdctl get /k/ --prefix -w fields | grep -E '^\"(Key|Value|Lease)\"'"
    try host.prepare(
      #"""
      etcdctl put "$(printf '/k/a b\n\377) = "$(x)`\\')" "$(printf 'END\nLINES\n\\ -- \377')"
      etcdctl put /k/empty ''
      grant() { etcdctl lease grant 600 | cut -d' ' -f2; }
      etcdctl put /k/leased x --lease $(grant)
      etcdctl put /k/2 newer; etcdctl put /k/3 newest
      \#(dump) > expected
      ended=$(grant); etcdctl put /k/lock x --lease $ended; echo $ended > ended
      etcdctl put /k/2 old; etcdctl put /k/3 old
      etcdctl del /k/ --prefix; etcdctl lease revoke $ended; etcdctl put /k/2 newer; \#(compact)
      """#
    )
    let run = try host.run("assay undelete /k/ d --output undo.sh")
    let lease = try host.scratch.text("ended").dropLast().drop { $0 == "0" }
    #expect(run.status == 4 && run.output.contains("\(lease) has ended: /k/lock\n"), "\(run)")
    #expect(run.output.contains("written since: /k/2\n"))
    let export = try host.run("assay export d --before-delete /k/1 --as etcdctl --output all.sh")
    #expect(export.errors.contains("overwrites the newer value of /k/2\n"))
    try host.peer.control("put", "/k/3", "newest")
    #expect(try host.prepare("sh undo.sh").hasSuffix("restored 201, kept 1, failed 0\n"))
    #expect(try host.prepare(dump) == host.scratch.text("expected"))
  }

  @Test func `kube undelete names an encrypted object that went at the same time, and no other`()
    throws
  {
    let host = try Host(.v3_5)
    try host.prepare(
      """
      etcdctl put /registry/deployments/shop/web \
        '{"apiVersion":"apps/v1","kind":"Deployment","metadata":{"name":"web","uid":"u"}}'
      for name in gone kept; do etcdctl put /registry/secrets/shop/$name k8s:enc:kms:v2:p:x; done
      etcdctl del /registry/deployments/shop/web; etcdctl del /registry/secrets/shop/gone
      """
    )
    let run = try host.run("assay kube undelete deploy/web d -n shop --output back")
    #expect(
      run.status == 4 && run.errors.contains("shop/gone") && !run.errors.contains("shop/kept")
    )
  }

  @Test(arguments: [(Release.v3_4, 100), (.v3_5, 2_500)])
  func `space forecasts the size after a defragmentation and a compaction within a tenth`(
    release: Release,
    valueByteCount: Int
  ) throws {
    let host = try Host(release)
    try host.fill(1_500, valueByteCount: valueByteCount)
    try host.fill(1_000, valueByteCount: valueByteCount * 2)
    let text = Array(try host.prepare("etcdctl snapshot save s.db >&2; assay space d -w json").utf8)
    let file = try JSONValue(parsing: text.rawSpan)["file"]
    let size = #"etcdctl endpoint status -w fields | sed -n 's/^"DBSize" : //p'"#
    for (field, before) in [("bytesAfterDefrag", "true"), ("bytesAfterCompactAndDefrag", compact)] {
      let output = try host.prepare("{ \(before); etcdctl defrag; } >&2; \(size)")
      let real = try #require(Double(output.dropLast()))
      guard case .number(let digits)? = file?[field], let forecast = Double(digits) else {
        throw PeerError(description: "no \(field)")
      }
      #expect(abs(forecast / real - 1) < 0.1, "\(field): \(forecast), and etcd has \(real)")
    }
  }
}
