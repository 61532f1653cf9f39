internal import ByteCoding
internal import DataDirReading
internal import Environment
internal import EtcdMessages
internal import ProtoWire
internal import SchemaFormat

/// Estimates when entries were written, from the Lease objects that Kubernetes renews.
///
/// The log has no times: a request id only has the start time of the server. But the Lease objects
/// of the control plane have the time of their last renewal.
///
/// > Source: Kubernetes' `k8s.io/api/coordination/v1/generated.proto`, `LeaseSpec`, and
/// > `k8s.io/apimachinery/pkg/apis/meta/v1/generated.proto`, `MicroTime`.
struct LeaseClock: Sendable {
  /// Number of entries that are read, from the newest one back.
  private static let entryCountMax: UInt64 = 1 << 16

  /// Time of the newest renewal up to each requested index, in seconds since 1970.
  private(set) var seconds: [UInt64: Int64] = [:]

  /// Reads a log backwards until each index has a renewal.
  ///
  /// - Parameters:
  ///   - indexes: Raft indexes whose times are needed.
  ///   - log: The log.
  ///   - fileSystem: The file system of the log.
  ///   - progress: Told of the bytes read.
  /// - Throws: `FileError` if a segment cannot be read.
  /// - Complexity: O(*n*) in the entries after the lowest index, up to a limit
  init(
    at indexes: [UInt64],
    in log: WALDirectory,
    on fileSystem: any FileSystem,
    progress: any ProgressSink
  ) throws(FileError) {
    var open = Set(indexes)
    var found: [UInt64: Int64] = [:]
    guard let last = indexes.max() else { return }
    var entries = LogEntries(log, in: fileSystem)
    try entries.forEach(progress: progress) { entry, payload in
      guard entry.index <= last else { return true }
      guard last - entry.index < Self.entryCountMax else { return false }
      guard case .request(let request) = payload else { return true }
      let renewal = request.puts.lazy.compactMap { Self.renewal(in: $0.value.rawSpan) }.first
      guard let renewal else { return true }
      for index in open where entry.index <= index {
        found[index] = renewal
        open.remove(index)
      }
      return !open.isEmpty
    }
    seconds = found
  }

  /// Time of the last renewal in a value, in seconds since 1970; nil if the value is not a Lease.
  static func renewal(in value: RawSpan) -> Int64? {
    let magic = KubernetesObject.magic
    guard value.byteCount > magic.count,
      value.extracting(0..<magic.count).isEqual(to: magic.rawSpan),
      let object = KubernetesObject(recognizing: value), object.kind == "Lease"
    else { return nil }
    do throws(ProtoError) {
      // runtime.Unknown.raw, Lease.spec, LeaseSpec.renewTime, MicroTime.seconds
      var bytes = value.extracting(magic.count..<value.byteCount)
      for number: Int32 in [2, 2, 4] {
        guard let field = bytes.field(number, of: 0..<bytes.byteCount) else { return nil }
        bytes = bytes.extracting(field)
      }
      var reader = ProtoReader(bytes)
      while !reader.isAtEnd {
        let tag = try reader.tag(bytes)
        if tag.number == 1, tag.wireType == .varint {
          return Int64(bitPattern: try reader.varint(bytes))
        }
        try reader.skip(tag, bytes)
      }
    } catch { return nil }
    return nil
  }
}
