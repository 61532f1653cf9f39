/// The planned faults of an ``InMemoryFileSystem``.
struct InMemoryFaults: Sendable {
  /// A call that will fail.
  private struct Planned {
    /// Number of calls of this kind until the fault, including the one that fails.
    var remaining: Int
    var outcome: Outcome
  }

  /// The outcome of a call.
  enum Outcome {
    /// The call runs normally.
    case proceeds
    /// The call fails; see ``InMemoryFileSystem/fail(_:at:with:hasEffect:)`` for its effects.
    case fails(FileError)
    /// The call makes its change and then throws, as in a power failure. A sync only throws.
    case failsLate(FileError)
  }

  private var planned: [InMemoryFileSystem.Operation: [Planned]] = [:]
  /// Number of changes so far, including those that failed.
  private(set) var changeCount = 0
  /// Number of changes before the one during which the power fails; nil if none is planned.
  private var changesLeft: Int?
  private(set) var isOff = false
  /// Whether a planned error was thrown.
  private(set) var hasFailed = false
  /// Whether the next sync reports success without making anything durable.
  var losesNextSync = false

  mutating func plan(
    _ operation: InMemoryFileSystem.Operation,
    at count: Int,
    _ outcome: Outcome
  ) {
    planned[operation, default: []].append(Planned(remaining: count, outcome: outcome))
  }

  mutating func planPowerOff(after count: Int) { changesLeft = count }

  /// Cancels the faults that have not happened yet.
  mutating func cancel() { (planned, changesLeft, losesNextSync) = ([:], nil, false) }

  /// Switches the power on and cancels a planned power failure.
  mutating func restorePower() {
    (isOff, hasFailed) = (false, false)
    changesLeft = nil
  }

  /// Counts a call and returns its outcome.
  mutating func outcome(
    of operation: InMemoryFileSystem.Operation,
    _ path: String
  ) -> Outcome {
    let powerIsOff = FileError.failed(
      path: path,
      operation: operation.rawValue,
      reason: "the power is off"
    )
    if isOff { return .fails(powerIsOff) }
    if operation.isChange {
      changeCount += 1
      if let left = changesLeft {
        changesLeft = left - 1
        isOff = left == 0
        if isOff { return .failsLate(powerIsOff) }
      }
    }
    guard var calls = planned[operation] else { return .proceeds }
    for index in calls.indices { calls[index].remaining -= 1 }
    let due = calls.first { $0.remaining == 0 }
    calls.removeAll { $0.remaining == 0 }
    planned[operation] = calls.isEmpty ? nil : calls
    if due != nil { hasFailed = true }
    return due?.outcome ?? .proceeds
  }
}
