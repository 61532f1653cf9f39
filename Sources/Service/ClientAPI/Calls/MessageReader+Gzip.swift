internal import EtcdMessages
package import GRPCFormat
internal import Inflating
package import Networking

extension MessageReader {
  /// Creates the reader of a call's requests, which may be compressed with gzip.
  ///
  /// Responses are never compressed; every client accepts that.
  package init(for request: HTTPRequest, byteCountMax: Int) {
    self.init(byteCountMax: byteCountMax, encoding: request["grpc-encoding"], gunzip: Self.gunzip)
  }

  private static func gunzip(_ packed: ArraySlice<UInt8>, _ byteCountMax: Int) throws(RPCError)
    -> [UInt8]
  {
    var message: [UInt8] = []
    do throws(InflateError) {
      let inflater = try Inflater(.gzip)
      var (input, output) = (packed, [UInt8](repeating: 0, count: 32 << 10))
      while message.count <= byteCountMax {
        let (count, hasEnded) = try inflater.unpack(&input, into: &output)
        message += output[..<count]
        guard hasEnded || count > 0 else { throw .damaged("unexpected EOF") }
        if hasEnded, input.isEmpty { break }
        if hasEnded { inflater.reset() }
      }
    } catch {
      switch error {
      case .unsupported(let reason): throw RPCError(.unimplemented, "grpc: gzip: \(reason)")
      case .damaged(let reason):
        throw RPCError(.internal, "grpc: failed to decompress the received message: \(reason)")
      }
    }
    guard message.count <= byteCountMax else {
      throw RPCError(
        .resourceExhausted,
        "grpc: received message after decompression larger than max \(byteCountMax)"
      )
    }
    return message
  }
}
