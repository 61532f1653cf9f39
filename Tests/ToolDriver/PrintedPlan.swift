import Foundation

/// The plan of `assay verify`, as an operator reads it from the text, or a program from the JSON.
public struct PrintedPlan: Decodable, Sendable {
  /// One way to a serving cluster.
  public struct Option: Decodable, Sendable {
    /// One command.
    public struct Step: Decodable, Sendable {
      /// The line for a shell.
      public let command: String
      /// What it does.
      public let purpose: String
      /// What it loses.
      public let loses: String?
      /// The data directory that it concerns.
      public let directory: String?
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

  /// The steps of the first option for an operator who starts and checks the old members as always.
  ///
  /// If others join such a member, a step that waits for it is in the place of its start.
  public var changes: [(command: String, purpose: String, loses: String?)] {
    let all = situation == "choose" ? [] : options.first?.steps ?? []
    return all.enumerated().compactMap { position, step in
      guard !step.command.contains("member wait --endpoints") else { return nil }
      guard let start = step.command.firstMatch(of: /^nohup (.*) >>\S+ 2>&1 &$/)?.1 else {
        return (step.command, step.purpose, step.loses)
      }
      if start.contains("--initial-cluster-state") { return (String(start), step.purpose, nil) }
      let isJoined =
        situation == "rebuild"
        && all[position...].contains { $0.command.contains("member replace") }
      return isJoined
        ? ("assay member wait \(step.directory ?? "") --running", step.purpose, nil) : nil
    }
  }

  /// Returns what the first option does to a directory: `repaired`, `replaced` or `kept`.
  public func fate(of directory: String) -> String {
    guard situation != "choose" else { return "undecided" }
    let commands = (options.first?.steps ?? []).filter { $0.directory == directory }.map(\.command)
    if commands.contains(where: { $0.contains(/member (set-aside|replace)|assay restore/) }) {
      return "replaced"
    }
    return commands.contains { $0.contains("assay repair") } ? "repaired" : "kept"
  }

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
