internal import EtcdMessages
internal import Networking
internal import ProtoWire
internal import SnapFormat
internal import StoreV2

/// A request to `/v2/keys` with valid parameters.
///
/// > Source: wire.md §14, Keys.
struct KeyRequest {
  /// The request to the store, without its expiration.
  private(set) var request = V2Request()
  /// Seconds that the node lives; nil for no limit.
  private(set) var ttl: UInt64?
  /// Whether the response to a successful PUT or POST has no nodes.
  private(set) var omitsNodes = false
  private let form: Form

  private static let names: Set = [
    "value", "ttl", "dir", "prevValue", "prevIndex", "prevExist", "recursive", "sorted", "wait",
    "waitIndex", "quorum", "stream", "refresh", "noValueOnSuccess",
  ]

  /// Reads the parameters; those in the body hide those in the query.
  init(_ key: String, _ call: V2Call) throws(V2Error) {
    let hasForm = ["PUT", "POST"].contains(call.method) && call.contentType == Form.contentType
    let parameters = (hasForm ? call.body : []) + "&\(call.request.query)".utf8
    do { form = try Form(decoding: parameters, names: Self.names) } catch {
      throw V2Error(.invalidForm, cause: "invalid URL escape \"\(error.text)\"")
    }
    (request.method, request.path) = (call.method, V2Path.clean(V2Path.keys + key))
    (request.val, request.prevValue) = (form["value"] ?? "", form["prevValue"] ?? "")
    request.prevIndex = try number("prevIndex", or: .invalidIndex) ?? 0
    request.since = try number("waitIndex", or: .invalidIndex) ?? 0
    let switches: KeyValuePairs<String, WritableKeyPath<V2Request, Bool>> = [
      "recursive": \.recursive, "sorted": \.sorted, "wait": \.wait, "dir": \.dir,
      "quorum": \.quorum, "stream": \.stream,
    ]
    for (name, field) in switches { request[keyPath: field] = try bool(name) ?? false }
    if request.wait, call.method != "GET" {
      throw V2Error(.invalidField, cause: #""wait" can only be used with GET requests"#)
    }
    if form["prevValue"] == "" {
      throw V2Error(.prevValueRequired, cause: #""prevValue" cannot be empty"#)
    }
    omitsNodes = try bool("noValueOnSuccess") == true && ["PUT", "POST"].contains(call.method)
    if form["ttl"] != "" { ttl = try number("ttl", or: .invalidTTL) }
    request.prevExist = try bool("prevExist", quote: "")
    request.refresh = try bool("refresh", quote: "")
    if request.refresh == true {
      guard request.val.isEmpty else {
        throw V2Error(.refreshWithValue, cause: "A value was provided on a refresh")
      }
      guard ttl != nil else { throw V2Error(.refreshWithoutTTL, cause: "No TTL value set") }
    }
    if request.quorum, call.method == "GET" { request.method = "QGET" }
  }

  private func number(_ name: String, or code: V2Error.Code) throws(V2Error) -> UInt64? {
    guard let text = form[name] else { return nil }
    guard text.first?.isNumber == true, let number = UInt64(text) else {
      throw V2Error(code, cause: "invalid value for \"\(name)\"")
    }
    return number
  }

  private func bool(_ name: String, quote: String = "\"") throws(V2Error) -> Bool? {
    switch form[name] {
    case nil: return nil
    case "1", "t", "T", "true", "TRUE", "True": return true
    case "0", "f", "F", "false", "FALSE", "False": return false
    default: throw V2Error(.invalidField, cause: "invalid value for \(quote)\(name)\(quote)")
    }
  }
}
