internal import Environment

/// Work that is too slow for the member's thread.
///
/// Call ``run()`` on any thread, and then ``Member/workEnded(_:)`` on the member's.
///
/// The compiler cannot check this. The member keeps its own thread away from all that the work uses:
/// see `Member+ApplyThread.swift` and `Member+LargeReads.swift`.
package final class BackgroundWork {
  private let once = Once()
  private var body: (() -> Void)?
  private var completion: ((Member) throws(MemberError) -> Void)?
  /// The client that waits for the work, if any.
  let call: CallID?

  /// Creates work; `completion` gets the result of `body`, on the member's thread.
  init<Value, Failure>(
    for call: CallID? = nil,
    _ body: @escaping () throws(Failure) -> Value,
    completion: @escaping (Member, Result<Value, Failure>) throws(MemberError) -> Void
  ) {
    var result: Result<Value, Failure>?
    self.call = call
    self.body = { result = Result(catching: body) }
    self.completion = { member throws(MemberError) in
      if let result = result.take() { try completion(member, result) }
    }
  }

  /// Does the work; a second call only waits until the first has ended.
  package func run() { once.run { body?() } }

  /// Waits for the work and hands its result to the member.
  func complete(for member: Member) throws(MemberError) {
    run()
    // What the closures refer to is released on the member's thread.
    body = nil
    try completion.take()?(member)
  }
}
