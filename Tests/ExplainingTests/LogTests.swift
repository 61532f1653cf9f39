import Explaining
import Findings
import TestRunning
import Testing

/// A format in which log lines are printed.
struct LogForm: Sendable, CustomTestStringConvertible {
  var testDescription: String
  /// Returns a line that ends the server.
  var line: @Sendable (_ message: String, _ error: String) -> String

  static let all = [
    LogForm(testDescription: "zap's JSON") { message, error in
      #"{"level":"fatal","ts":"2026-03-01T10:00:00.000Z","caller":"etcdmain/etcd.go:204","#
        + #""msg":"\#(message)","error":"\#(error)","stacktrace":"go.etcd.io/etcd/server/v3/"#
        + #"etcdmain.startEtcdOrProxyV2\n\t/go/src/etcdmain/etcd.go:204\nmain.main"}"#
    },
    LogForm(testDescription: "zap's console form") { message, error in
      "2026-03-01T10:00:00.000Z\tfatal\tetcdmain/etcd.go:204\t\(message)\t{\"error\": \"\(error)\"}"
    },
    LogForm(testDescription: "capnslog") { message, error in
      "2020-03-01 10:00:00.123456 C | etcdmain: \(message): \(error)"
    },
    LogForm(testDescription: "journalctl") { message, error in
      "Mar 01 10:00:00 master-0 etcd[1234]: "
        + #"{"level":"fatal","ts":1583056800.5,"msg":"\#(message)","error":"\#(error)"}"#
    },
    LogForm(testDescription: "kubectl logs --prefix") { message, error in
      "[pod/etcd-master-0/etcd] "
        + #"{"level":"fatal","msg":"\#(message)","error":"\#(error)"}"#
    },
    LogForm(testDescription: "a container runtime's file") { message, error in
      "2026-03-01T10:00:00.123456789Z stderr F "
        + #"{"level":"fatal","msg":"\#(message)","error":"\#(error)"}"#
    },
    LogForm(testDescription: "docker's file") { message, error in
      #"{"log":"{\"level\":\"fatal\",\"msg\":\"\#(message)\",\"error\":\"\#(error)\"}\n","#
        + #""stream":"stderr","time":"2026-03-01T10:00:00.1Z"}"#
    },
    LogForm(testDescription: "klog") { message, error in
      "F0301 10:00:00.123456       1 storage.go:123] \(message): \(error)"
    },
    LogForm(testDescription: "logrus") { message, error in
      #"time="2026-03-01T10:00:00Z" level=fatal msg="\#(message): \#(error)""#
    },
    LogForm(testDescription: "a panic") { message, error in "panic: \(message): \(error)" },
  ]
}

@Suite(.deadline)
struct LogTests {
  @Test(arguments: LogForm.all)
  func `in every log format the cause is found, and that it ended the server`(form: LogForm) {
    let reading = reading(form.line("discovery failed", "wal: crc mismatch"))
    #expect(reading.answers.map(\.subject.id) == ["log-checksum"])
    #expect(reading.answers.first?.level == .fatal)
  }

  @Test func `the last message that ended the server is first, others follow by severity`() {
    let fatal = LogForm.all[0].line
    let warn = #"{"level":"warn","msg":"apply request took too long","took":"200ms"}"#
    let lines = [
      fatal("failed to save Raft hard state and entries", "write wal: no space left on device"),
      warn, warn,
      #"{"level":"warn","msg":"found data inconsistency with peers"}"#,
      #"{"level":"info","msg":"serving client traffic insecurely; this is discouraged!"}"#,
      fatal("discovery failed", "wal: crc mismatch"), warn,
    ]
    let answers = reading(lines.joined(separator: "\n")).answers
    #expect(answers.map(\.subject.id) == ["log-checksum", "disk-full", "corrupt", "apply-slow"])
    #expect(answers.map(\.lineCount) == [1, 1, 1, 3])
    #expect(answers.map(\.firstLine) == [6, 1, 4, 2])
    #expect(answers.last?.lastLine == 7)
  }

  @Test(arguments: [
    ("open db: permission denied", "permission-denied"), ("errno 524", "database-not-opened"),
    ("invalid database", "database-invalid"),
  ])
  func `the error of a line decides, although the panic after it has only the message`(
    error: String,
    id: String
  ) {
    let line = LogForm.all[0].line("failed to open database", error)
    #expect(ids(line + "\npanic: failed to open database\n\ngoroutine 1 [running]:\n") == [id])
  }

  @Test func `a panic is read with its stack trace`() {
    let text = """
      panic: runtime error: slice bounds out of range [:8] with capacity 5

      goroutine 146 [running]:
      go.etcd.io/etcd/server/v3/mvcc.bytesToRev(...)
      \t/go/src/go.etcd.io/etcd/release/etcd/server/mvcc/revision.go:59
      go.etcd.io/etcd/server/v3/mvcc.restoreIntoIndex.func1(0xc00007c000, 0xc0003f8120)
      \t/go/src/go.etcd.io/etcd/release/etcd/server/mvcc/kvstore.go:466 +0x287
      {"level":"info","msg":"etcd-version: 3.5.1"}
      """
    let answers = reading(text).answers
    #expect(answers.map(\.subject.id) == ["row-damaged"])
    #expect(answers.first?.lineCount == 1)
  }

  @Test func `how the log is cut into pieces makes no difference`() {
    let text = Array(
      LogForm.all.map { $0.line("discovery failed", "wal: file not found") }
        .joined(separator: "\n").utf8
    )
    let whole = reading(String(decoding: text, as: UTF8.self)).answers
    for size in [1, 2, 7, 64, 1000] {
      var explainer = LogExplainer()
      for start in stride(from: 0, to: text.count, by: size) {
        explainer.take(Array(text[start..<min(start + size, text.count)]))
      }
      let answers = explainer.finish().answers
      #expect(answers.map(\.subject.id) == whole.map(\.subject.id))
      #expect(answers.map(\.lineCount) == whole.map(\.lineCount))
    }
  }

  @Test func `an unknown message that ended the server is reported with its line`() throws {
    let text = """
      {"level":"fatal","msg":"wal: crc mismatch"}
      {"level":"fatal","msg":"zorbing the quux beyond its frobnication"}
      """
    let reading = reading(text)
    #expect(reading.unknownEnd?.line == 2)
    #expect(reading.answers.map(\.subject.id) == ["log-checksum"])
  }

  /// Lines of a healthy start; nothing in them is worse than a notice.
  @Test func `the log of a healthy start needs no attention`() {
    let messages = [
      "starting etcd", "opened backend db", "starting local member", "became follower at term 1",
      "newRaft 1a [peers: [], term: 1, commit: 4, applied: 0, lastindex: 4, lastterm: 1]",
      "simple token is not cryptographically signed", "restore compact to 5",
      "is starting a new election at term 1", "became candidate at term 2",
      "received MsgVoteResp from 1a at term 2", "became leader at term 2",
      "published local member to cluster through raft", "ready to serve client requests",
      "set the initial cluster version", "enabled capabilities for version",
      "serving client traffic insecurely; this is strongly discouraged!",
    ]
    let text = messages.map { #"{"level":"info","msg":"\#($0)"}"# }.joined(separator: "\n")
    #expect(reading(text).answers.filter { $0.subject.severity > .notice }.isEmpty)
    #expect(reading(text).guesses.isEmpty)
  }
}
