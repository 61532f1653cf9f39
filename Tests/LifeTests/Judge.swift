import EtcdMessages
import Foundation
import PropertyTesting
import ToolDriver

/// Holds `assay` to directories that nothing has damaged.
struct Judge {
  /// The bugs by which a kill leaves a wrong consistent index.
  private static let indexBugs = ["etcd#14685", "etcd#13766"]

  /// Commands that only look, and must do so without a complaint.
  private static let looks = [
    ["bolt", "check"], ["bolt", "info"], ["bolt", "stats"], ["mvcc", "check"], ["mvcc", "hash"],
    ["mvcc", "space"], ["snap", "check"], ["snap", "list"], ["wal", "check"],
  ]

  let choices: Choices
  /// Whether a release was killed that can commit rows without their consistent index.
  var mayHaveStaleIndex = false
  /// Whether a restart can make one member refuse what others apply.
  var mayDiverge = false
  /// Whether a kill has left a wrong consistent index; the next start then changes the data.
  private(set) var hasWrongIndex = false
  /// Receives copies of the directories about which `assay` is wrong; nil to keep none.
  let keptFolder: String?

  /// Verifies directories of one cluster, or a backup.
  ///
  /// - Parameters:
  ///   - paths: What to verify.
  ///   - said: The hash that the server of the only directory reported before it stopped.
  /// - Throws: `Falsified` if `assay` is wrong.
  mutating func verify(_ paths: [String], said: HashKVResponse? = nil) throws {
    let run = try Tool.assay(["verify", "-w", "json"] + paths)
    try hold([0, 4].contains(run.status), "verify ends with \(run.status): \(run.errors)", paths)
    let report = try JSONDecoder().decode(VerifyOutput.self, from: Data(run.output.utf8))
    choices.sometimes("a directory is verified")
    let own = report.targets.flatMap(\.findings)
    if mayHaveStaleIndex,
      own.contains(where: {
        $0.references.contains(where: Self.indexBugs.contains) && $0.severity == "error"
      })
    {
      hasWrongIndex = true
    }
    // The rows of a member that has such a fault do differ from those of the others.
    let doDiverge = mayDiverge || own.contains { $0.references.contains("etcd#18667") }
    let findings = own + (report.comparison?.findings ?? []).filter { !doDiverge || $0.id != "N2" }
    for finding in findings where finding.severity != "notice" {
      let text = "\(finding.severity) \(finding.id) \(finding.title)"
      let details = "\(text): \(finding.observed), expected \(finding.expected)"
      let bug = knownBug(behind: finding)
      choices.tally(text + (bug.map { " (\($0))" } ?? ""))
      try hold(finding.severity == "warning" || bug != nil, details, paths)
    }
    // A lease may have expired, or a compaction gone on, after the server's answer.
    guard let said, let facts = report.targets.first?.facts, run.status == 0,
      facts.revision == said.header?.revision, facts.compactRevision ?? 0 <= 0
    else { return }
    try hold(facts.hashKV == said.hash, "the server's hash is \(said.hash): \(facts)", paths)
  }

  /// Returns the bug of etcd that a finding names, or that an earlier stop of this life has shown.
  private func knownBug(behind finding: VerifyOutput.Finding) -> String? {
    if finding.references.contains("etcd#18667") { return "etcd#18667" }
    return hasWrongIndex && finding.severity == "error" ? "a wrong consistent index" : nil
  }

  /// Runs one of the commands that only look.
  func look(at path: String) throws {
    let words = choices.element(of: Self.looks)
    let run = try Tool.assay(words + [path])
    guard run.status != 0, try Tool.assay("verify", path).status == 0 else { return }
    try hold(false, "\(words) ends with \(run.status): \(run.output)\(run.errors)", [path])
  }

  /// Copies directories into the folder for failures, if there is one.
  func keep(_ paths: [String], _ message: String) throws {
    guard let keptFolder, !FileManager.default.fileExists(atPath: keptFolder) else { return }
    try FileManager.default.createDirectory(atPath: keptFolder, withIntermediateDirectories: true)
    try message.write(toFile: keptFolder + "/failure", atomically: false, encoding: .utf8)
    _ = try Tool.run("/bin/cp", ["-a", "--sparse=always"] + paths + [keptFolder])
  }

  private func hold(_ condition: Bool, _ message: String, _ paths: [String]) throws {
    guard !condition else { return }
    try keep(paths, message)
    throw Falsified(message)
  }
}

/// What is used of `assay verify -w json`.
private struct VerifyOutput: Decodable {
  struct Finding: Decodable {
    var id, severity, title, observed, expected, consequence: String
    var references: [String]
  }

  struct Facts: Decodable {
    var revision: Int64?
    var compactRevision: Int64?
    var hashKV: UInt32?
  }

  struct Subject: Decodable {
    var findings: [Finding]
    var facts: Facts?
  }

  var targets: [Subject]
  var comparison: Subject?
}
