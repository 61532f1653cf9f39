package import ByteCoding

/// What to do about all paths that were named, from the outage to a serving cluster.
///
/// > Source: verify.md, "The plan".
package struct RecoveryPlan: Equatable, Sendable {
  /// The kinds of plans; the table of situations chooses one.
  package enum Way: String, CaseIterable, Sendable {
    /// Something must be done before the files can be judged.
    case prepare
    /// The files have several histories, and the operator chooses one.
    case choose
    /// No member has to be repaired or replaced.
    case keep
    /// A quorum goes on; the other members are repaired or replaced.
    case mend
    /// It depends on members that were not named.
    case ask
    /// One member goes on with what all files have, and the others join it.
    case rebuild
    /// A new cluster is made from a backup.
    case restore
  }

  /// What becomes of a directory.
  package enum Fate: String, Sendable {
    /// No step changes it.
    case kept
    /// Its files are repaired.
    case repaired
    /// Its files are set aside, and the member gets its data from elsewhere.
    case replaced
    /// The operator decides.
    case undecided
  }

  /// Which kind of plan it is.
  package var way: Way
  /// What to do, in a few sentences; empty if the report on the only path says it all.
  package var summary: String
  /// The ways to a serving cluster, of which the operator takes one.
  package var options: [RecoveryOption]

  /// The sentences of the summary about what no step sees to.
  package var warnings: [String] = []
  /// Whether the options keep different histories, so that none is recommended.
  package var isConflict = false

  /// Creates a plan.
  package init(_ way: Way, _ summary: String, options: [RecoveryOption] = []) {
    self.way = way
    self.summary = summary
    self.options = options
  }

  /// The steps of the first option; none if a history must be chosen.
  package var steps: [RecoveryStep] { way == .choose ? [] : options.first?.steps ?? [] }

  /// Returns what becomes of the data directory at a path.
  package func fate(of directory: String) -> Fate {
    if way == .choose { return .undecided }
    let own = steps.filter { $0.directory == directory }
    if own.contains(where: \.purpose.setsAside) { return .replaced }
    return own.contains(where: \.isRepair) ? .repaired : .kept
  }

  /// Returns the heading of an option.
  private func heading(of position: Int) -> String {
    let option = options[position]
    let name = options.count > 1 ? "Option \(position + 1)" : "Plan"
    return name + (option.grade.map { " (\($0.text))" } ?? "") + ": " + option.title
  }

  /// A heading, what to know about it, and the parts to paste, each with the sentence before it.
  package typealias Section = (
    heading: String, remarks: [String], blocks: [(lead: String?, lines: [String])]
  )

  /// Returns a section for each option, and a last one for the parts that all of them end with.
  package func sections(_ form: ReportForm) -> [Section] {
    let all = options.map { $0.blocks(form) }
    var count = 0
    while options.count > 1, all.allSatisfy({ $0.count > count + 1 }),
      all.allSatisfy({ $0[$0.count - count - 1] == all[0][all[0].count - count - 1] })
    {
      count += 1
    }
    let own: [Section] = options.indices.map { position in
      (
        heading(of: position), options[position].remarks(isOneOfSeveral: options.count > 1),
        all[position].dropLast(count)
      )
    }
    return own + (count == 0 ? [] : [("After each option:", [], Array(all[0].suffix(count)))])
  }

  /// Returns the sections, each after an empty line.
  package func lines(_ form: ReportForm) -> [String] {
    sections(form).flatMap { heading, remarks, blocks in
      ["", heading] + remarks.flatMap { form.wrap($0, after: "    ", then: "      ") }
        + blocks.flatMap { lead, lines in (lead.map { form.wrap($0, after: "") } ?? []) + lines }
    }
  }

  /// Writes the plan as an object.
  package func write(to writer: inout JSONWriter) {
    writer.beginObject()
    writer.field("situation", way.rawValue)
    writer.field("summary", summary)
    writer.objects("options", options) { $1.writeFields(to: &$0) }
    writer.endObject()
  }
}
