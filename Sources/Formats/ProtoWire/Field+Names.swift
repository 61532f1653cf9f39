internal import ByteCoding

/// Fields with the name of a user or a role.
///
/// Up to 3.6, etcd accepts any bytes as a name, and two names with other bytes are two users. A
/// `String` holds only Unicode, so each byte that is not UTF-8 is held as a private-use character.
///
/// > Source: formats.md §10; the generated `Unmarshal` of gogo/protobuf does not check strings.
extension Field {
  /// Describes a name, which is written unless it is empty.
  package static func name(_ number: Int32, _ name: String, _ path: Path<String>) -> Self {
    Self(number: number, name: name, shape: .scalar(.lengthDelimited), scalar: String.self) {
      (message, tag, reader, bytes) throws(ProtoError) in
      try tag.expect(.lengthDelimited)
      message[keyPath: path] = String(nameBytes: try [UInt8](from: &reader, bytes))
    } write: { message, writer in
      let value = message[keyPath: path]
      if !value.isEmpty { writer.field(number, value.nameBytes) }
    }
  }

  /// Describes repeated names.
  package static func names(_ number: Int32, _ name: String, _ path: Path<[String]>) -> Self {
    Self(
      number: number,
      name: name,
      shape: .scalar(.lengthDelimited),
      scalar: String.self,
      isRepeated: true
    ) {
      (message, tag, reader, bytes) throws(ProtoError) in
      try tag.expect(.lengthDelimited)
      message[keyPath: path].append(String(nameBytes: try [UInt8](from: &reader, bytes)))
    } write: { message, writer in
      for value in message[keyPath: path] { writer.field(number, value.nameBytes) }
    }
  }
}

extension String {
  /// The private-use characters that stand for the bytes 0x80 to 0xff.
  private static var escapes: ClosedRange<UInt32> { 0x10_fe80...0x10_feff }
  /// The byte with which these characters begin in UTF-8.
  private static var escapeLead: UInt8 { 0xf4 }

  /// Creates a name from any bytes; ``nameBytes`` returns them.
  ///
  /// - Complexity: O(*n*)
  package init(nameBytes bytes: [UInt8]) {
    if !bytes.contains(Self.escapeLead), let text = String(validating: bytes, as: UTF8.self) {
      self = text
      return
    }
    self.init()
    for byte in bytes {
      let escape = Unicode.Scalar(Self.escapes.lowerBound & ~0xff | UInt32(byte))
      unicodeScalars.append((byte < 0x80 ? nil : escape) ?? Unicode.Scalar(byte))
    }
  }

  /// The bytes of a name, as they are in the log and in the database.
  ///
  /// - Complexity: O(*n*)
  package var nameBytes: [UInt8] {
    guard utf8.contains(Self.escapeLead) else { return Array(utf8) }
    return unicodeScalars.flatMap { scalar in
      Self.escapes.contains(scalar.value)
        ? [UInt8(truncatingIfNeeded: scalar.value)] : Array(scalar.utf8)
    }
  }
}
