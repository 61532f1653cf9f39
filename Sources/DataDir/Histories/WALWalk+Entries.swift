internal import ByteCoding
internal import DataDirReading
package import Environment
package import EtcdMessages
internal import ProtoWire
internal import WALFormat

extension WALWalk {
  /// Calls a body with each entry that can be read and its data, also if it was overwritten later.
  ///
  /// It stops after the first entry at which `isDone` returns true. `withMismatched` adds those whose
  /// checksum does not follow, for a caller that knows the hashes of the right ones.
  package func forEachEntry(
    progress: any ProgressSink,
    withMismatched: Bool = false,
    until isDone: () -> Bool = { false },
    _ body: (EntryView, RawSpan) -> Void
  ) throws(FileError) {
    func take(_ bytes: RawSpan) -> Bool {
      do throws(ProtoError) {
        let entry = try EntryView(decoding: bytes)
        body(entry, bytes.extracting(entry.data ?? 0..<0))
      } catch {
        return true
      }
      return !isDone()
    }
    _ = try forEach(progress: progress) { segment, step, window in
      if case .record(let record) = step {
        return record.kind != .entry || take(window.extracting(record.data ?? 0..<0))
      }
      guard withMismatched, let bytes = untestedRecord(at: step, window, in: segment)?.bytes else {
        return true
      }
      return take(bytes.rawSpan)
    }
  }

  /// Calls a body with each key that a write names, also in an entry whose checksum fails.
  func forEachWrittenKey(
    progress: any ProgressSink = SilentProgress(),
    until isDone: () -> Bool = { false },
    _ body: (RawSpan) -> Void
  )
    throws(FileError)
  {
    try forEachEntry(progress: progress, withMismatched: true, until: isDone) { _, data in
      LoggedWrite.visit(data) { write in
        switch write {
        case .put(let key, _, _), .update(let key), .deletion(let key): body(data.extracting(key))
        case .deletions: break
        }
      }
    }
  }
}
