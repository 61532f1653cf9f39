package import ByteCoding
internal import DataDirAdvice
internal import DataDirCheck
internal import DataDirReading
internal import DataDirRepair
package import Findings
internal import KubernetesObjects
internal import RepairProof
internal import SchemaFormat

/// The text and JSON forms of a plan.
extension PlannedRepair {
  /// The text form, without line ends.
  package var lines: [String] {
    let stale =
      "before you repair, -w json lists as staleKeys what a lost revision may have changed"
    return resultLines + (staleKeys.isEmpty ? [] : [stale]) + secondResult
      + otherWays
  }

  /// The same without the second result, for a repair that is carried out.
  package var resultLines: [String] {
    switch plan.verdict {
    case .sound:
      return ["nothing to repair: \(outlook)"] + lossLines + quorumLines
    case .refused(let refusal):
      return ["not repaired: \(refusal.reason)", "instead: \(advice(refusal))"]
    case .repair(let steps, let promise):
      let told = steps.enumerated().flatMap {
        ["\($0 + 1). \($1.action)", "   because \($1.proof)"]
      }
      return told + lossLines + ["result: \(promise.text)"]
    }
  }

  /// What the result lacks, and what is proven of it.
  private var lossLines: [String] {
    plan.losses.condensed.flatMap(\.lines) + outvotedLines
      + (ProofReport(plan).map { [$0.line] } ?? [])
  }

  /// The text after "nothing to repair".
  private var outlook: String {
    let path = shown(plan.path)
    guard plan.report.kind == .dataDir else { return "\(path) has no error" }
    return obstacle
      ?? "etcd starts on \(path) \(plan.losesData ? "as it is" : "and serves everything")"
  }

  /// One line for each clause of the proof; empty if the report has no proof.
  package var clauseLines: [String] { ProofReport(plan)?.clauseLines ?? [] }

  /// What keeps etcd from serving although the files need no repair; nil if nothing does.
  private var obstacle: String? {
    let start = "the files of \(shown(plan.path)) are sound, but"
    if plan.report.isDiskFull {
      return "\(start) their disk is full, so etcd may stop; free some space, or enlarge the volume"
    }
    guard plan.report.findings.contains(where: { $0.problem == .noSpaceAlarm }) else { return nil }
    let verify = ShellCommand(
      ["assay", "verify", plan.path] + (plan.report.parts?.layout.logOption ?? [])
    )
    return "\(start) an alarm makes etcd refuse writes; \(verify.text) has the steps"
  }

  /// A warning about keys that change only because other sources outvote the member; may be empty.
  private var outvotedLines: [String] {
    let keys = plan.outvotedKeys
    guard let first = keys.first else { return [] }
    let rest = keys.count > 1 ? " and \(countedGrouped(keys.count - 1, "more key"))" : ""
    return [
      "changes \(ObjectKey.title(of: first) ?? printable(first))\(rest), because the other sources "
        + "outvote this member"
    ]
  }

  /// What a member of several needs besides sound files; empty for any other result.
  package var quorumLines: [String] {
    guard !plan.goal.goesOnAlone, plan.keptHistory?.part != .database,
      plan.report.kind == .dataDir, MemberSite(plan.report)?.needsOthers == true
    else { return [] }
    return [
      "it needs a quorum; if the other members are lost for good: \(RefusalAdvice(plan).commandAlone)"
    ]
  }

  /// What the operator may have to do instead of this repair.
  private var otherWays: [String] {
    guard case .repair = plan.verdict else { return [] }
    return RepairHints(plan: plan).unnamedSources.map(\.text) + (plan.losesData ? choices : [])
  }

  /// The other ways to treat the database and the WAL of a repair that loses data.
  private var choices: [String] {
    if let kept = plan.keptHistory {
      let doubt = "nothing proves that the histories differ; without --keep, a repair may lose less"
      return kept.isProven || plan.report.parts?.backend == nil ? [] : [doubt]
    }
    let lacksLog = plan.report.kind == .dataDir && plan.report.parts?.wal == nil
    return lacksLog
      ? ["if etcd runs with --wal-dir, the WAL may not be lost: give that option here, too"]
      : RepairHints(plan: plan).choiceOfHistory.map(\.text)
  }

  /// The state that the cluster really had, and what it gives up; empty if none is offered.
  private var secondResult: [String] {
    guard let consistent = plan.consistent, !plan.goal.isConsistent else { return [] }
    let verb = consistent.grade == .unproven ? "probably had" : "had"
    return [
      "or, with --consistent: the state that the cluster \(verb) at revision \(consistent.revision)",
      "   prefer it if keys must fit each other, and you can bear this loss:",
    ]
      + consistent.losses.condensed.flatMap(\.lines).map { "   " + $0 }
  }

