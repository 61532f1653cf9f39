/// Collects the whole body of a request.
package final class BodyReader: HTTPExchangeHandler {
  private let exchange: HTTPExchange
  private let byteCountMax: Int
  private let done: ([UInt8]) -> Void
  private var body: [UInt8] = []

  /// Creates a reader that cancels the exchange if the body is longer than `byteCountMax`.
  package init(
    _ exchange: HTTPExchange,
    byteCountMax: Int = 1 << 20,
    _ done: @escaping ([UInt8]) -> Void
  ) {
    (self.exchange, self.byteCountMax, self.done) = (exchange, byteCountMax, done)
  }

  package func received(_ bytes: [UInt8]) {
    guard body.count + bytes.count <= byteCountMax else { return exchange.cancel() }
    body += bytes
  }

  package func ended() { done(body) }
  package func cancelled() {}
}
