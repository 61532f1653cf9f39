internal import ByteCoding
package import EtcdMessages
package import ProtoWire

extension Entry {
  /// Whether the entry is a membership change.
  package var isConfChange: Bool { type == .confChange || type == .confChangeV2 }

  /// Decodes the entry's membership change, converted to the second version.
  ///
  /// - Returns: Nil if the entry is not a membership change.
  package func decodedConfChange() throws(ProtoError) -> ConfChangeV2? {
    let data = data ?? []
    switch type {
    case .confChange: return ConfChangeV2(try ConfChange(decoding: data.rawSpan))
    case .confChangeV2: return try ConfChangeV2(decoding: data.rawSpan)
    default: return nil
    }
  }

  /// Creates an entry that proposes a membership change of the first version.
  package static func proposing(_ change: ConfChange, as encoding: WireGeneration = .google)
    -> Entry
  {
    Entry(proposing: change.encoded(as: encoding), type: .confChange)
  }

  /// Creates an entry that proposes a membership change of the second version.
  package static func proposing(_ change: ConfChangeV2) -> Entry {
    Entry(proposing: change.encoded(as: .google), type: .confChangeV2)
  }
}
