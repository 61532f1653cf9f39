internal import ByteCoding
internal import DataDirCheck
internal import DataDirReading
package import Environment
package import EtcdMessages
internal import ProtoWire
internal import SnapFormat
package import StoreV2

/// The snapshot and WAL entries that are needed to rebuild the v2 store at a raft index.
///
/// No database has the keys of the v2 API. A server gets them from its newest snapshot file and the
/// entries after it, so a WAL that begins later needs a snapshot with both.
package struct V2History: Sendable {
  /// The v2 store of the newest snapshot at or before that index.
  package private(set) var snapshot = V2LiveStore()
  /// The later v2 requests and changes of the cluster, in order; none unless the API is used.
  package private(set) var requests: [EntryPayload] = []
  /// Whether any file shows a client of the v2 API.
  package let isUsed: Bool
  /// Number of clients' keys in the snapshot if no request follows; otherwise nil.
  package var keyCount: Int? { requests.isEmpty ? snapshot.nodes.customLeafCount : nil }
  /// Whether the API is in use, and the result may differ from the store that etcd had.
  ///
  /// The WAL then has a gap after the snapshot, or a request whose outcome is not known.
  package private(set) var mayDiffer = false
  /// Whether v2 usage is unknown, because the snapshots and the start of the WAL are lost.
  package private(set) var isUnknown = false

  /// Loads the newest snapshot, and collects the later v2 requests up to `index`.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  /// - Complexity: O(*n*) in the bytes of the WALs after that snapshot, if they have such requests
  package init(of related: RelatedSources, through index: UInt64) throws {
    let all = related.logs
    isUsed = try related.usesV2()
    let sources = isUsed ? all.filter { $0.report?.origin?.isConnected != false } : [related.own]
    var applied: UInt64 = 0
    for source in sources {
      if let found = try source.v2Snapshot(upTo: index), found.index > applied {
        (snapshot, applied) = found
      }
    }
    let minor = related.own.report?.facts.minor ?? 5
    snapshot.rules.updatesDirectories = minor < 5
    isUnknown = try !isUsed && index > 0 && minor < 6 && !all.contains { try $0.showsV2Use() }
    guard isUsed, applied < index else { return }
    var (open, found) = ([applied + 1...index], [UInt64: EntryPayload]())
    for source in sources where !open.isEmpty {
      let log = try source.log()
      // The member's own entries count unless a later leader has overwritten them.
      let end =
        try source === related.own
        ? related.firstOverwrittenIndex() ?? .max
        : max(log.committed.upperBound, (source.consistentIndex ?? 0) &+ 1)
      let runs = log.runs.flatMap { $0.subtracting([end ... .max]) }.merged()
      try source.forEachEntry(from: applied) { entry, data in
        guard open.holds(entry.index), runs.holds(entry.index),
          log.term(at: entry.index) == entry.term
        else { return }
        found[entry.index] = EntryPayload(forV2Store: entry, data)
      }
      open = open.flatMap { $0.subtracting(runs) }
    }
    requests = found.sorted { $0.key < $1.key }.map(\.value)
    // Our replay turns invalid UTF-8 into U+FFFD. etcd does that only when it saves a snapshot.
    mayDiffer =
      !open.isEmpty
      || requests.contains { $0.v2Request?.prevValue.unicodeScalars.contains("\u{FFFD}") == true }
  }
}

extension RelatedSources {
  /// Returns whether any file shows that a client has written with the v2 API.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  package func usesV2() throws -> Bool { try logs.contains { try $0.usesV2() } }
}

extension EntryPayload {
  fileprivate var v2Request: V2Request? {
    if case .v2(let request) = self { return request }
    if case .request(let outer) = self, case .v2(let request) = outer.request { return request }
    return nil
  }

  /// Whether it writes a client's key of the v2 API.
  var isV2Write: Bool {
    guard let v2Request, ["PUT", "POST"].contains(v2Request.method) else { return false }
    return !v2Request.path.utf8.starts(with: "/0/".utf8)
  }
}

extension SourceReader {
  /// Returns whether a snapshot file or an entry shows that a client has written with the v2 API.
  ///
  /// A health check reads through the WAL (`QGET`), also if no client uses that API.
  package func usesV2() throws -> Bool {
    if report?.parts?.snap?.hasV2Keys == true { return true }
    let mayHaveWrites = isFar || report?.parts?.wal?.clientV2Requests.isEmpty == false
    if mayHaveWrites, try log().hasV2Writes { return true }
    return hasV2KeyInDamagedSnapshot
  }

  /// Returns whether its files can show v2 keys: it has a readable snapshot, or the whole WAL.
  fileprivate func showsV2Use() throws -> Bool {
    if report?.parts?.snap?.candidates.contains(where: { $0.store != nil }) == true { return true }
    if isFar, report?.parts?.snap?.loaded?.membership != nil { return true }
    guard let wal = report?.parts?.wal else { return false }
    return try wal.firstIndex == 1
      || wal.snapshots.allSatisfy { $0.snapshot.index == 0 } && !log().runs.isEmpty
  }

  /// Whether a damaged snapshot file contains the path of a v2 key.
  private var hasV2KeyInDamagedSnapshot: Bool {
    guard !isFar, let snap = report?.parts?.snap, let folder = layout.snap?.path else {
      return false
    }
    for file in snap.files where file.byteCount <= SnapFile.byteCountMax {
      switch (file.fault, file.kind) {
      case (.file, _), (.store, _), (_, .broken): break
      case (_, _): continue
      }
      let path = "\(folder)/\(file.name)"
      // etcd does not need this file, so a read error must not stop the repair.
      let read = Result { try fileSystem.contents(of: path, byteCountMax: SnapFile.byteCountMax) }
      if case .success(let bytes) = read, bytes.contains(Array(#""Path":"/1/"#.utf8)) {
        return true
      }
    }
    return false
  }

  /// Returns the store of the newest snapshot file that can be read and is not newer than an index.
  fileprivate func v2Snapshot(upTo index: UInt64) throws(FileError) -> (
    store: V2LiveStore, index: UInt64
  )? {
    guard let snap = report?.parts?.snap, let folder = layout.snap?.path else { return nil }
    let paths = snap.candidates.compactMap { file -> String? in
      // Of the files on another host only the names are known.
      guard file.fault == nil, case .snapshot(_, let named) = file.kind,
        (isFar ? named : file.metadata?.index ?? .max) <= index
      else { return nil }
      return "\(folder)/\(file.name)"
    }
    return try fileSystem.v2Snapshot(among: paths, upTo: index)
  }
}

extension FileSystem {
  /// Returns the v2 store of the first snapshot file that decodes and is not newer than an index.
  ///
  /// - Throws: `FileError` if a file cannot be read.
  package func v2Snapshot(among paths: [String], upTo index: UInt64) throws(FileError) -> (
    store: V2LiveStore, index: UInt64
  )? {
    for path in paths {
      let bytes = try contents(of: path, byteCountMax: SnapFile.byteCountMax)
      do {
        let snapshot = try SnapFile(decoding: bytes.rawSpan).snapshot
        let (data, last) = (snapshot.data ?? [], snapshot.metadata.index)
        if last <= index { return (try V2LiveStore(recovering: data.rawSpan), last) }
      } catch {
        // Like a server, try the next older snapshot.
        continue
      }
    }
    return nil
  }
}
