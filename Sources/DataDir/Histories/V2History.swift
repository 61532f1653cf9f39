internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
internal import Environment
package import EtcdMessages
internal import ProtoWire
internal import SnapFormat
package import StoreV2

/// The v2 store after an entry, from the snapshot files and WALs of one history.
///
/// No database has the keys of the v2 API. A server gets them from its newest snapshot file and the
/// entries after it, so a WAL that begins later needs a snapshot with both.
package struct V2History {
  /// The store.
  package private(set) var store = V2LiveStore()
  /// Number of its keys that clients have stored.
  package var keyCount: Int { store.nodes.customLeafCount }
  /// Whether clients use the v2 API, and some entry since the snapshot cannot be read.
  package private(set) var mayLackRequests = false

  /// Applies the v2 requests up to an entry to the newest snapshot before it.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  /// - Complexity: O(*n*) in the bytes of the WALs after that snapshot, if they have such requests
  package init(of lineage: Lineage, through index: UInt64) throws {
    let all = [lineage.own] + lineage.relatives.filter { $0.use == .everything }.map(\.source)
    let isUsed = all.contains(where: \.usesV2)
    let sources = isUsed ? all.filter { $0.report?.origin?.isConnected != false } : [lineage.own]
    var applied: UInt64 = 0
    for source in sources {
      if let found = try source.v2Snapshot(upTo: index), found.index > applied {
        (store, applied) = found
      }
    }
    guard isUsed, applied < index else { return }
    var (open, requests) = ([applied + 1...index], [UInt64: V2Request]())
    for source in sources where !open.isEmpty {
      let log = try source.log()
      // The member's own entries count unless a later leader has overwritten them.
      let end =
        try source === lineage.own
        ? lineage.firstOverwrittenIndex() ?? .max
        : max(log.committed.upperBound, (source.consistentIndex ?? 0) &+ 1)
      let runs = log.runs.flatMap { $0.subtracting([end ... .max]) }.merged()
      try source.forEachEntry(from: applied) { entry, data in
        guard open.holds(entry.index), runs.holds(entry.index),
          log.term(at: entry.index) == entry.term
        else { return }
        requests[entry.index] = V2Request(of: entry, data)
      }
      open = open.flatMap { $0.subtracting(runs) }
    }
    mayLackRequests = !open.isEmpty
    for (_, request) in requests.sorted(by: { $0.key < $1.key }) {
      _ = store.apply(request, now: V2Time(unixNanoseconds: request.time))
    }
  }
}

extension V2Request {
  /// Decodes the v2 request of an entry; nil if it has none.
  package init?(of entry: EntryView, _ data: RawSpan) {
    // The method of a v2 request has the same field as a v2 request inside another one.
    guard entry.type == .normal, LoggedWrite.requestField(of: data) == 2 else { return nil }
    var request = V2Request(ifValid: data.array())
    if case .v2(let inner) = InternalRaftRequest(ifValid: data.array())?.request { request = inner }
    guard let request else { return nil }
    self = request
  }
}

extension Witnesses {
  /// Whether a snapshot file or an entry shows a client of the v2 API.
  fileprivate var usesV2: Bool {
    report?.parts?.wal?.clientV2Requests.isEmpty == false
      || report?.parts?.snap?.candidates.contains { $0.store?.customLeafCount ?? 0 > 0 } == true
  }

  /// Returns the store of the newest snapshot file that can be read and is not newer than an index.
  fileprivate func v2Snapshot(upTo index: UInt64) throws(FileError) -> (
    store: V2LiveStore, index: UInt64
  )? {
    guard let snap = report?.parts?.snap, let folder = layout.snap?.path else { return nil }
    for file in snap.candidates where file.fault == nil && file.metadata?.index ?? .max <= index {
      let bytes = try fileSystem.contents(
        of: "\(folder)/\(file.name)",
        byteCountMax: SnapFile.byteCountMax
      )
      do {
        let data = try SnapFile(decoding: bytes.rawSpan).snapshot.data ?? []
        return (try V2LiveStore(recovering: data.rawSpan), file.metadata?.index ?? 0)
      } catch {
        continue
      }
    }
    return nil
  }
}
