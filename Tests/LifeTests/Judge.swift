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
  /// Whether a client has sent a transaction, which etcd#18667 needs.
  var hasTransactions = false
  /// Whether a client has asked for a lease, whose end makes a revision at any time.
  var hasLeases = false
  /// Whether a kill has left a wrong consistent index; the next start then changes the data.
  private(set) var hasWrongIndex = false
  /// Whether the last directories have shown a known bug of etcd.
  private(set) var hasShownBug = false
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
    try hold(report.targets.count == paths.count, "\(report.targets.count) targets", paths)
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
    let doDiverge = mayDiverge || own.contains(where: isOfRefusedTransaction)
    let all = own + (report.comparison?.findings ?? [])
    let findings = all.filter { !doDiverge || $0.id != "N2" }
    for finding in findings where finding.severity != "notice" {
      let text = "\(finding.severity) \(finding.id) \(finding.title)"
      let details = "\(text): \(finding.observed), expected \(finding.expected)"
      let bug = knownBug(behind: finding)
      choices.tally(text + (bug.map { " (\($0))" } ?? ""))
      try hold(finding.severity == "warning" || bug != nil, details, paths)
    }
    // Each error that is left has been traced to a bug of etcd.
    hasShownBug = all.contains { $0.severity == "error" }
    try hold(run.status == (hasShownBug ? 4 : 0), "verify ends with \(run.status)", paths)
    if let said, !hasShownBug { try compare(report.targets[0].facts, with: said, paths) }
  }

  /// Holds the revision and the hash of a directory to the last answer of its server.
  private func compare(_ facts: VerifyOutput.Facts?, with said: HashKVResponse, _ paths: [String])
    throws
  {
    let (found, revision) = (facts?.revision ?? 0, said.header?.revision ?? 0)
    let message = "the server had revision \(revision) and hash \(said.hash): \(facts as Any)"
    try hold(found == revision || found > revision && hasLeases, message, paths)
    // After a compaction, the hash depends on the patch release.
    guard found == revision, said.compactRevision <= 0 else { return }
    try hold(facts?.hashKV == said.hash, message, paths)
    choices.sometimes("a hash is compared with the server's")
  }

  private func isOfRefusedTransaction(_ finding: VerifyOutput.Finding) -> Bool {
    hasTransactions && finding.references.contains("etcd#18667")
  }

  /// Returns the bug of etcd that a finding names, or that an earlier stop of this life has shown.
  private func knownBug(behind finding: VerifyOutput.Finding) -> String? {
    if isOfRefusedTransaction(finding) { return "etcd#18667" }
    return hasWrongIndex && finding.severity == "error" ? "a wrong consistent index" : nil
  }

  /// Runs one of the commands that only look, on a directory that was just verified.
  func look(at path: String) throws {
    let words = choices.element(of: Self.looks)
    let run = try Tool.assay(words + [path])
    let message = "\(words) ends with \(run.status): \(run.output)\(run.errors)"
    try hold(run.status == 0 || run.status == 4 && hasShownBug, message, [path])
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
    var hashKV: UInt32?
  }

  struct Subject: Decodable {
    var findings: [Finding]
    var facts: Facts?
  }

  var targets: [Subject]
  var comparison: Subject?
}
