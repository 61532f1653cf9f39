package import DataDriven
internal import RaftCore

/// Runs membership changes on a progress tracker, without a log.
///
/// > Source: raft-interaction.md §6.
package struct ConfChangeScript {
  private var tracker = ProgressTracker(window: Inflights(capacity: 10, byteCountMax: .max))
  private var lastIndex: UInt64 = 0

  /// Creates a tracker without members.
  package init() {}

  /// Runs a command.
  ///
  /// - Returns: The configuration and the progress of each member, or the reason for a refusal.
  /// - Throws: ``DirectiveFault`` if the command is invalid
  package mutating func run(_ directive: Directive) throws(DirectiveFault) -> String {
    // A refused change also counts: it raises `next` of members that are added later.
    defer { lastIndex += 1 }
    do {
      try perform(directive)
      return "\(tracker.config)\n\(tracker.progress)"
    } catch let fault as DirectiveFault {
      throw fault
    } catch let error as CommandError {
      return error.text + "\n"
    } catch {
      return "\(error)\n"
    }
  }

  private mutating func perform(_ directive: Directive) throws {
    try directive.refuseAll(but: ["autoleave"], takesInput: true)
    let changes = try confChanges(directive.input)
    var changer = ConfChanger(tracker, lastIndex: lastIndex)
    switch directive.command {
    case "simple": try changer.simple(changes)
    case "enter-joint":
      let autoLeave = try directive.bool(for: "autoleave") ?? false
      try changer.enterJoint(autoLeave: autoLeave, changes)
    case "leave-joint":
      if !changes.isEmpty { throw CommandError("this command takes no input") }
      try changer.leaveJoint()
    default: throw CommandError(try directive.answerAsUnknown())
    }
    tracker.adopt(changer)
  }
}
