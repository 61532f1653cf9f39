/// Error that ends a discarded case.
struct Discarded: Error {}

/// What a law reports about its cases.
extension Choices {
  /// Adds a line to the counterexample that is printed if this case fails.
  ///
  /// The text is only evaluated when a counterexample is printed, so notes cost nothing while the
  /// law holds.
  public func note(_ line: @autoclosure () -> String) {
    if isExplaining { transcript.note(line()) }
  }

  /// Counts the cases for which a condition is true, for the statistics of the run.
  ///
  /// A case counts once for each label, however often this is called.
  public func tally(_ label: String, if condition: Bool = true) {
    if condition, !tallies.contains(label) { tallies.append(label) }
  }

  /// Records that a rare state was reached.
  ///
  /// If the law lists the label in `reaching` and no case of the run reaches the state, the law
  /// fails: it would hold without testing that state.
  public func sometimes(_ label: String, if condition: Bool = true) {
    if condition, !reached.contains(label) { reached.append(label) }
  }

  /// Ends a case that the law does not apply to; the case is not counted.
  public func discard() throws -> Never {
    isDiscarded = true
    throw Discarded()
  }

  /// Fails the law unless a condition holds.
  ///
  /// - Parameters:
  ///   - condition: What must hold.
  ///   - message: What is wrong if it does not hold, with the values.
  ///   - fileID: File of the check.
  ///   - line: Its line.
  /// - Throws: ``Falsified`` with the message.
  public func hold(
    _ condition: Bool,
    _ message: @autoclosure () -> String,
    fileID: String = #fileID,
    line: Int = #line
  ) throws {
    if !condition { throw Falsified(message(), fileID: fileID, line: line) }
  }

  /// Fails the law unless two values are equal.
  ///
  /// - Parameters:
  ///   - found: The actual value.
  ///   - expected: The expected value.
  ///   - subject: What the values describe.
  ///   - fileID: File of the check.
  ///   - line: Its line.
  /// - Throws: ``Falsified`` with both values.
  public func equal<Value: Equatable>(
    _ found: Value,
    _ expected: Value,
    _ subject: @autoclosure () -> String,
    fileID: String = #fileID,
    line: Int = #line
  ) throws {
    if found == expected { return }
    throw Falsified("\(subject()): \(found), expected \(expected)", fileID: fileID, line: line)
  }

  /// Records a drawn value, for laws that make no notes.
  @inlinable
  func shown<Value>(_ value: Value) -> Value {
    if isExplaining { drew("\(value)") }
    return value
  }

  @usableFromInline
  func drew(_ text: String) { transcript.drew(text) }
}

/// Error that says that a law does not hold for a case.
public struct Falsified: Error, Equatable, CustomStringConvertible {
  /// What is wrong, with the values.
  public let message: String

  /// The check that has failed.
  package let kind: String

  /// Creates the error.
  ///
  /// A case is shrunk only to those that fail at the same file and line.
  public init(_ message: String, fileID: String = #fileID, line: Int = #line) {
    self.init(message, kind: "\(fileID):\(line)")
  }

  /// Creates the error for a check that has a name.
  package init(_ message: String, kind: String) { (self.message, self.kind) = (message, kind) }

  /// Compares the messages.
  public static func == (one: Self, other: Self) -> Bool { one.message == other.message }

  /// The message.
  public var description: String { message }
}

extension Falsified: KindOfFailure {}

/// An error that stands for several checks, which shrinking must tell apart.
package protocol KindOfFailure: Error {
  /// The check that has failed.
  var kind: String { get }
}
