package import PropertyTesting
internal import SystemIO

/// The directories `m1` to `m3` of a cluster after a random life and random damage, on disk.
package enum Outage {
  /// Draws the files, and writes them into a new folder; with `arePeersSound` only `m1` is damaged.
  package static func write(to folder: String, arePeersSound: Bool, _ choices: Choices) throws {
    let cluster = try LivedCluster(choices, memberCount: 3, isOld: choices.bool())
    var files = DamagedFiles(cluster, choices)
    choices.steps(arePeersSound ? 1...2 : 0...3) { _ in
      let member = arePeersSound ? "m1" : choices.element(of: ["m1", "m2", "m3"])
      files.apply(choices.element(of: FileDamage.allCases), to: member)
    }
    for path in [folder, ThisProcess.environment("ASSAY_KEEP")] { try path.map(files.write) }
  }

  /// Draws a healthy cluster in which `m3` lags, or `m1` has entries that were never committed.
  package static func writeUndamaged(to folder: String, _ choices: Choices) throws {
    let past: LivedCluster.Past = choices.weighted([(3, .firstIsDeposed), (1, .thirdLags)])
    try DamagedFiles(try LivedCluster(choices, memberCount: 3, past: past), choices).write(
      to: folder
    )
  }
}
