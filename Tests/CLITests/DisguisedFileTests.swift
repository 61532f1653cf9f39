import Foundation
import TestRunning
import TestSupport
import Testing
import ToolDriver

/// The command that is printed for a compressed or changed backup restores the backup.
@Suite(.deadline)
struct DisguisedFileTests {
  private static let backup = Repository.path("Fixtures/etcd-3.5-snapshot.db")
  private let scratch: Scratch

  init() throws { scratch = try Scratch() }

  /// Runs a line of shell in the scratch directory.
  private func shell(_ line: String) throws -> Run {
    try Tool.shell("cd '\(scratch.path)' && \(line)")
  }

  /// Commands that create a file from `backup.db`; each needs the program that it begins with.
  private static let makers = [
    "bzip2 -c backup.db > b.bz2", "lz4 -qc backup.db > b.lz4",
    "base64 backup.db > b.txt", "xxd -p backup.db > b.hex", "tar -cjf 'my b.tar.bz2' backup.db",
    "perl -pe 's/\\n/\\r\\n/' backup.db > text.db",
  ]

  @Test(arguments: makers)
  func `the printed command restores the backup`(maker: String) throws {
    try requireProgram(maker.hasPrefix("tar -cj") ? "bzip2" : String(maker.prefix { $0 != " " }))
    _ = try scratch.copy(of: Self.backup, as: "backup.db")
    #expect(try shell(maker).status == 0)
    _ = try shell("mkdir d && mv backup.db d/original")
    let name = try #require(try names().first { $0 != "d" })
    let command = try command(for: name)
    let run = try shell(command)
    #expect(run.status == 0, "\(command): \(run.errors)")
    let made = try #require(try names().first { $0 != name && $0 != "d" })
    #expect(try shell("\"$ASSAY\" verify '\(made)'").status == 0, "\(command)")
    #expect(try shell("find '\(made)' -type f -exec cmp d/original {} +").status == 0)
  }

  /// The files in the scratch directory.
  private func names() throws -> [String] {
    try FileManager.default.contentsOfDirectory(atPath: scratch.path)
  }

  /// Returns the command in the error about a file, or the first step of its first finding.
  private func command(for name: String) throws -> String {
    let run = try shell("\"$ASSAY\" verify -w json '\(name)'")
    guard run.status == 8 else {
      let steps = try PrintedPlan(json: run.output).options.first?.steps.map(\.command)
      return try #require(steps?.first { !$0.hasPrefix("assay member wait") })
    }
    #expect(run.errorLines.count == 1)
    let mark = try #require(run.errors.range(of: " it: "))
    return run.errors[mark.upperBound...].trimmingCharacters(in: .newlines)
  }

  @Test func `a database of another program has exit status 8`() throws {
    try scratch.write(Array("create-bucket logs\ncreate-bucket conf\ncommit\n".utf8), to: "s")
    #expect(try shell("\"$ASSAY\" bolt exec --create raft.db s").status == 0)
    let run = try shell("\"$ASSAY\" verify raft.db")
    #expect(run.status == 8 && run.output == "")
    #expect(run.errors.contains("a bolt database, but not etcd's: buckets conf, logs"))
    #expect(try shell("\"$ASSAY\" bolt check raft.db").status == 0)
  }

  @Test func `every verb accepts the folder around a data directory`() throws {
    try FileManager.default.createDirectory(
      atPath: scratch.path("etcd"),
      withIntermediateDirectories: true
    )
    _ = try scratch.copy(of: Repository.path("Fixtures/etcd-3.5"), as: "etcd/default.etcd")
    for verb in ["verify", "wal list", "wal check", "snap list", "bolt info", "mvcc hash"] {
      let run = try shell("\"$ASSAY\" \(verb) etcd")
      #expect(run.status == 0 && !run.output.isEmpty, "\(verb): \(run.errors)")
    }
  }

  @Test func `huge sparse files are verified quickly`() throws {
    let copy = try scratch.copy(of: Repository.path("Fixtures/etcd-3.5"), as: "demo.etcd")
    let before = try Tool.assay("verify", copy)
    #expect(try shell("truncate -s 2T demo.etcd/member/snap/db").status == 0)
    #expect(try shell("truncate -s 200G demo.etcd/member/wal/*.wal").status == 0)
    let start = ContinuousClock.now
    let run = try Tool.assay("verify", copy)
    #expect(ContinuousClock.now - start < .seconds(60))
    #expect(run.status == 0)
    // The last lines have the number of bytes and the verdict.
    let (found, expected) = (run.output, before.output)
    #expect(found.split(separator: "\n").dropLast(2) == expected.split(separator: "\n").dropLast(2))
  }
}
