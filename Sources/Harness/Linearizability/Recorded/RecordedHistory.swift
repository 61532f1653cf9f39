/// A history read from a file, and the verdict on it.
package struct RecordedHistory: Sendable {
  /// The operations, in order of their requests.
  package var operations: [RecordedOperation]
  /// What the file has besides.
  package private(set) var unread = Unread()

  /// The parts of a file that are no operations, and so have no say in the verdict.
  package struct Unread: Equatable, Sendable {
    /// Number of lines of a log, or of events of EDN, that are not those of a client.
    package var skippedCount = 0
    /// Unknown keys of EDN.
    package var keys: Set<String> = []
  }

  /// Number of operations without an answer, which may have happened or not.
  package var unansweredCount: Int { operations.count { $0.end == nil || $0.answer == nil } }

  /// Reads a history in any of the known formats.
  ///
  /// - Parameter bytes: The file; may be damaged.
  /// - Throws: ``HistoryError`` for the first line that cannot be understood.
  package init(parsing bytes: [UInt8]) throws(HistoryError) {
    var unread = Unread()
    let start: Int = bytes.firstIndex { $0 > 0x20 } ?? bytes.endIndex
    let marks = bytes[start...].lazy.filter { $0 > 0x20 }.prefix(2)
    if marks.elementsEqual("{\"".utf8) {
      operations = try JSONHistory.operations(bytes)
    } else if let first = marks.first, "{[(#;".utf8.contains(first) {
      operations = try JepsenHistory.operations(
        of: try JepsenEvent.edn(bytes, &unread),
        failedSwap: .hadNoEffect
      )
    } else {
      operations = try JepsenHistory.operations(
        of: try JepsenEvent.log(bytes, &unread),
        failedSwap: .foundOtherValue
      )
    }
    guard !operations.isEmpty else {
      let cause = "; no line is an event of Jepsen, and JSON must begin in the first line"
      throw HistoryError(
        line: 1,
        "the file has no operation" + (unread.skippedCount > 0 ? cause : "")
      )
    }
    self.unread = unread
    try checkKinds()
    guard unansweredCount < operations.count else {
      throw HistoryError(line: 1, "no operation has an answer, so there is nothing to check")
    }
  }

  /// Throws if one key has operations of different kinds: on a register, on a text, or on etcd.
  private func checkKinds() throws(HistoryError) {
    var first: [String?: RecordedOperation] = [:]
    for operation in operations {
      guard let other = first[operation.key] else {
        first[operation.key] = operation
        continue
      }
      switch (operation.request, other.request) {
      case (.register, .register), (.text, .text), (.keySpace, .keySpace): continue
      case (.register, _), (.text, _), (.keySpace, _):
        throw HistoryError(
          line: operation.startLine,
          "\(operation.describe()) and line \(other.startLine) need different kinds of objects"
        )
      }
    }
  }

  /// The verdict on one object of the history.
  package struct ObjectVerdict: Sendable {
    /// The key of the object.
    package var key: String?
    /// Positions of its operations in ``RecordedHistory/operations``.
    package var operations: [Int]
    /// The verdict; its positions are those of the whole history.
    package var verdict: HistoryVerdict
  }

  /// Checks each object of the history.
  ///
  /// - Parameters:
  ///   - initialValue: What each register holds at the start; nil for nothing.
  ///   - workMax: Steps of the search for each object, after which it is undecided.
  /// - Returns: A verdict for each object, in order of their first operations.
  package func verdicts(initialValue: String?, workMax: Int) -> [ObjectVerdict] {
    var objects: [String?: [Int]] = [:]
    var keys: [String?] = []
    for (position, operation) in operations.enumerated() {
      if objects[operation.key] == nil { keys.append(operation.key) }
      objects[operation.key, default: []].append(position)
    }
    return keys.map { key in
      let positions = objects[key] ?? []
      return ObjectVerdict(
        key: key,
        operations: positions,
        verdict: verdict(on: positions, initialValue, workMax)
      )
    }
  }

  private func verdict(
    on positions: [Int],
    _ initialValue: String?,
    _ workMax: Int
  ) -> HistoryVerdict {
    let verdict =
      switch operations[positions[0]].request {
      case .register:
        HistoryCheck<Register>(workMax: workMax).verdict(
          on: positions.compactMap { operations[$0].onRegister } + firstWrite(initialValue)
        )
      case .text:
        HistoryCheck<TextValue>(workMax: workMax)
          .verdict(on: positions.compactMap { operations[$0].onText })
      case .keySpace:
        // One step of this search takes about as long as ten of the other.
        KeySpaceCheck(workMax: workMax / 10)
          .verdict(on: positions.compactMap { operations[$0].onKeySpace })
      }
    guard case .notLinearizable(var contradiction) = verdict else { return verdict }
    contradiction.operation = positions[contradiction.operation]
    contradiction.core = contradiction.core.filter(positions.indices.contains)
      .map { positions[$0] }
    return .notLinearizable(contradiction)
  }

  /// Returns a write before all operations, if there is an initial value.
  private func firstWrite(_ initialValue: String?) -> [HistoryCheck<Register>.Action] {
    guard let initialValue else { return [] }
    return [
      Operation(
        process: -1,
        request: .write(initialValue),
        answer: .done,
        start: .min,
        end: .min
      )
    ]
  }
}

extension RecordedOperation {
  /// The operation for the check of a register; nil if it has another kind.
  fileprivate var onRegister: HistoryCheck<Register>.Action? {
    guard case .register(let request) = request else { return nil }
    guard case .register(let answer) = answer, let end else {
      return Operation(process: process, request: request, start: start)
    }
    return Operation(process: process, request: request, answer: answer, start: start, end: end)
  }

  /// The operation for the check of a text; nil if it has another kind.
  fileprivate var onText: HistoryCheck<TextValue>.Action? {
    guard case .text(let request) = request else { return nil }
    guard case .text(let answer) = answer, let end else {
      return Operation(process: process, request: request, start: start)
    }
    return Operation(process: process, request: request, answer: answer, start: start, end: end)
  }

  /// The operation for the check of a key space; nil if it has another kind.
  fileprivate var onKeySpace: KeySpaceCheck.Action? {
    guard case .keySpace(let request) = request else { return nil }
    guard case .keySpace(let answer) = answer, let end else {
      return Operation(process: process, request: request, start: start)
    }
    return Operation(process: process, request: request, answer: answer, start: start, end: end)
  }
}

/// An error in a recorded history, with its line.
package struct HistoryError: Error, Equatable, Sendable, CustomStringConvertible {
  /// Number of the line, from 1.
  package var line: Int
  /// What is wrong there.
  package var message: String

  /// Creates an error.
  package init(line: Int, _ message: String) {
    self.line = line
    self.message = message
  }

  /// The line and the message.
  package var description: String { "line \(line): \(message)" }
}
