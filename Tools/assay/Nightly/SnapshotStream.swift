internal import ByteCoding
internal import ClientEngine
internal import ClientTransport
internal import DataDirCheck
internal import DataDirReading
internal import Environment
internal import EtcdMessages
internal import GRPCFormat
internal import ProtoWire
internal import SystemIO
internal import Unpacking

/// The database of a running member, as its server sends it to `etcdctl snapshot save`.
struct SnapshotStream {
  private let endpoint: String
  private let runner: ClientRunner
  private let timeoutMilliseconds: Int64
  private let progress: any ProgressSink

  /// Prepares the connection.
  init(_ endpoint: String, _ arguments: ParsedArguments, _ progress: any ProgressSink) throws {
    guard !endpoint.contains(",") else {
      throw UsageError("--endpoints takes one URL: that of the member whose directory is verified")
    }
    (self.endpoint, self.progress) = (endpoint, progress)
    runner = try arguments.clientRunner([endpoint], catchesSignals: false)
    timeoutMilliseconds = try arguments.timeoutMilliseconds()
  }

  /// Freezes the member at a path, with the database of the stream in the place of its file.
  func freeze(_ path: String, walDirectory: String?) throws {
    let layout = try DataDirLayout(path, walDirectory: walDirectory, on: userFiles)
    guard layout.kind == .dataDir, let own = try ClusterRecords.ownID(layout, on: userFiles) else {
      throw UnreadableInput("\(shown(path)): --endpoints needs a data directory with its WAL")
    }
    let client = runner.connect(count: 1)[0]
    let status: StatusResponse
    switch runner.call(StatusRequest(), with: client) {
    case .success(let answer): status = answer
    case .failure(let failure): throw error(failure.error.message)
    }
    guard let id = status.header?.memberID, id == own else {
      let other = hexadecimal(status.header?.memberID ?? 0)
      throw error("it is member \(other), but \(shown(path)) belongs to \(hexadecimal(own))")
    }
    try frozenFiles.freeze(layout, progress: progress) {
      try receive(from: client, size: status.dbSize, keepsDigest: false)
    }
  }

  /// Returns the backup of a database of about this size, in a temporary file.
  func backup(size: Int64) throws -> any ReadableFile {
    try receive(from: runner.connect(count: 1)[0], size: size, keepsDigest: true)
  }

  /// Returns the database, with or without the SHA-256 that follows it.
  private func receive(from client: ClientCore, size: Int64, keepsDigest: Bool) throws
    -> any ReadableFile
  {
    let byteCount = Int(clamping: min(max(size, 0), 1 << 50))
    let scratch = try AnonymousFile()
    try scratch.requireRoom(for: byteCount)
    progress.begin("snapshot", totalByteCount: byteCount)
    var (offset, ending) = (0, Result<Void, any Error>?.none)
    let stream = client.open(RPCMethod.snapshotPath) { [progress] outcome in
      do {
        switch outcome {
        case .message(let bytes):
          let blob = try SnapshotResponse(decoding: bytes.rawSpan).blob
          try scratch.write(blob.rawSpan, at: offset)
          offset += blob.count
          progress.advance(byteCount: blob.count)
        case .ended(let failure?): throw error(failure.error.message)
        case .ended(nil): ending = ending ?? .success(())
        }
      } catch {
        ending = ending ?? .failure(error)
      }
    }
    defer { stream.cancel() }
    stream.send(SnapshotRequest().encoded(as: .google))
    stream.finish()
    while ending == nil {
      let before = offset
      runner.wait(milliseconds: timeoutMilliseconds) { ending != nil }
      if ending == nil, offset == before { throw error("the snapshot stream has stalled") }
    }
    try ending?.get()
    let audit = try BackupAudit(try scratch.finish(byteCount: offset), progress: progress)
    guard audit.verdict == .sealed else { throw error("the snapshot does not match its SHA-256") }
    return try scratch.finish(byteCount: keepsDigest ? offset : audit.databaseByteCount)
  }

  private func error(_ text: String) -> UnreadableInput { UnreadableInput("\(endpoint): \(text)") }
}
