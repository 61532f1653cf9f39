internal import ByteCoding

/// One way to a serving cluster: what it loses, and every command.
package struct RecoveryOption: Equatable, Sendable {

  /// What it does, as a clause in the imperative.
  package var title: String
  /// What is proven of its result; nil if it only prepares, or no proof can be made from here.
  package var grade: Grade?
  /// Whether clients with a cache see no mixed times, and no revision that goes back.
  package var suitsKubernetes: Bool
  /// The commands, in the order to run them.
  package var steps: [RecoveryStep]

  /// Creates an option; one that loses nothing suits Kubernetes.
  package init(
    _ title: String,
    _ grade: Grade?,
    raisesRevision: Bool = false,
    steps: [RecoveryStep]
  ) {
    self.title = title
    self.grade = grade
    self.steps = steps
    let isWhole = grade.map { $0.kind == .whole } ?? steps.allSatisfy(\.losses.isEmpty)
    suitsKubernetes = isWhole || raisesRevision
  }

  /// What its steps lose, each loss once.
  package var losses: [DataLoss] {
    steps.flatMap(\.losses).reduce(into: []) { if !$0.contains($1) { $0.append($1) } }
  }

  /// Whether `assay recover` can run all its steps.
  package var isRunnable: Bool {
    !steps.contains { $0.purpose.needsOperator || $0.hints.contains(where: \.needsOperator) }
  }

  /// What its steps say about whether to follow it at all, a sentence each.
  package var cautions: [String] {
    steps.flatMap(\.hints).compactMap(\.caution).reduce(into: []) {
      if !$0.contains($1) { $0.append($1) }
    }
  }

  /// Its losses for people, each as the object of "loses".
  package var lossTexts: [String] { losses.condensed.map { $0.clause + $0.keyNote } }

  /// Returns what the operator must know to choose it, a sentence or a loss each.
  func remarks(isOneOfSeveral: Bool) -> [String] {
    let fit =
      suitsKubernetes
      ? "Suits Kubernetes: the revision does not go back."
      : "With Kubernetes, restart the API servers afterwards: their caches may have what is lost."
    return lossTexts.map { "LOSES " + $0 }

      + (isOneOfSeveral ? [fit] : [])
  }

  /// The steps in parts that are pasted one at a time.
  ///
  /// A start by hand is in no block with other steps, because most members have a supervisor.
  private var parts: [(lead: String?, positions: Range<Int>)] {
    var parts: [(lead: String?, positions: Range<Int>)] = []
    var first = 0
    while first < steps.count {
      let isStart = steps[first].purpose.startsByHand
      let end = steps[first...].firstIndex { $0.purpose.startsByHand != isStart } ?? steps.count
      let how =
        steps[first].purpose.restartsByHand
        ? "as you always do" : "with these --initial-cluster flags"
      let start =
        "\(first == 0 ? "Start" : "If that has worked, start") etcd \(how). By hand, add your other flags:"
      parts.append((isStart ? start : first == 0 ? nil : "Then:", first..<end))
      first = end
    }
    return parts
  }

  /// Returns each part: the sentence before it, and its commands under their purposes.
  func blocks(_ form: ReportForm) -> [(lead: String?, lines: [String])] {
    parts.map { lead, positions in
      let lines = positions.flatMap { position in
        steps[position].lines(
          form,
          label: steps.label(of: position),
          isLast: position == steps.count - 1
        )
      }
      let isBlock = positions.count > 1 && !steps[positions.lowerBound].purpose.startsByHand
      return (lead, isBlock ? shellBlock(lines, indent: "  ") : lines)
    }
  }

  func writeFields(to writer: inout JSONWriter) {
    writer.field("title", title)
    writer.field("grade", grade?.kind.rawValue)
    if let revision = grade?.revision { writer.field("revision", revision) }
    writer.field("suitsKubernetes", suitsKubernetes)
    writer.strings("loses", losses.map { $0.clause + $0.keyNote })
    writer.objects("steps", steps) { writer, step in
      writer.field("command", step.pastedText)
      writer.field("purpose", step.purposeText)
      writer.field("host", step.host)
      writer.field("directory", step.directory)
      writer.field("loses", step.lossText)
    }
  }
}
