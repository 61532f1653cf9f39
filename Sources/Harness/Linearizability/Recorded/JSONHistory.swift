internal import ByteCoding
internal import EtcdMessages
internal import ProtoWire

/// Reads a history with one operation in each line, as a JSON object.
enum JSONHistory {
  /// Reads all operations, in order of their requests.
  static func operations(_ bytes: [UInt8]) throws(HistoryError) -> [RecordedOperation] {
    var operations: [RecordedOperation] = []
    var (rest, line) = (bytes[...], 0)
    while !rest.isEmpty {
      let text = rest.prefix { $0 != 0x0a }
      (rest, line) = (rest.dropFirst(text.count + 1), line + 1)
      guard text.contains(where: { $0 > 0x20 }) else { continue }
      let json: JSONValue
      do throws(JSONError) {
        json = try JSONValue(parsing: Array(text).rawSpan)
      } catch { throw HistoryError(line: line, error.message) }
      operations.append(try operation(json, line))
    }
    return operations.sorted { $0.start < $1.start }
  }

  private static func operation(
    _ json: JSONValue,
    _ line: Int
  ) throws(HistoryError) -> RecordedOperation {
    guard let process = json["process"]?.int64Value, let start = json["start"]?.int64Value else {
      throw HistoryError(
        line: line,
        "an operation needs the whole numbers \"process\" and \"start\""
      )
    }
    try checkFields(json, line)
    let (request, answer) = try json["f"] == nil ? keySpace(json, line) : object(json, line)
    var operation = RecordedOperation(
      process: Int(process),
      key: json["key"].flatMap(text),
      request: request,
      startLine: line,
      start: Int(start)
    )
    guard let end = json["end"], end != .null else { return operation }
    guard let end = end.int64Value, end >= start else {
      throw HistoryError(line: line, "\"end\" must be a number that is not less than \"start\"")
    }
    (operation.answer, operation.end, operation.endLine) = (answer, Int(end), line)
    return operation
  }

  /// Throws for a field that would not be looked at, since the verdict may depend on it.
  private static func checkFields(_ json: JSONValue, _ line: Int) throws(HistoryError) {
    let requests = ["f", "range", "put", "delete_range", "txn", "revoke"]
    guard let request = requests.first(where: { json[$0] != nil }) else { return }
    let known =
      ["process", "start", "end", request]
      + (request == "f" ? ["key", "value", "ok"] : ["response"])
    var seen: Set<String> = []
    for member in json.objectValue ?? [] {
      let name = printable(Array(member.name.utf8), limit: 40)
      guard known.contains(member.name) else {
        let names = known.joined(separator: ", ")
        throw HistoryError(line: line, "unknown field \"\(name)\", expected \(names)")
      }
      guard seen.insert(name).inserted else {
        throw HistoryError(line: line, "the field \"\(name)\" is there twice")
      }
    }
    let isAnswered = json["end"] ?? .null != .null
    if !isAnswered, json["response"] ?? .null != .null {
      throw HistoryError(line: line, "an operation with a \"response\" needs an \"end\"")
    }
    guard let flag = json["ok"], isAnswered, flag != .bool(true) else { return }
    guard flag == .bool(false), json["f"] == .string("cas") else {
      throw HistoryError(line: line, "\"ok\" is true, or false for a cas that found another value")
    }
  }

  /// Reads an operation on a register or a text.
  private static func object(
    _ json: JSONValue,
    _ line: Int
  ) throws(HistoryError) -> (RecordedOperation.Request, RecordedOperation.Answer) {
    let value = json["value"] ?? .null
    switch json["f"]?.stringValue {
    case "read": return (.register(.read), .register(.value(text(value))))
    case "write": return (.register(.write(text(value))), .register(.done))
    case "cas":
      guard let pair = value.arrayValue, pair.count == 2 else {
        throw HistoryError(line: line, "cas needs a \"value\" [expected, new]")
      }
      let succeeded = json["ok"]?.boolValue ?? true
      return (
        .register(.compareAndSwap(text(pair[0]), text(pair[1]))),
        .register(succeeded ? .done : .differs)
      )
    case "get": return (.text(.get), .text(.text(text(value) ?? "")))
    case "put": return (.text(.put(text(value) ?? "")), .text(.done))
    case "append": return (.text(.append(text(value) ?? "")), .text(.done))
    default:
      throw HistoryError(line: line, "\"f\" must be read, write, cas, get, put or append")
    }
  }

  /// Reads an operation on etcd's key space.
  private static func keySpace(
    _ json: JSONValue,
    _ line: Int
  ) throws(HistoryError) -> (RecordedOperation.Request, RecordedOperation.Answer?) {
    let response = json["end"] ?? .null == .null ? nil : json["response"] ?? .object([])
    let request: KeySpaceRequest
    var answer: KeySpaceAnswer?
    if let message = json["range"] {
      request = .range(try RangeRequest(message, line: line))
      if let response { answer = .range(try RangeResponse(response, line: line)) }
    } else if let message = json["put"] {
      request = .put(try PutRequest(message, line: line))
      if let response { answer = .put(try PutResponse(response, line: line)) }
    } else if let message = json["delete_range"] {
      request = .deleteRange(try DeleteRangeRequest(message, line: line))
      if let response { answer = .deleteRange(try DeleteRangeResponse(response, line: line)) }
    } else if let message = json["txn"] {
      request = .txn(try TxnRequest(message, line: line))
      if let response { answer = .txn(try TxnResponse(response, line: line)) }
    } else if let lease = json["revoke"]?.int64Value {
      request = .revoke(lease: lease)
      if let revision = response?["header"]?["revision"]?.int64Value {
        answer = .revoked(revision: revision)
      }
    } else {
      throw HistoryError(
        line: line,
        "an operation needs \"f\", or one of range, put, delete_range, txn and revoke"
      )
    }
    if response != nil, answer?.revision ?? 0 <= 0 {
      throw HistoryError(line: line, "the response needs a \"header\" with a \"revision\"")
    }
    return (.keySpace(request), answer.map { .keySpace($0) })
  }

  /// Returns the text of a string, number or Boolean; nil for null.
  private static func text(_ value: JSONValue) -> String? {
    switch value {
    case .null: return nil
    case .string(let text), .number(let text): return text
    case .bool(let flag): return "\(flag)"
    case .array, .object:
      var writer = JSONWriter()
      writer.value(value)
      return String(decoding: writer.bytes, as: UTF8.self)
    }
  }
}
