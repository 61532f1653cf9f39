internal import ByteCoding
internal import DataDirCheck
internal import DataDirComparison
internal import DataDirReading
internal import Findings

/// Advice to verify again with nearby files that were not read, because they may have newer data.
extension Recovery {
  /// Returns the summary of a plan, and points to unread files if it loses data or a voter is missing.
  ///
  /// - Throws: `FileError` if a data directory cannot be listed.
  func summaryWithUnreadFiles(_ plan: RecoveryPlan, of comparison: MembersReport) throws -> String {
    let isLossy = plan.steps.contains { !$0.losses.isEmpty }
    let lacksVoter = comparison.members.count { $0.seat != nil } < comparison.voterCount
    return try (isLossy || lacksVoter ? subfolderClause : "") + plan.summary
      + (isLossy ? setAsideClause() : "")
  }

  /// The advice to name the data directories of which only the database is used; empty for none.
  private var subfolderClause: String {
    let paths = reports.compactMap { setting.copies[$0.path] }.map(shown)
    return paths.isEmpty
      ? ""
      : "First verify with \(listed(paths)) too: a WAL in a subfolder is read only if you name its "
        + "directory, and may have later writes. Without that: "
  }

  /// Returns the advice to name the files that an earlier step has set aside; empty for none.
  private func setAsideClause() throws -> String {
    let roots = reports.filter { $0.origin == nil }.compactMap(\.parts?.layout.rootPath)
    let paths = try roots.flatMap(setting.setAsidePaths).filter {
      !reports.map(\.path).contains($0)
    }
    return paths.isEmpty
      ? ""
      : " But first verify with \(listed(paths.map(shown))) too: files that were set aside may have "
        + "what is lost."
  }
}
