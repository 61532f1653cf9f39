package import BoltFormat
internal import ByteCoding
package import EtcdMessages
package import ProtoWire
package import SchemaFormat

// Decoders for callers that pass over damage, because the checks of its file report it.

extension ProtoMessage {
  /// Decodes a row or a record; nil if it is damaged.
  package init?(ifValid bytes: RawSpan) {
    do throws(ProtoError) { try self.init(decoding: bytes) } catch { return nil }
  }

  /// The same for bytes in an array.
  package init?(ifValid value: [UInt8]) { self.init(ifValid: value.rawSpan) }
}

extension KeyValueView {
  /// Finds the fields of a row; nil if it is damaged.
  package init?(ifValid bytes: RawSpan) {
    do throws(ProtoError) { try self.init(decoding: bytes) } catch { return nil }
  }
}

extension RevisionKey {
  /// Parses the key of a row; nil for other bytes.
  package init?(ifValid bytes: RawSpan) {
    do throws(RevisionKeyError) { try self.init(parsing: bytes) } catch { return nil }
  }
}

extension MemberRecord {
  /// Parses a member; nil if it is damaged.
  package init?(ifValid value: [UInt8]) {
    do throws(RecordError) { try self.init(parsing: value.rawSpan) } catch { return nil }
  }
}

extension PageHeader {
  /// Decodes the header of a page; nil if there are too few bytes.
  package init?(ifValid bytes: RawSpan) {
    do throws(BoltError) { try self.init(decoding: bytes) } catch { return nil }
  }
}
