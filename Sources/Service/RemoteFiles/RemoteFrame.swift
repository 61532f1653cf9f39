internal import ByteCoding
internal import Environment

/// A message between two hosts: its kind, its size in four bytes, and what a `Packer` has written.
///
/// The far end first sends a greeting. It then answers each request with any number of reports of
/// progress, and one answer or error. Both ends must be of one version, so nothing here is promised.
struct RemoteFrame {
  /// What a frame asks for, or brings.
  enum Kind: UInt8 {
    /// Names the source that the later paths lie in.
    case attach = 1
    /// The calls of `FileSystem` and `ReadableFile`.
    case status, list, lockHolders, open, read, nextData
    /// Asks for work on the files, of which only the result travels.
    case work
    /// A heartbeat of the remote side, with its progress.
    case progress
    /// The end of a request.
    case answer, error
  }

  let kind: Kind
  let body: [UInt8]

  /// The verb of `assay` that is the far end.
  static let verb = "remote"
  /// The greeting is this text, the version, and a line feed.
  static let greeting = "assay remote, protocol 1, version "
  /// Greatest number of bytes that one request reads.
  static let readByteCountMax = 4 << 20

  private static let headByteCount = 5

  init(_ kind: Kind, _ write: (inout Packer) -> Void = { _ in }) {
    var packer = Packer()
    write(&packer)
    (self.kind, body) = (kind, packer.bytes)
  }

  var encoded: [UInt8] {
    var head = Packer()
    head.fixed(UInt64(body.count) << 8 | UInt64(kind.rawValue), byteCount: Self.headByteCount)
    return head.bytes + body
  }

  /// Takes the first frame out of the bytes that have arrived; nil if it is not complete.
  init?(from bytes: inout [UInt8], byteCountMax: Int) throws(PackedBytes.Fault) {
    guard bytes.count >= Self.headByteCount else { return nil }
    var head = PackedBytes(Array(bytes[..<Self.headByteCount]))
    let word = try head.fixed(byteCount: Self.headByteCount)
    guard let kind = Kind(rawValue: UInt8(word & 0xff)), word >> 8 <= byteCountMax else {
      throw head.fault("a frame is unknown or too large")
    }
    let end = Self.headByteCount + Int(word >> 8)
    guard bytes.count >= end else { return nil }
    (self.kind, body) = (kind, Array(bytes[Self.headByteCount..<end]))
    bytes = Array(bytes[end...])
  }
}

extension Packer {
  mutating func status(_ status: FileStatus) {
    flags(status.kind == .file, status.kind == .directory)
    count(status.byteCount)
  }

  /// Appends an error; the near end knows the path.
  mutating func error(_ error: any Error) {
    switch error as? FileError {
    case .notFound: count(0)
    case .notPermitted: count(1)
    case .wrongKind(_, let wanted): count(wanted == .directory ? 2 : wanted == .file ? 3 : 4)
    case .failed(_, let operation, let reason):
      count(5)
      text(operation)
      text(reason)
    case let other:
      count(6)
      text(other?.message ?? "\(error)")
    }
  }
}

extension PackedBytes {
  /// The limit of a size that a host reports: 16 TiB.
  static let fileByteCountMax = 1 << 44

  mutating func status() throws(Fault) -> FileStatus {
    let flags = try flags()
    return FileStatus(
      kind: flags[0] ? .file : flags[1] ? .directory : .other,
      byteCount: try count(atMost: Self.fileByteCountMax)
    )
  }

  /// Reads a message, shortened and without control characters.
  mutating func sentence() throws(Fault) -> String { harmlessLine(try text().prefix(1_000)) }

  mutating func error(at path: String) throws(Fault) -> FileError {
    switch try count(atMost: 6) {
    case 0: .notFound(path: path)
    case 1: .notPermitted(path: path)
    case 2: .wrongKind(path: path, wanted: .directory)
    case 3: .wrongKind(path: path, wanted: .file)
    case 4: .wrongKind(path: path, wanted: .other)
    case 5: .failed(path: path, operation: try sentence(), reason: try sentence())
    case _: .interrupted(path: path, reason: try sentence())
    }
  }
}
