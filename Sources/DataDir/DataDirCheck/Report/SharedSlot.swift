internal import Synchronization

/// Holds one value of a higher layer, for all copies of a report.
package final class SharedSlot: Sendable {
  private let held = Mutex<(any Sendable)?>(nil)

  /// Creates an empty slot.
  package init() {}

  /// Returns the value, which the first caller makes.
  package func value<Value: Sendable>(orElse make: () -> Value) -> Value {
    held.withLock { held in
      let value = held as? Value ?? make()
      held = value
      return value
    }
  }
}
