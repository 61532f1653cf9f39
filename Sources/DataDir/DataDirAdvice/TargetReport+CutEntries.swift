internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import Environment
internal import EtcdMessages
internal import Findings
internal import ProtoWire
internal import WALFormat

// etcd takes a zeroed sector of its last segment for a torn write. It cuts off all that follows,
// and keeps the whole segment as `*.broken`.
extension TargetReport {
  /// W1: adds the `.broken` files whose last committed entry is not in the WAL.
  mutating func addEntriesCutOff(on files: any FileSystem) {
    guard let part = parts?.layout.wal, let wal = parts?.wal else { return }
    for name in wal.foreignNames where LogFileKind(name) == .broken {
      var last: (index: UInt64, term: UInt64)?
      do throws(FileError) {
        last = try Self.lastCommittedEntry(in: part.path + "/" + name, on: files)
      } catch {
        // etcd does not read this file, so it need not be readable.
        addUnproven("whether a `.broken` file has committed entries: \(error) (W1)")
      }
      guard let last, last.index >= wal.firstIndex ?? .max,
        wal.term(at: last.index).map({ $0 != last.term }) ?? wal.isWhole
      else { continue }
      add([
        Finding(
          .entriesCutOff,
          at: Place(file: (part.name.isEmpty ? "" : part.name + "/") + name, index: last.index),
          observed: "committed entries up to \(last.index), of term \(last.term)",
          expected: "the same entries in the WAL"
        )
      ])
    }
  }

  private static func lastCommittedEntry(in path: String, on files: any FileSystem)
    throws(FileError) -> (index: UInt64, term: UInt64)?
  {
    var (entries, commit) = ([(index: UInt64, term: UInt64)](), UInt64(0))
    var reader = try SegmentReader(fileSystem: files, path: path, seed: nil)
    try reader.forEach { step, window in
      guard case .record(let record) = step, record.crcState == .verified else { return true }
      let data = window.extracting(record.data ?? 0..<0)
      do throws(ProtoError) {
        if record.kind == .state { commit = try HardState(decoding: data).commit }
        guard record.kind == .entry else { return true }
        let entry = try EntryView(decoding: data)
        entries.append((entry.index, entry.term))
      } catch {
        // A record that does not decode shows nothing.
      }
      return true
    }
    return entries.last { $0.index == commit }
  }
}
