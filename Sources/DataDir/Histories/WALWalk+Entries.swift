internal import DataDirReading
package import Environment
package import EtcdMessages
internal import ProtoWire
internal import WALFormat

extension WALWalk {
  /// Calls a body with each entry that can be read and its data, also if it was overwritten later.
  ///
  /// It stops after the first entry at which `isDone` returns true.
  package func forEachEntry(
    progress: any ProgressSink,
    until isDone: () -> Bool = { false },
    _ body: (EntryView, RawSpan) -> Void
  ) throws(FileError) {
    _ = try forEach(progress: progress) { _, step, window in
      guard case .record(let record) = step, record.kind == .entry else { return true }
      let bytes = window.extracting(record.data ?? 0..<0)
      do throws(ProtoError) {
        let entry = try EntryView(decoding: bytes)
        body(entry, bytes.extracting(entry.data ?? 0..<0))
      } catch {
        return true
      }
      return !isDone()
    }
  }

  /// Calls a body with each key that a write of these entries names.
  func forEachWrittenKey(
    progress: any ProgressSink = SilentProgress(),
    until isDone: () -> Bool = { false },
    _ body: (RawSpan) -> Void
  )
    throws(FileError)
  {
    try forEachEntry(progress: progress, until: isDone) { _, data in
      LoggedWrite.visit(data) { write in
        switch write {
        case .put(let key, _, _), .update(let key), .deletion(let key): body(data.extracting(key))
        case .deletions: break
        }
      }
    }
  }
}
