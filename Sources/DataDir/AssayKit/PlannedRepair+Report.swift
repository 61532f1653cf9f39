package import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import DataDirRepair
internal import Findings
internal import KubernetesObjects
internal import RepairAudit
internal import SchemaFormat

/// The text and JSON forms of a plan.
extension PlannedRepair {
  /// The text form, without line ends.
  package var lines: [String] {
    switch plan.verdict {
    case .sound:
      let path = shown(plan.path)
      return plan.report.kind == .dataDir
        ? ["nothing to repair: etcd starts on \(path) and serves everything"]
        : ["nothing to repair: \(path) has no error"]
    case .refused(let refusal):
      return ["not repaired: \(refusal.reason)", "instead: \(advice(refusal))"]
    case .repair(let steps, let promise):
      let told = steps.enumerated().flatMap {
        ["\($0 + 1). \($1.action)", "   because \($1.proof)"]
      }
      return told + plan.losses.flatMap(\.lines) + ["result: \(promise.text)"]
    }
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
    writer.objects("losses", plan.losses) { writer, loss in loss.writeFields(to: &writer) }
  }

  private func advice(_ refusal: RepairRefusal) -> String { refusal.advice(for: plan.path) }
}

extension RepairPromise {
  /// What the repaired directory holds, in one line.
  fileprivate var text: String {
    let state = "revision \(revision)" + (hashKV.map { ", hash \($0)" } ?? "")
    guard lastIndex > consistentIndex else { return state }
    let entries = countedGrouped(Int(clamping: lastIndex - consistentIndex), "later entry")
    return "\(state); etcd applies \(entries) of the log when it starts"
  }
}

extension DataLoss {
  /// Greatest number of keys and of ranges in the text form.
  private static let listedCountMax = 8

  /// What is lost, as the object of "loses".
  var clause: String {
    let how =
      switch kind {
      case .lost: ""
      case .changed: "the present state of "
      case .mayBeLost: "perhaps "
      case .doubtful: "certainty about "
      }
    return how + text
  }

  /// What is lost, then the first keys.
  fileprivate var lines: [String] {
    guard !keys.isEmpty else { return ["LOSES \(clause)"] }
    let names = keys.prefix(Self.listedCountMax).map { key in
      "      " + (isOfKeys ? ObjectKey.title(of: key) ?? printable(key) : name(of: key))
    }
    let rest = keys.count - names.count
    return ["LOSES \(clause); \(countedGrouped(keys.count, isOfKeys ? "key" : "item")):"]
      + names
      + (rest > 0 ? ["      and \(grouped(rest)) more, which -w json lists"] : [])
  }

  private func name(of key: [UInt8]) -> String {
    guard subject == .bucket(.lease), key.count == 8 else { return printable(key) }
    return hexadecimal(key.rawSpan.bigEndian(at: 0))
  }

  private var text: String {
    switch subject {
    case .entries(let range): Loss.entries(range).text + " of the log"
    case .entriesAfter(let index):
      "later writes: the end of the log is missing after entry \(index)"
    case .writesOfOthers(let names): "the last writes, which only \(listed(names.map(shown))) had"
    case .revisions(let ranges, let count):
      "the changes of \(Self.text(ranges))"
        + (count == 0
          ? ""
          : ", which may have overwritten or deleted any of \(countedGrouped(count, "older key"))")
    case .unreadableRows(let ranges): "what damaged pages held of \(Self.text(ranges))"
    case .rows(let path): "rows that \(shown(path)) has"
    case .keptRows(let doubt): "rows \(doubt.text)"
    case .bucket(let bucket): "a part of bucket \(bucket.rawValue)"
    case .passwords: "the passwords of users, which the log does not have"
    case .v2Keys: "keys of the v2 API that no usable snapshot has"
    case .database(let problem): "all rows: \(problem.title) (\(problem.id))"
    }
  }

  private static func text(_ ranges: [ClosedRange<Int64>]) -> String {
    let shown = ranges.prefix(listedCountMax).map { range in
      if range.upperBound == .max { return "\(range.lowerBound) and later" }
      let (first, last) = (range.lowerBound, range.upperBound)
      return first == last ? "\(first)" : "\(first)…\(last)"
    }
    let rest = ranges.count > shown.count ? " and \(ranges.count - shown.count) more ranges" : ""
    let isOne = ranges.count == 1 && ranges[0].lowerBound == ranges[0].upperBound
    return "revision\(isOne ? "" : "s") \(shown.joined(separator: ", "))\(rest)"
  }

  fileprivate func writeFields(to writer: inout JSONWriter) {
    writer.field("kind", kind.rawValue)
    writer.field("text", text)
    switch subject {
    case .entries(let range):
      writer.field("firstIndex", range.lowerBound)
      writer.field("lastIndex", range.upperBound)
    case .entriesAfter(let index): writer.field("firstIndex", index + 1)
    case .revisions(let ranges, _), .unreadableRows(let ranges):
      writer.objects("revisions", ranges) { writer, range in
        writer.field("first", range.lowerBound)
        writer.field("last", range.upperBound == .max ? nil : range.upperBound)
      }
    case .rows(let path): writer.field("source", path)
    case .keptRows(let doubt): writer.field("doubt", doubt.rawValue)
    case .bucket(let bucket): writer.field("bucket", bucket.rawValue)
    case .passwords: writer.field("bucket", EtcdBucket.authUsers.rawValue)
    case .database(let problem): writer.field("finding", problem.name)
    case .v2Keys, .writesOfOthers: break
    }
    writer.field("keyCount", keys.count)
    writer.objects("keys", keys) { writer, key in
      writer.field("key", Base64.encode(key))
      writer.field("text", isOfKeys ? printable(key, limit: .max) : name(of: key))
      writer.field("object", isOfKeys ? ObjectKey.title(of: key) : nil)
    }
  }
}

extension DataLoss.Doubt {
  /// The doubt as it follows "rows".
  fileprivate var text: String {
    switch self {
    case .freePage: "that only free pages have"
    case .olderSource: "that only an older database has, and that may have been deleted since"
    case .inferred: "whose values the log has, but not their versions or revisions"
    case .damagedPage: "that damage has touched"
    case .contradicted: "that the log or their other versions contradict"
    case .disputed: "that another source has otherwise"
    }
  }
}
