package import Findings

extension Advice {
  /// Says what `assay verify` may offer, and leads to it.
  init(_ remedy: Remedy) {
    switch remedy {
    case .nothing: self.init(remedy.text)
    case .repair:
      let commands = ["assay verify DIR", "assay repair DIR"]
      self.init(remedy.text, commands, loses: "what the plan names, which is often nothing")
    case .restoreBackup: self.init(remedy.text, ["assay verify BACKUP"])
    case .removeCause, .compare, .choose, .commands, .deletePair:
      self.init(remedy.text, ["assay verify DIR"])
    }
  }

  /// Returns what to do about findings, as far as that can be said without their files.
  package static func list(for rows: [Problem]) -> [Advice] {
    let remedies = rows.map(\.remedy).reduce(into: [Remedy]()) { all, remedy in
      if remedy != .nothing, !all.contains(remedy) { all.append(remedy) }
    }
    let names = rows.compactMap { explanations[$0] }
    let advice =
      remedies.map { Advice($0) }
      + Catalogue.explanations.filter { names.contains($0.id) }.flatMap(\.advice)
    return advice.isEmpty ? [.nothing] : advice
  }

  /// Explanations whose advice is about servers and releases, so that it adds to that of `verify`.
  private static let explanations: [Problem: String] = [
    .v2Requests: "v2-content", .noSpaceAlarm: "space-exceeded", .schemaFields: "schema-unknown",
  ]
}
