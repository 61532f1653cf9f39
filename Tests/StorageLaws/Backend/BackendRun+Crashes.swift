import BackendStore
import BoltStore
import Environment
import PropertyTesting
import SchemaFormat

// MARK: - Crashes

extension BackendRun {
  /// The contents after the commit in progress, if it succeeds.
  private var commitUnderWay: BackendContents {
    var next = model
    next.commit()
    return next.visible
  }

  /// Crashes, compares the remaining state with the commits, and continues from it.
  ///
  /// - Parameter wasCutOff: Whether the crash interrupted the last step.
  /// - Throws: ``Falsified`` if the state does not match a commit.
  func crashAndCompare(wasCutOff: Bool) throws {
    let last = model.commits.last ?? BackendContents()
    let next = commitUnderWay
    choices.note("crash")
    try crash { question in choices.int(in: 0...(question.answerCount - 1)) }
    let found = try BackendContents(reading: backend)
    let isLast = found == last.seen
    let isNext = wasCutOff && found == next.seen
    choices.sometimes("a commit was found that had not returned", if: isNext && !isLast)
    try choices.hold(
      isLast || isNext,
      "found \(text(found)) after the crash, expected \(text(last))"
        + (wasCutOff ? " or \(text(next))" : "")
    )
    try checkFile()
    try goOn(from: isLast ? last : next)
  }

  /// Writes and commits after a crash, then crashes again.
  private func goOn(from contents: BackendContents) throws {
    model.recover(contents)
    try section { run in
      try run.create(.key)
      try run.put(Array("on".utf8), in: .key)
    }
    try commit()
    try crash { $0.answerCount - 1 }
    let found = try BackendContents(reading: backend)
    try choices.hold(
      found == model.visible.seen,
      "found \(text(found)) after a commit that returned, expected \(text(model.visible))"
    )
  }

  /// Checks every page of the database, and that there are no other files.
  func checkFile() throws {
    let names = files.files.keys.sorted()
    try choices.equal(names, ["db"], "files")
    let copy = InMemoryFileSystem(files.files)
    let database = try Database.open("db", in: copy, options.storage)
    let findings = try database.checkInvariants()
    try choices.hold(findings.isEmpty, "findings in the database: \(findings)")
  }

  /// Whether a body throws an error whose text contains some words; rethrows other errors.
  private func refuses(_ body: () throws -> Void, _ words: String) throws -> Bool {
    do {
      try body()
      return false
    } catch {
      guard let known = error as? BackendError, known.message.contains(words) else { throw error }
      return true
    }
  }

  /// Whether an error comes from a simulated power failure.
  func isPowerFailure(_ error: any Error) -> Bool {
    guard let error = error as? BackendError else { return false }
    return error.message.contains("the power is off")
  }
}

// MARK: - Defragmentation under faults

extension BackendRun {
  /// A fault during a defragmentation.
  enum Fault: CaseIterable {
    case none, powerLoss, refusal
  }

  /// Defragments with or without a fault, and checks the result.
  func defragmentUnderFaults() throws {
    switch choices.element(of: Fault.allCases) {
    case .none: try defragmentUndisturbed()
    case .powerLoss:
      let changeCount = choices.int(in: 1...60)
      files.losePower(at: changeCount)
      choices.note("the power goes at change \(changeCount)")
      do {
        try defragment()
        try crashAndCompare(wasCutOff: false)
      } catch  where isPowerFailure(error) {
        choices.sometimes("the power went in it")
        try crashAndCompare(wasCutOff: true)
      }
    case .refusal: try defragmentWithRefusal()
    }
  }

  private func defragmentUndisturbed() throws {
    try commit()
    let before = try backend.hash(ignoring: .nothing)
    model.commit()
    let hashed = model.visible
    if choices.bool() { try section { run in try run.someWrites() } }
    let isUnchanged = commitUnderWay == hashed
    try defragment()
    try checkReaders()
    try checkFile()
    let after = try backend.hash(ignoring: .nothing)
    model.commit()
    try choices.hold(
      !isUnchanged || before == after,
      "hash \(after) after the defragmentation, \(before) before it"
    )
    try crashAndCompare(wasCutOff: false)
  }

  /// Lets one call of the file system fail during a defragmentation, and checks the result.
  private func defragmentWithRefusal() throws {
    let operations: [InMemoryFileSystem.Operation] = [
      .create, .rename, .write, .sync, .truncate, .open, .status, .remove,
    ]
    let operation = choices.element(of: operations)
    let count = operation == .rename ? 1 : choices.int(in: 1...4)
    let hasEffect = operation == .rename && choices.bool()
    choices.note(
      "\(operation) number \(count) is refused\(hasEffect ? ", but has its effect" : "")"
    )
    let refusal = FileError.failed(path: "db", operation: operation.rawValue, reason: "refused")
    files.fail(operation, at: count, with: refusal, hasEffect: hasEffect)
    // If the call that should fail was not reached, it would fail later.
    guard try refuses({ try defragment() }, "refused") else { return try checkReaders() }
    choices.sometimes("a fault stopped it")
    if try refuses({ try backend.write { _ in } }, "opened anew") {
      // The backend may only stop if name or contents of the database file are in doubt.
      let mayEnd = hasEffect || operation != .create && operation != .rename
      try choices.hold(mayEnd, "\(operation) was refused and ended the backend")
      return try crashAndCompare(wasCutOff: true)
    }
    model.commit()
    try checkReaders()
    try checkFile()
    try section { run in try run.put(Array("on".utf8), in: .meta) }
    try checkReaders()
    try commit()
    try crashAndCompare(wasCutOff: false)
  }
}
