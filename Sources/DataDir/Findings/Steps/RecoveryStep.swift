package import ByteCoding
internal import DataDirReading

/// A command of a recovery, with what it does and what it loses.
package struct RecoveryStep: Equatable, Sendable {
  /// What the operator must know besides the purpose.
  package enum Hint: Equatable, Sendable {
    /// No client URL is known, so the command has a placeholder.
    case replaceEndpoint
    /// Clients need certificates.
    case addCertificates
    /// A server refuses `member add` until it has been connected to all others for five seconds.
    case repeatUntilHealthy
    /// The directories to start after this step.
    case thenStart([String])
    /// What keeps the data instead, if the cluster is gone.
    case ifAlone(ShellCommand)
  }

  /// The command, with the paths, names and ids of the directory.
  package var command: ShellCommand
  /// What it does.
  package var purpose: Purpose
  /// What else to know.
  package var hints: [Hint]
  /// What is lost by running it.
  package var losses: [Loss]

  /// Creates a step.
  package init(_ command: ShellCommand, _ purpose: Purpose, hints: [Hint] = [], loses: Loss?...) {
    self.command = command
    self.purpose = purpose
    self.hints = hints
    losses = loses.compactMap { $0 }
  }

  /// Whether the step is `assay repair`.
  package var isRepair: Bool { if case .repair = purpose { true } else { false } }
  /// Whether the command names a key of the database.
  package var namesKey: Bool { if case .deleteKey = purpose { true } else { false } }
}

extension RecoveryStep {
  /// The purpose and the hints.
  package var purposeText: String { purpose.text + hints.map(\.text).joined() }

  /// The losses as the object of "loses"; nil if there are none.
  package var lossText: String? {
    losses.isEmpty ? nil : losses.map(\.text).joined(separator: ", and ")
  }

  /// Returns the purpose as a comment of the shell, and the command.
  package func lines(_ form: ReportForm) -> [String] {
    let loss = lossText.map { "; loses \($0)" } ?? ""
    return form.wrap(purposeText + loss, after: "  # ", then: "  # ") + ["  " + command.text]
  }

  /// Writes the step: `command`, `purpose`, and `loses` if something is lost.
  package func write(to writer: inout JSONWriter) {
    writer.beginObject()
    writer.field("command", command.text)
    writer.field("purpose", purposeText)
    writer.field("loses", lossText)
    writer.endObject()
  }
}

extension RecoveryStep.Hint {
  /// The hint as it follows the purpose.
  fileprivate var text: String {
    switch self {
    case .replaceEndpoint: "; replace ENDPOINT by the client URL of one of them"
    case .addCertificates: " (add --cacert, --cert and --key)"
    case .repeatUntilHealthy:
      "; repeat it while etcd says \"unhealthy cluster\" or \"member not found\""
    case .thenStart(let paths): "; then start \(listed(paths))"
    case .ifAlone(let command): "; if no other member is left, keep its data: \(command.text)"
    }
  }
}
