package import EtcdMessages
internal import ProtoWire

extension EntryPayload {
  /// Decodes an entry that can change the v2 store; nil for any other.
  package init?(forV2Store entry: EntryView, _ data: RawSpan) {
    // Field 2 is a v2 request or its method; 1300 and 1301 set the version and a member's attributes.
    guard entry.type != .normal || [2, 1300, 1301].contains(LoggedWrite.requestField(of: data))
    else { return nil }
    do throws(ProtoError) { self = try Self(decoding: data, type: entry.type) } catch { return nil }
  }
}
