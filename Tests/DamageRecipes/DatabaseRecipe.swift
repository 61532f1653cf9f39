internal import DataDirCheck
package import Findings

/// A kind of damage to a database, with the findings that the checker must report.
///
/// Each file of this folder adds its layer's recipes; ``all`` joins them.
package struct DatabaseRecipe: Sendable {
  /// The id of a problem with its severity.
  package struct Expectation: Hashable, Comparable, Sendable, CustomStringConvertible {
    /// Id of the catalogue, such as `B4`.
    package var id: String
    /// Severity of the finding.
    package var severity: Severity

    /// Creates an expectation.
    package init(_ id: String, _ severity: Severity) {
      self.id = id
      self.severity = severity
    }

    package var description: String { "\(id) \(severity.rawValue)" }

    package static func < (left: Self, right: Self) -> Bool {
      (left.id, left.severity) < (right.id, right.severity)
    }
  }

  /// Name, in words joined by hyphens.
  package var name: String
  /// The problem that this recipe is for.
  package var problem: Problem
  /// Findings that must be reported, that of `problem` included.
  package var expected: Set<Expectation>
  /// Ids of further findings that the damage can cause.
  package var allowed: Set<String>
  /// Makes the files, by path.
  package var files: @Sendable () -> [String: [UInt8]]

  /// Describes a recipe.
  ///
  /// - Parameters:
  ///   - name: Name, in words joined by hyphens.
  ///   - problem: The problem that must be found.
  ///   - severity: Severity of the finding; nil for that of the problem.
  ///   - others: Other findings that must be reported.
  ///   - allowed: Ids of further findings that are allowed.
  ///   - files: Makes the files, by path.
  package init(
    _ name: String,
    _ problem: Problem,
    severity: Severity? = nil,
    also others: [Expectation] = [],
    allowing allowed: Set<String> = [],
    files: @escaping @Sendable () -> [String: [UInt8]]
  ) {
    self.name = name
    self.problem = problem
    expected = Set(others + [Expectation(problem.id, severity ?? problem.severity)])
    self.allowed = allowed
    self.files = files
  }

  /// The path to verify: the directory, or its only file.
  package func target(of files: [String: [UInt8]]) -> String {
    files.keys.contains { $0.hasPrefix("member/") } ? "" : files.keys.min() ?? ""
  }
}

extension DatabaseRecipe {
  /// Every recipe, by layer.
  package static var all: [DatabaseRecipe] { bolt + mvcc }

  /// A recipe that damages a lone database.
  static func database(
    _ name: String,
    _ problem: Problem,
    severity: Severity? = nil,
    also others: [Expectation] = [],
    allowing allowed: Set<String> = [],
    _ bytes: @escaping @Sendable () -> [UInt8]
  ) -> DatabaseRecipe {
    DatabaseRecipe(name, problem, severity: severity, also: others, allowing: allowed) {
      ["db": bytes()]
    }
  }
}