  /// Writes the fields of the JSON form into an open object.
  package func writeFields(to writer: inout JSONWriter) {
    writer.field("schema", ReportForm.schemaVersion)
    writer.field("path", plan.path)
    writer.strings("unused", plan.unusedPaths)
    switch plan.verdict {
    case .sound: writer.field("verdict", "sound")
    case .refused(let refusal):
      writer.field("verdict", "refused")
      writer.field("reason", refusal.reason)
      writer.field("instead", advice(refusal))
    case .repair(let steps, let promise):
      writer.field("verdict", "repair")
      writer.objects("steps", steps) { writer, step in
        writer.field("name", step.name)
        writer.field("action", step.action)
        writer.field("proof", step.proof)
      }
      writer.field("consistentIndex", promise.consistentIndex)
      writer.field("lastIndex", promise.lastIndex)
      writer.field("revision", promise.revision)
      writer.field("hashKV", promise.hashKV)
    }
    ProofReport(plan)?.writeField(to: &writer)
    writer.objects("losses", plan.losses) { writer, loss in loss.writeFields(to: &writer) }
    if !staleKeys.isEmpty { writer.objects("staleKeys", staleKeys) { $0.fields(ofKey: $1) } }
    if !plan.outvotedKeys.isEmpty {
      writer.objects("outvotedKeys", plan.outvotedKeys) { $0.fields(ofKey: $1) }
    }
    writer.objects("sources", plan.sources) { writer, source in
      writer.field("path", source.path)
      writer.field("used", source.isUsed)
      writer.field("reason", source.reason)
    }
    guard let consistent = plan.consistent else { return }
    writer.key("consistent")
    writer.beginObject()
    writer.field("revision", consistent.revision)
    writer.field("grade", consistent.grade.kind.rawValue)
    writer.objects("losses", consistent.losses) { writer, loss in loss.writeFields(to: &writer) }
    writer.endObject()
  }

  private func advice(_ refusal: RepairRefusal) -> String { RefusalAdvice(plan).text(for: refusal) }
}

extension RepairPromise {
  /// What the repaired directory holds, in one line.
  fileprivate var text: String {
    let state = "revision \(revision)" + (hashKV.map { ", hash \($0)" } ?? "")
    guard lastIndex > consistentIndex else { return state }
    let entries = countedGrouped(Int(clamping: lastIndex - consistentIndex), "later entry")
    return "\(state); etcd applies \(entries) of the WAL when it starts"
  }
}

extension DataLoss {
  /// Greatest number of keys in the text form.
  private static let listedCountMax = 8

  /// What is lost, then the first keys.
  package var lines: [String] {
    guard !keys.isEmpty else { return ["LOSES \(clause)"] }
    let names = keys.prefix(Self.listedCountMax).map { key in
      "      " + (namesKeys ? ObjectKey.title(of: key) ?? printable(key) : name(of: key))
    }
    let rest = keys.count - names.count
    return ["LOSES \(clause); \(countedGrouped(keys.count, namesKeys ? "key" : "item")):"]
      + names
      + (rest > 0 ? ["      and \(grouped(rest)) more, which -w json lists"] : [])
  }

  /// Whether ``keys`` are user keys, including keys that lose only their lease.
  private var namesKeys: Bool { if case .leasesOfKeys = subject { true } else { isOfKeys } }

  private func name(of key: [UInt8]) -> String {
    guard subject == .bucket(.lease), key.count == 8 else { return printable(key) }
    return hexadecimal(key.rawSpan.bigEndian(at: 0))
  }

  fileprivate func writeFields(to writer: inout JSONWriter) {
    writer.field("kind", kind.rawValue)
    writer.field("text", text)
    switch subject {
    case .entries(let range), .skippedEntries(let range):
      writer.field("firstIndex", range.lowerBound)
      writer.field("lastIndex", range.upperBound)
    case .cutEntries(let range, let path):
      writer.field("firstIndex", range.lowerBound)
      writer.field("lastIndex", range.upperBound)
      writer.field("source", path)
    case .entriesAfter(let index), .truncatedWrites(let index):
      writer.field("firstIndex", index + 1)
    case .revisions(let ranges), .unreadableRows(let ranges):
      writer.objects("revisions", ranges) { writer, range in
        writer.field("first", range.lowerBound)
        writer.field("last", range.upperBound == .max ? nil : range.upperBound)
      }
    case .anything: writer.objects("revisions", [2]) { $0.field("first", $1) }
    case .rows(let path), .otherHistory(let path): writer.field("source", path)
    case .keptRows(let doubt): writer.field("doubt", doubt.rawValue)
    case .bucket(let bucket): writer.field("bucket", bucket.rawValue)
    case .passwords: writer.field("bucket", EtcdBucket.authUsers.rawValue)
    case .database(let problem): writer.field("finding", problem.name)
    case .unprovenSource(let path), .unusedSource(let path): writer.field("source", path)
    case .v2Keys, .writesOfOthers, .unloggedRows, .history, .backup,
      .told, .leasesOfKeys:
      break
    }
    writer.field("keyCount", keys.count)
    writer.objects("keys", keys) { writer, key in
      writer.fields(ofKey: key, name: namesKeys ? nil : name(of: key))
    }
  }
}

extension JSONWriter {
  /// Writes a key of a client, or with a name one of another bucket.
  fileprivate mutating func fields(ofKey key: [UInt8], name: String? = nil) {
    field("key", Base64.encode(key))
    field("text", name ?? printable(key, limit: .max))
    field("object", name == nil ? ObjectKey.title(of: key) : nil)
  }
}
