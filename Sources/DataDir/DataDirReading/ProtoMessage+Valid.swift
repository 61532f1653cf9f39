internal import ByteCoding
package import ProtoWire

extension ProtoMessage {
  /// Decodes a row or a record; nil if it is damaged, which the checks of its file report.
  package init?(ifValid value: [UInt8]) {
    do throws(ProtoError) { try self.init(decoding: value.rawSpan) } catch { return nil }
  }
}
