internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import Environment
internal import Findings
internal import Histories
internal import WALFormat

extension TargetReport {
  /// W1: adds the files beside the segments with committed entries that the WAL lacks.
  mutating func addEntriesCutOff(on files: any FileSystem) {
    guard let part = parts?.layout.wal, let wal = parts?.wal else { return }
    for name in wal.strayNames {
      var cut: CutEntries?
      do throws(FileError) {
        cut = try CutEntries.read(part.path + "/" + name, beside: wal, on: files)
      } catch {
        // etcd does not read this file, so it need not be readable.
        addUnproven("whether a file beside the segments has committed entries: \(error) (W1)")
      }
      guard let cut else { continue }
      let (first, last) = (cut.indexes.lowerBound, cut.indexes.upperBound)
      let keys = countedGrouped(cut.lastWrites.count, "key")
      add([
        Finding(
          .entriesCutOff,
          at: Place(file: (part.name.isEmpty ? "" : part.name + "/") + name, index: last),
          observed: "committed entries up to \(last)",
          expected: "the same entries in the WAL",
          consequence: (LogFileKind(name) == .broken
            ? "etcd took damage for a torn write" : "etcd ignores this file")
            + ", so the writes of "
            + DataLoss.text(ofEntries: cut.indexes) + " may be lost"
            + (cut.lastWrites.isEmpty ? "" : ", to at least \(keys)")
            + "; `assay wal dump --index \(first)..` of this file shows those that can be read"
        )
      ])
    }
  }
}
