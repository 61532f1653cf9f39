/// The source of every random decision of one case.
///
/// A law draws everything that varies from its choices: values, commands, their order, faults. The
/// draws are recorded as one sequence of numbers, and the case is a function of that sequence. A
/// failing case therefore shrinks by shrinking the numbers, whatever they were used for. Any part
/// of a case may draw at any time: a file system may ask in the middle of a write whether the disk
/// fails.
///
/// The smallest value of every draw is recorded as 0, and a sequence that is too short continues
/// with zeros. Only the choices may decide what a law does; otherwise a case cannot be repeated.
///
/// Use the choices of a case on one thread at a time, and not after the case has ended. There are
/// no locks, because an order decided by threads could not be replayed. The class is marked as
/// sendable only so that a file system or a server under test can hold it.
public final class Choices: @unchecked Sendable {
  /// The recorded sequence.
  var tape = Tape()
  /// Number of steps started by `steps`.
  var stepCount = 0
  /// Whether the law has discarded the case.
  var isDiscarded = false
  /// Labels tallied for this case, each once.
  var tallies: [String] = []
  /// Labels of rare states this case reached, each once.
  var reached: [String] = []
  /// The abstract states that this case visited, each with the number of draws before it.
  var visits: [(state: UInt64, drawCount: Int)] = []
  /// The number of events of each kind that this case counted.
  var counts: [String: Int] = [:]
  /// Notes and drawn values of the case.
  var transcript = Transcript()
  /// Whether notes are kept, because a counterexample will be printed.
  @usableFromInline var isExplaining = false

  /// Creates choices that draw only zeros until a case is started.
  init() {}

  /// Creates the choices of one random case, for callers that have no law.
  package init(seed: UInt64, case number: Int) { tape.startRandom(seed: seed, case: number) }

  /// Creates choices that replay a sequence.
  package init(replaying sequence: [UInt64]) { tape.startReplay(of: sequence) }

  /// Starts a random case, given its number.
  func startRandom(seed: UInt64, case number: Int) {
    reset(explains: false)
    tape.startRandom(seed: seed, case: number)
  }

  /// Starts the case that a sequence describes.
  func startReplay(of sequence: [UInt64], explains: Bool = false) {
    reset(explains: explains)
    tape.startReplay(of: sequence)
  }

  private func reset(explains: Bool) {
    stepCount = 0
    isDiscarded = false
    tallies.removeAll(keepingCapacity: true)
    reached.removeAll(keepingCapacity: true)
    visits.removeAll(keepingCapacity: true)
    if !counts.isEmpty { counts = [:] }
    if isExplaining { transcript = Transcript() }
    isExplaining = explains
  }

  /// Draws a number below a bound; shrinks to 0.
  ///
  /// The ends of the range, small numbers and repetitions are more likely than by pure chance. For
  /// probabilities, use ``chance(_:in:)`` or ``weighted(_:)``.
  ///
  /// - Precondition: `bound` is greater than 0.
  public func below(_ bound: UInt64) -> UInt64 {
    precondition(bound > 0, "no number is below \(bound)")
    return shown(tape.draw(upTo: bound - 1))
  }

  /// Groups the choices that a body makes into one value, which can also shrink as a whole.
  ///
  /// Useful for the generator of a nested value, such as a tree, because the value can then be
  /// replaced by a part of itself.
  public func group<Value>(_ body: () throws -> Value) rethrows -> Value {
    shown(try spanned(.value, body))
  }

  /// Runs a body whose choices form a span; its single draws are not shown.
  func spanned<Value>(_ kind: Span.Kind, _ body: () throws -> Value) rethrows -> Value {
    transcript.quietDepth += 1
    let span = tape.begin(kind, at: tape.values.count)
    defer {
      tape.end(span)
      transcript.quietDepth -= 1
    }
    return try body()
  }
}
