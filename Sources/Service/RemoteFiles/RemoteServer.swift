internal import ByteCoding
package import Environment
internal import Synchronization
internal import SystemIO

/// What the far end of a connection offers.
package protocol RemoteService {
  /// The files; nothing can write through them.
  var files: any FileSystem { get }

  /// Prepares a source before its first request.
  func attach(_ source: String, progress: any ProgressSink)

  /// Freezes the files of a running member before the first of them is read.
  func hold(_ source: String, progress: any ProgressSink) throws

  /// Does some work on a path, and returns its result.
  func work(on path: String, _ order: [UInt8], progress: any ProgressSink) throws -> [UInt8]
}

/// The far end of a connection, on standard input and output.
package struct RemoteServer {
  private let service: any RemoteService
  private let pulse = Pulse()
  private var source = ""
  private var isHeld = false
  private var opened: [String: any ReadableFile] = [:]

  /// Creates the server.
  package init(_ service: any RemoteService) { self.service = service }

  /// Greets, and answers requests until the input ends.
  ///
  /// - Throws: `FileError` if the input is not that of a near end.
  package mutating func run(version: String) throws(FileError) {
    let input = try SequentialInput("-")
    _ = StandardStream.output.write(Array((RemoteFrame.greeting + version + "\n").utf8))
    SystemThread { [pulse] in pulse.beat() }?.detach()
    var received: [UInt8] = []
    while case let piece = try input.next(), !piece.isEmpty {
      received += piece
      do throws(PackedBytes.Fault) {
        while let request = try RemoteFrame(from: &received, byteCountMax: 1 << 16) {
          pulse.begin("", totalByteCount: 0)
          do { pulse.end(with: try answer(request)) } catch {
            pulse.end(with: RemoteFrame(.error) { $0.error(error) })
          }
        }
      } catch {
        throw .failed(path: "standard input", operation: "read", reason: error.message)
      }
    }
    guard received.isEmpty else {
      throw .failed(path: "standard input", operation: "read", reason: "it ends within a request")
    }
  }

  private mutating func answer(_ request: RemoteFrame) throws -> RemoteFrame {
    var (bytes, answer) = (PackedBytes(request.body), Packer())
    let (path, limit) = (try bytes.text(), PackedBytes.fileByteCountMax)
    guard path.hasPrefix("/"), !SequentialInput.isPipe(path) else {
      throw FileError.wrongKind(path: path, wanted: .other)
    }
    let isOfSource =
      [.attach, .work, .status].contains(request.kind) || request.kind == .list && path == source
    if !isHeld, !isOfSource {
      try service.hold(source, progress: pulse)
      isHeld = true
    }
    switch request.kind {
    case .attach:
      source = path
      service.attach(path, progress: pulse)
    case .work:
      answer.data(try service.work(on: path, try bytes.data(), progress: pulse))
      isHeld = isHeld || path == source
    case .status: answer.status(try service.files.status(path))
    case .list:
      let entries = try service.files.list(path)
      answer.count(entries.count)
      for entry in entries {
        answer.text(entry.name)
        answer.status(entry.status)
      }
    case .lockHolders:
      let holders = try service.files.lockHolders(of: path)
      answer.count(holders.count)
      for holder in holders { answer.flags(holder.mode == .exclusive) }
    case .open: answer.count(try file(path).byteCount)
    case .read:
      let offset = try bytes.count(atMost: limit)
      let wanted = try bytes.count(atMost: RemoteFrame.readByteCountMax)
      let found = try file(path).bytes(at: offset, byteCount: wanted)
      guard found.count == wanted else {
        throw FileError.interrupted(path: path, reason: "the file has become shorter")
      }
      answer.data(Array(found[..<Self.end(of: found)]))
    case .nextData:
      let file = try file(path)
      guard let range = try file.nextData(from: try bytes.count(atMost: file.byteCount)) else {
        break
      }
      answer.count(range.lowerBound)
      answer.count(min(range.upperBound, file.byteCount))
    case .progress, .answer, .error: throw bytes.fault("an answer comes as a request")
    }
    return RemoteFrame(.answer) { $0 = answer }
  }

  /// Returns the offset from which whole sectors have only zeros.
  private static func end(of bytes: [UInt8]) -> Int {
    var end = bytes.count
    while end > 0, bytes.rawSpan.isZero(max(end - 512, 0)..<end) { end = max(end - 512, 0) }
    return end
  }

  private mutating func file(_ path: String) throws(FileError) -> any ReadableFile {
    if let known = opened[path] { return known }
    let file = try service.files.open(path)
    opened[path] = file
    return file
  }
}

/// Reports the progress of a request each second, which also shows that the host is alive.
private final class Pulse: ProgressSink {
  /// The phase; nil between requests.
  private let phase = Mutex<(label: String, total: Int, done: Int)?>(nil)

  func begin(_ label: String, total: Int, in unit: ProgressUnit) {
    phase.withLock { $0 = (label, unit == .bytes ? total : 0, 0) }
  }

  func advance(by count: Int) { phase.withLock { $0?.done += count } }

  /// Sends the last frame of a request.
  func end(with frame: RemoteFrame) {
    phase.withLock { phase in
      phase = nil
      _ = StandardStream.output.write(frame.encoded)
    }
  }

  func beat() {
    while true {
      SystemThread.sleep(seconds: 1)
      phase.withLock { phase in
        guard let (label, total, done) = phase else { return }
        let frame = RemoteFrame(.progress) { packer in
          packer.text(label)
          packer.count(max(total, 0))
          packer.count(max(done, 0))
        }
        // Nobody waits for the work any more.
        if StandardStream.output.write(frame.encoded) != .written { ThisProcess.exit(0) }
      }
    }
  }
}
