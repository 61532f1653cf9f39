internal import ByteCoding
internal import Networking
internal import ProtoWire

// What other members send may be anything; what cannot be read counts as no answer.

extension ProtoMessage {
  /// Decodes a message; nil if the bytes are not valid.
  init?(received bytes: [UInt8]) {
    do throws(ProtoError) { try self.init(decoding: bytes.rawSpan) } catch { return nil }
  }
}

extension JSONValue {
  /// Parses JSON; nil if the bytes are not valid.
  init?(received bytes: [UInt8]) {
    do throws(JSONError) { try self.init(parsing: bytes.rawSpan) } catch { return nil }
  }
}

extension ServerAddress {
  /// Reads a peer URL; nil if it is not valid.
  init?(peerURL: String) {
    do throws(NetworkError) { try self.init(parsing: peerURL) } catch { return nil }
  }
}
