package import PropertyTesting
import SystemIO

extension Law {
  /// Runs a law of the catalog as a test, with a twentieth of its cases.
  ///
  /// `Tools/check laws` runs all cases in an optimized build, and requires the states to reach. The
  /// variables of `check` work here too.
  package func sample(fileID: String = #fileID, function: String = #function) throws {
    var environment = CheckEnvironment.real
    environment.variable = { name in
      ThisProcess.environment(name) ?? (name == "ASSAY_CASES" ? "\(sampleCount)" : nil)
    }
    try check(in: environment, fileID: fileID, function: function)
  }

  private var sampleCount: Int { max(cases / 20, min(cases, 2)) }
}
