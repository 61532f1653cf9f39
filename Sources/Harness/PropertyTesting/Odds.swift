internal import Environment

/// A table of weighted values that is drawn from many times.
///
/// Draws and shrinks like ``Choices/weighted(_:)``, but prepares the table only once.
package struct Odds<Value: Sendable>: Sendable {
  /// All values, including those of weight 0.
  private let values: [Value]
  /// For each unit of weight, the position of its value.
  private let places: [UInt8]
  /// For each position, the position used instead: the same or the next one with a weight.
  private let standing: [UInt8]

  /// Prepares the table.
  ///
  /// - Precondition: no weight is negative, some are positive, and there are at most 256 values.
  package init(_ table: [(weight: Int, value: Value)]) {
    values = table.map(\.value)
    places = table.enumerated().flatMap { place, row in
      Array(repeating: UInt8(place), count: row.weight)
    }
    standing = table.indices.map { [places] place in
      places.first { $0 >= place } ?? places.first ?? 0
    }
    precondition(!places.isEmpty, "odds of \(table.count) values without weight")
  }

  /// Draws a value.
  fileprivate func drawn(from tape: inout Tape) -> Value {
    let last = UInt64(values.count - 1)
    let drawn = tape.decide(upTo: last) { [places] random in
      UInt64(places[Int(random.next(upTo: UInt64(places.count - 1)))])
    }
    // A position of weight 0 only occurs in a sequence that the shrinker changed.
    return values[Int(standing[Int(drawn)])]
  }
}

extension Choices {
  /// Draws a value from a weighted table; shrinks to the first.
  package func draw<Value>(from odds: Odds<Value>) -> Value { shown(odds.drawn(from: &tape)) }
}
