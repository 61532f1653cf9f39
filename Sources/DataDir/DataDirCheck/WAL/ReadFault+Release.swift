internal import ProtoWire
internal import WALFormat

extension ReadFault {
  /// How a server reacts to the fault.
  package enum Reading: Equatable, Sendable {
    /// An unexpected end; `wal.Repair` cuts it off if it is in the last segment.
    case unexpectedEnd
    /// An error that the server does not repair.
    case error(String)
    /// A panic.
    case panic(String)
  }

  /// Returns how a server of a release reacts to the fault.
  package func reading(_ release: StartRelease, isLast: Bool) -> Reading {
    switch self {
    case .unexpectedEnd: .unexpectedEnd
    case .beyondEnd(let byteCount, let remaining):
      Self.isTorn(byteCount, remaining, release)
        ? .unexpectedEnd : .error("wal: max entry size limit exceeded")
    case .malformed(.truncated, _) where release.line < .v3_7: .unexpectedEnd
    case .malformed(let error, let isTorn):
      isTorn && isLast ? .unexpectedEnd : .error(error.goText(release))
    case .checksum(let isTorn): isTorn && isLast ? .unexpectedEnd : .error("walpb: crc mismatch")
    case .chain: .error(release.line >= .v3_6 ? "walpb: crc mismatch" : "wal: crc mismatch")
    case .unknownType(let type):
      // 3.7 prints a pointer to the number instead of the number.
      .error(release.line < .v3_7 ? "unexpected block type \(type)" : "unexpected block type")
    case .undecodableMessage: .panic("unmarshal should never fail")
    }
  }

  /// Whether a frame that extends beyond the end of the segment counts as a torn write.
  private static func isTorn(
    _ byteCount: UInt64,
    _ remaining: Int,
    _ release: StartRelease
  ) -> Bool {
    switch release.longFrames {
    case .areTorn: true
    // The limit includes the frame header.
    case .areRefused: byteCount <= UInt64(remaining + FrameHeader.byteCount)
    case .areRefusedFrom10MiB: byteCount < 10 << 20
    }
  }
}

extension ProtoError {
  /// Beginning of the servers' decoding error.
  ///
  /// Up to 3.6 it depends on the name of the message, and on whether a field is one of the message's,
  /// which are numbered from 1 to `fieldCount`.
  package func goText(
    _ release: StartRelease,
    message: String = "Record",
    fieldCount: Int32 = 3
  ) -> String {
    guard release.line < .v3_7 else { return "proto:" }
    return switch self {
    case .truncated: "unexpected EOF"
    case .varintOverflow: "proto: integer overflow"
    case .negativeLength: "proto: negative length found during unmarshaling"
    case .illegalFieldNumber(_, let number): "proto: \(message): illegal tag \(number)"
    case .illegalWireType(_, let field, let wireType):
      "proto: \(field <= fieldCount ? "wrong wireType =" : "illegal wireType") \(wireType)"
    case .unexpectedEndGroup: "proto: \(message): wiretype end group for non-group"
    case .wrongWireType(_, _, _, let found): "proto: wrong wireType = \(found.rawValue)"
    case .tooDeep, .unknownKind: "proto:"
    }
  }
}
