package import PropertyTesting
import SystemIO

/// The seed of the random tests: 1, unless `ASSAY_SEED` names another.
package let testSeed: UInt64 =
  ThisProcess.environment("ASSAY_SEED").flatMap { text in
    text.hasPrefix("0x") ? UInt64(text.dropFirst(2), radix: 16) : UInt64(text)
  } ?? 1

extension Law {
  /// Runs a law of the catalog as a test, with a twentieth of its cases.
  ///
  /// `Tools/check laws` runs all cases in an optimized build, and requires the states to reach. The
  /// variables of `check` work here too.
  package func sample(fileID: String = #fileID, function: String = #function) throws {
    try checkSeeded(cases: max(cases / 20, min(cases, 2)), fileID: fileID, function: function)
  }

  /// Runs a law as `check` does, but on the same cases each time, unless `ASSAY_SEED` is set.
  ///
  /// - Parameters:
  ///   - count: How many cases to run, however long they take; nil for those of the law, for at
  ///     most a minute.
  ///   - fileID: File of the test, for the command that repeats a case.
  ///   - function: Name of the test.
  /// - Throws: What `check` throws.
  package func checkSeeded(
    cases count: Int? = nil,
    fileID: String = #fileID,
    function: String = #function
  ) throws {
    var environment = CheckEnvironment.real
    environment.seed = { testSeed }
    environment.testCommand = "Tools/test \(fileID.prefix { $0 != "/" }.dropLast("Tests".count))"
    environment.variable = { name in
      ThisProcess.environment(name) ?? (name == "ASSAY_CASES" ? count.map(String.init) : nil)
    }
    try check(in: environment, fileID: fileID, function: function)
  }
}
