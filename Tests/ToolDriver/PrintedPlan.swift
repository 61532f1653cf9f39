import Foundation

/// The plan of `assay verify`, as an operator reads it from the text, or a program from the JSON.
public struct PrintedPlan: Decodable, Sendable {
  /// One way to a serving cluster.
  public struct Option: Decodable, Sendable {
    /// One command.
    public struct Step: Decodable, Sendable {
      /// The line for a shell.
      public let command: String
      /// Where it runs.
      public let host: String?
    }

    /// What it does.
    public let title: String
    /// What is proven of its result.
    public let grade: String?
    /// Whether clients with a cache can go on.
    public let suitsKubernetes: Bool
    /// What it loses.
    public let loses: [String]
    /// Its commands.
    public let steps: [Step]
  }

  /// The row of the table.
  public let situation: String
  /// What to do.
  public let summary: String
  /// The ways on.
  public let options: [Option]

  /// Reads the JSON form of a report.
  public init(json: String) throws {
    struct Report: Decodable { let plan: PrintedPlan }
    self = try JSONDecoder().decode(Report.self, from: Data(json.utf8)).plan
  }

  /// Returns the heading of each option of a text report, and the lines that are pasted for it.
  public static func options(in text: String) -> [(heading: String, shell: String)] {
    var found: [(heading: String, shell: String)] = []
    var isShared = false
    for line in text.split(separator: "\n") {
      if line.contains(#/^(Plan|Option \d+)( \(.*?\))?: /#) {
        found.append((String(line), ""))
      } else if line == "After each option:" {
        isShared = true
      } else if line.contains(/^  \S/) {
        for place in found.indices.suffix(isShared ? found.count : 1) {
          found[place].shell += line + "\n"
        }
      }
    }
    return found
  }
}
