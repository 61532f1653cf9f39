internal import ByteCoding
internal import DataDirReading
internal import DataDirRepair
internal import Findings
internal import RepairProof

/// The text and JSON forms of the proof of a repair.
struct ProofReport {
  private let proof: Proof
  private let basis: ProofBasis

  /// Returns nil if the plan is refused, or if the member is sound and has no losses.
  init?(_ plan: RepairPlan) {
    if case .refused = plan.verdict { return nil }
    if case .sound = plan.verdict, !plan.losesData { return nil }
    guard let proof = plan.proof, let basis = plan.basis else { return nil }
    (self.proof, self.basis) = (proof, basis)
  }

  /// The grade, with its reason.
  var line: String {
    switch proof.grade {
    case .whole:
      let entries = basis.entries.map { " and \(DataLoss.text(ofEntries: $0))" } ?? ""
      let word = basis.isVouchedFor ? ", if the WAL continues that backup, as --keep wal says" : ""
      let end =
        basis.isAlone ? "no file shows a later write" : "the other members have any later write"
      return "nothing is lost\(word): the result is \(basis.base)\(entries), and \(end)"
    case .earlier: return "proven: the cluster had this state; not proven: that it was its last one"
    case .unproven:
      let open = Proof.Clause.allCases.first { proof.outcome(of: $0) != .holds && $0 != .end }
      return "not proven: that \(open?.statement ?? "the cluster had this state")"
    }
  }

  /// A line for each clause.
  var clauseLines: [String] {
    Proof.Clause.allCases.map {
      "   \($0.rawValue): \(proof.outcome(of: $0).rawValue): \($0.statement)"
    }
  }

  /// Writes the field `proof` into an open object.
  func writeField(to writer: inout JSONWriter) {
    writer.key("proof")
    writer.beginObject()
    writer.field("grade", proof.grade.rawValue)
    writer.field("text", line)
    writer.field("vouched", basis.isVouchedFor)
    writer.objects("clauses", Proof.Clause.allCases) { writer, clause in
      writer.field("name", clause.rawValue)
      writer.field("outcome", proof.outcome(of: clause).rawValue)
    }
    writer.endObject()
  }
}

extension Proof.Clause {
  /// What is true if it holds.
  fileprivate var statement: String {
    switch self {
    case .base: "the database to begin with is complete and right"
    case .link: "the database and the entries are of this member's history"
    case .run: "the entries have no gap, and no later leader has replaced them"
    case .end: "no file shows a later entry or revision"
    case .dissent: "no file contradicts the result"
    case .quorum: "no other member relies on, or alone has, what the result lacks"
    case .result: "the new files are what the entries make of the database"
    }
  }
}
