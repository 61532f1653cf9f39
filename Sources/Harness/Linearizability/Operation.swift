/// One operation of a history: a request, its answer, and when both happened.
///
/// Times are positions in the history; only their order matters. An operation precedes another if
/// its answer came before the other's request was sent.
package struct Operation<Request: Sendable, Answer: Sendable>: Sendable {
  /// The client, which waits for an answer before it sends the next request.
  package var process: Int
  /// What was asked for.
  package var request: Request
  /// The answer; nil if it never came, so that the request may have taken effect or not.
  package let answer: Answer?
  /// When the request was sent.
  package var start: Int
  /// When the answer came; nil if it never came.
  ///
  /// An operation without an answer may take effect at any time after its start.
  package let end: Int?

  /// Creates an operation that was answered.
  package init(process: Int, request: Request, answer: Answer, start: Int, end: Int) {
    precondition(start <= end, "an operation that starts at \(start) is answered at \(end)")
    self.process = process
    self.request = request
    self.answer = answer
    self.start = start
    self.end = end
  }

  /// Creates an operation whose outcome is unknown.
  package init(process: Int, request: Request, start: Int) {
    self.process = process
    self.request = request
    self.start = start
    answer = nil
    end = nil
  }

  /// Returns the same operation with an unknown outcome.
  package var withoutAnswer: Operation {
    Operation(process: process, request: request, start: start)
  }
}

/// What is known of a history.
package enum HistoryVerdict: Equatable, Sendable {
  /// There is an order of the operations that explains every answer.
  case linearizable
  /// There is no such order; the contradiction tells why.
  case notLinearizable(Contradiction)
  /// The search reached its limit first.
  case undecided
}

/// Why a history is not linearizable.
package struct Contradiction: Equatable, Sendable {
  /// The operation whose answer is the first that no order explains, by its position in the history.
  ///
  /// What was answered before it is linearizable.
  package var operation: Int
  /// Operations that show the contradiction, by their positions in the history, in order of their
  /// starts.
  ///
  /// For registers and texts their answers contradict each other whatever the outcome of the others
  /// was, and none can be left out. For etcd these are the answer and the last changes of its keys.
  package var core: [Int]
  /// What contradicts the first answer that no order explains, such as the values that were
  /// possible.
  package var reason: String

  /// Creates a contradiction.
  package init(operation: Int, core: [Int], reason: String) {
    self.operation = operation
    self.core = core
    self.reason = reason
  }
}
