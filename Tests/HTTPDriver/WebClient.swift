internal import ByteCoding
package import Networking

/// Sends HTTP requests to one server; its event loop runs while a test waits.
package final class WebClient {
  /// A response, as far as it has arrived.
  package final class Response: HTTPResponseHandler {
    package private(set) var status = 0
    package private(set) var fields: [HTTPField] = []
    package private(set) var isEnded = false
    package fileprivate(set) var call: HTTPCall?
    private var body: [UInt8] = []

    package var text: String { String(decoding: body, as: UTF8.self) }

    package func responded(_ status: Int, _ fields: [HTTPField]) {
      (self.status, self.fields) = (status, fields)
    }

    package func received(_ bytes: [UInt8]) { body += bytes }
    package func ended(_ error: NetworkError?) { isEnded = true }
  }

  /// A condition did not hold for two minutes.
  package struct Timeout: Error {}

  /// `NAME:PASSWORD` for the next requests; nil for none.
  package var login: String?
  private let loop: EventLoop
  private let client: HTTPClient
  private let address: ServerAddress

  /// Waits until an etcd server is healthy.
  package init(_ url: String) throws {
    loop = try EventLoop()
    var options = HTTPClientOptions()
    (options.keptConnectionCountMax, options.connectMilliseconds) = (0, 120_000)
    client = HTTPClient(loop, options)
    address = try ServerAddress(parsing: url)
    try wait { try send("GET /health").status == 200 }
  }

  /// Sends `METHOD TARGET`, perhaps followed by a form or JSON, and waits for the whole response.
  @discardableResult
  package func send(_ line: String) throws -> Response {
    let response = try open(line)
    try wait { response.isEnded }
    return response
  }

  /// Sends a request, and waits for the head of the response.
  package func open(_ line: String) throws -> Response {
    let words = line.split(separator: " ", maxSplits: 2).map(String.init) + [""]
    let type = words[2].hasPrefix("{") ? "application/json" : Form.contentType
    var fields = [HTTPField("content-type", type)]
    if let login {
      fields.append(HTTPField("authorization", "Basic " + Base64.encode(Array(login.utf8))))
    }
    let (request, response) = (HTTPRequest(words[0], words[1], fields: fields), Response())
    response.call = client.send(request, to: address, body: Array(words[2].utf8), response)
    try wait { response.status != 0 || response.isEnded }
    return response
  }

  /// Runs the event loop until a condition holds.
  package func wait(until condition: () throws -> Bool) throws {
    let deadline = loop.now + 120_000
    while try !condition() {
      guard loop.now < deadline else { throw Timeout() }
      loop.after(milliseconds: 5, loop.stop)
      loop.run()
    }
  }
}
