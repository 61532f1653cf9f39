internal import ByteCoding
package import DataDirCheck
internal import DataDirReading
package import Environment
internal import Findings

extension TargetReport {
  /// Whether the disk could not read a part of a file.
  package var hasUnreadableSectors: Bool { findings.contains { $0.problem == .unreadableSectors } }

  /// D10: adds the sectors of this path's files that could not be read while it was verified.
  package mutating func addUnreadableSectors(of disk: SectorSkippingFileSystem) {
    let layout = parts?.layout
    let places = [layout?.database, layout?.wal, layout?.snap].compactMap { $0 }
    var found = FindingCollector()
    for (file, bytes) in disk.unreadable {
      let part = places.first { file == $0.path || file.hasPrefix($0.path + "/") }
      guard part != nil || file == path || file.hasPrefix(path + "/") else { continue }
      var finding = Finding(
        .unreadableSectors,
        at: Place(
          file: part.map { $0.name + file.dropFirst($0.path.count) } ?? file,
          offset: bytes.lowerBound
        ),
        observed: "\(grouped(bytes.count)) bytes that the disk does not read, taken as zeros",
        expected: "no read error"
      )
      finding.steps = [RecoveryStep(["assay", "repair", path, "--output", "NEW"], .leaveDisk)]
      found.add(finding)
    }
    addDamage(found.findings)
  }
}
