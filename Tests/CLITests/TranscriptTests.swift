import Foundation
import TestRunning
import TestSupport
import Testing
import ToolDriver

@testable import assay

/// The output of every verb for the examples in its help, kept in `Transcripts/`.
///
/// A transcript has the command, `----`, the output and the exit status; long outputs are cut. With
/// `REWRITE=1` in the environment, the transcripts are replaced by the current output: then read
/// the diff.
@Suite(.deadline)
struct TranscriptTests {
  private static let folder = Repository.path("Tests/CLITests/Transcripts")
  private static let isRewriting = ProcessInfo.processInfo.environment["REWRITE"] == "1"
  private static let lineCountMax = 30
  private static let scripts = [
    ("raft/interaction/election", "election.txt"), ("raft/quorum/joint_election", "votes.txt"),
    ("raft/confchange/more_than_one_voter", "changes.txt"), ("keyindex/histories", "history.txt"),
  ]

  @Test(arguments: Verb.offline)
  func `the output of each verb matches its transcript`(verb: Verb) throws {
    let path = "\(Self.folder)/\(verb.words.joined(separator: "-")).txt"
    let expected = try transcript(of: verb)
    if Self.isRewriting {
      try expected.write(toFile: path, atomically: true, encoding: .utf8)
    } else {
      let found = try lines(String(contentsOfFile: path, encoding: .utf8))
      let changes = lines(expected).difference(from: found)
      #expect(changes.isEmpty, "REWRITE=1 swift test --filter TranscriptTests writes it anew")
    }
  }

  @Test(.disabled(if: isRewriting, "transcripts are being written"))
  func `every transcript belongs to a verb`() throws {
    let names = try FileManager.default.contentsOfDirectory(atPath: Self.folder).sorted()
    let verbs = Verb.offline.map { $0.words.joined(separator: "-") + ".txt" }.sorted()
    #expect(names == verbs)
  }

  @Test(arguments: Verb.all)
  func `every verb has an example`(verb: Verb) {
    #expect(!verb.command.examples.isEmpty)
  }

  private func transcript(of verb: Verb) throws -> String {
    let examples = try verb.command.examples.map { try answer(to: $0) }
    return ([verb.testDescription + " " + verb.command.summary] + examples)
      .joined(separator: "\n\n") + "\n"
  }

  /// The log for the examples of `explain`.
  private static let serverLog = """
    {"level":"info","msg":"starting etcd"}
    {"level":"warn","msg":"slow fdatasync","took":"1.2s","expected-duration":"1s"}
    {"level":"fatal","msg":"discovery failed","error":"wal: file not found"}

    """

  /// The script for the examples of `bolt exec`.
  private static let boltScript = """
    # Two buckets, one in the other.
    create-bucket pods
    create-bucket pods/default
    put pods/default web "two words"
    put pods/default db 0x00ff
    sequence pods 7
    get pods/default web
    range pods/default
    commit
    check
    delete pods/missing web
    rollback
    dump
    pages

    """

  /// The histories for the examples of `history check`.
  private static let registerHistory = """
    {:process 0, :type :invoke, :f :write, :value 1}
    {:process 0, :type :ok, :f :write, :value 1}
    {:process 1, :type :invoke, :f :read, :value nil}
    {:process 0, :type :invoke, :f :write, :value 2}
    {:process 1, :type :ok, :f :read, :value 1}
    {:process 0, :type :ok, :f :write, :value 2}
    {:process 2, :type :invoke, :f :write, :value 3}
    {:process 1, :type :invoke, :f :read, :value nil}
    {:process 2, :type :info, :f :write, :value 3}
    {:process 1, :type :ok, :f :read, :value 1}

    """
  private static let etcdHistory = """
    {"process":0,"start":1,"end":4,"put":{"key":"a","value":"1"},"response":{"header":{"revision":2}}}
    {"process":1,"start":2,"put":{"key":"a","value":"2"}}
    {"process":2,"start":5,"end":6,"range":{"key":"a","keys_only":true},"response":\
    {"header":{"revision":3},"count":1,"kvs":[{"key":"a","create_revision":2,"mod_revision":3,\
    "version":2}]}}

    """

  /// Runs an example, up to its first pipe, in a folder with the fixtures and scripts.
  private func answer(to example: Command.Example) throws -> String {
    let scratch = try Scratch()
    _ = try scratch.copy(of: Repository.path("Fixtures/etcd-3.5"), as: "demo.etcd")
    try scratch.write(Array("ETCD_NAME=m1\nETCD_DATA_DIR=/var/lib/etcd\n".utf8), to: "etcd.env")
    _ = try scratch.copy(of: Repository.path("Fixtures/etcd-3.5-snapshot.db"), as: "backup.db")
    _ = try scratch.copy(of: Repository.path("Fixtures/kubernetes/cluster.db"), as: "cluster.db")
    for (original, name) in Self.scripts {
      _ = try scratch.copy(of: Repository.path("Fixtures/\(original).txt"), as: name)
    }
    try scratch.write(Array(Self.boltScript.utf8), to: "script.txt")
    try scratch.write(Array(Self.serverLog.utf8), to: "etcd.log")
    try scratch.write(Array(Self.registerHistory.utf8), to: "register.edn")
    try scratch.write(Array(Self.etcdHistory.utf8), to: "etcd.jsonl")
    let line = example.line.prefix { !"|>".contains($0) }
    let run = try Tool.shell(
      "cd '\(scratch.path)' && PATH=\"${ASSAY%/*}:$PATH\" \"$ASSAY\" \(line)"
    )
    #expect(run.status != ExitStatus.usage.rawValue && run.status < 128, "\(run.errors)")
    var output = lines(run.output.replacing(scratch.path, with: "/srv"))
    if output.last == "" { output.removeLast() }
    let more = output.count - Self.lineCountMax
    // The speed is different each time.
    let remarks = run.errorLines.filter { !$0.hasSuffix(" a second") }
    return
      (["$ assay \(line)", "----"] + output.prefix(Self.lineCountMax).map(String.init)
      + (more > 0 ? ["… \(more) more lines"] : [])
      + remarks.map { "stderr: \($0)" } + ["exit status \(run.status)"])
      .joined(separator: "\n")
  }

  private func lines(_ text: String) -> [Substring] {
    text.split(separator: "\n", omittingEmptySubsequences: false)
  }
}
