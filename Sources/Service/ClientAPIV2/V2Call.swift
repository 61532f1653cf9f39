internal import ByteCoding
internal import Networking
internal import StoreV2

/// An error that the client receives as `{"message":…}`.
struct V2Refusal: Error {
  let status: Int
  let message: String

  init(_ status: Int, _ message: String) { (self.status, self.message) = (status, message) }
}

/// A request to the v2 API whose body has arrived.
///
/// > Source: wire.md §14.
final class V2Call {
  let exchange: HTTPExchange
  let body: [UInt8]
  /// Header fields of the response.
  var fields: [HTTPField]
  private let clusterID: UInt64

  init(_ exchange: HTTPExchange, _ body: [UInt8], _ fields: [HTTPField], clusterID: UInt64) {
    (self.exchange, self.body, self.fields, self.clusterID) = (exchange, body, fields, clusterID)
  }

  var request: HTTPRequest { exchange.request }
  var method: String { request.method }
  var isWrite: Bool { method != "GET" && method != "HEAD" }

  /// The type of the body in lower case, without parameters.
  var contentType: String {
    (request["content-type"] ?? "").prefix { $0 != ";" && $0 != " " }.lowercased()
  }

  private struct WrongMethod: Error { let allowed: [String] }

  /// Throws unless the request has one of some methods.
  func allow(_ methods: String...) throws {
    guard methods.contains(method) else { throw WrongMethod(allowed: methods) }
  }

  /// Reads a value from a body of JSON.
  func decode<Value>(_ read: (JSONValue) throws -> Value) throws(V2Refusal) -> Value {
    let body = body
    do { return try read(JSONValue(parsing: body.rawSpan)) } catch {
      throw V2Refusal(400, "Invalid JSON in request body.")
    }
  }

  // MARK: Responses

  /// Adds the id of the cluster to the response.
  func nameCluster() { fields.append(HTTPField("x-etcd-cluster-id", String(clusterID, radix: 16))) }

  /// Calls `body`, and responds with the error if it throws.
  func attempt(_ body: () throws -> Void) {
    do { try body() } catch { fail(error) }
  }

  /// Responds with an error.
  func fail(_ error: any Error) {
    switch error {
    case let error as V2Error:
      fields.append(HTTPField("x-etcd-index", "\(error.index)"))
      send(error.code.httpStatus, error.encoded + "\n".utf8)
    case let error as V2Refusal:
      send(error.status, JSONValue.fields(["message": .string(error.message)]).goEncoded)
    case let error as V2AuthError: fail(V2Refusal(error.httpStatus, error.message))
    case let error as WrongMethod:
      fields.append(HTTPField("allow", error.allowed.joined(separator: ",")))
      send(405, text: "Method Not Allowed\n")
    default: fail(V2Refusal(500, "Internal Server Error"))
    }
  }

  /// Responds with one line of JSON.
  func send(_ status: Int, line value: JSONValue) { send(status, value.goEncoded + "\n".utf8) }

  /// Responds with plain text.
  func send(_ status: Int, text: String) {
    if status >= 400 { fields.append(HTTPField("x-content-type-options", "nosniff")) }
    send(status, Array(text.utf8), type: "text/plain; charset=utf-8")
  }

  /// Sends the whole response.
  func send(_ status: Int, _ body: [UInt8] = [], type: String? = "application/json") {
    if let type { fields.append(HTTPField("content-type", type)) }
    if method == "HEAD" { fields.append(HTTPField("content-length", "\(body.count)")) }
    exchange.respond(status, fields)
    if method != "HEAD" { exchange.write(body) }
    exchange.finish()
  }

  /// Sends the client to another path, with the same query.
  func redirect(to path: String) {
    let query = request.query.isEmpty ? "" : "?" + request.query
    fields.append(HTTPField("location", Form.escaped(path) + query))
    send(301, type: nil)
  }
}
