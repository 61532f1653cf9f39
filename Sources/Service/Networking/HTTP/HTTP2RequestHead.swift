internal import ByteCoding

/// Collects the fields of one request after the other.
///
/// Most requests of a client have the same fields as the one before, whose strings are reused.
struct HTTP2RequestHead {
  private var request = HTTPRequest("", "", version: .http2)
  /// Path and query of `request`, as they were sent.
  private var target = ""
  private var fieldCount = 0
  private var byteCount = 0
  private var hasMethod = false
  private var hasPath = false
  private var hasAuthority = false
  /// Whether the fields have more bytes than allowed.
  private(set) var isTooLarge = false
  /// Whether a text contains a line break or a zero byte.
  private var isMalformed = false

  /// Bytes that each field counts in addition to its name and value.
  ///
  /// > Source: RFC 9113 §6.5.2, `SETTINGS_MAX_HEADER_LIST_SIZE`.
  static var fieldByteCount: Int { 32 }

  /// Begins the next head.
  mutating func begin() {
    fieldCount = 0
    byteCount = 0
    hasMethod = false
    hasPath = false
    hasAuthority = false
    isTooLarge = false
  }

  /// Adds a field.
  mutating func add(_ name: RawSpan, _ value: RawSpan, byteCountMax: Int) {
    byteCount += name.byteCount + value.byteCount + Self.fieldByteCount
    if byteCount > byteCountMax {
      isTooLarge = true
    } else if name.byteCount > 0, name.byte(at: 0) == UInt8(ascii: ":") {
      addPseudo(name, value)
    } else {
      addField(name, value)
    }
  }

  /// Ends the head; returns nil if it is not valid.
  mutating func end() -> HTTPRequest? {
    if isMalformed || !hasMethod || !hasPath {
      self = HTTP2RequestHead()
      return nil
    }
    if fieldCount < request.fields.count { request.fields.removeSubrange(fieldCount...) }
    if !hasAuthority { request.authority = "" }
    return request
  }

  private mutating func addField(_ name: RawSpan, _ value: RawSpan) {
    let index = fieldCount
    fieldCount += 1
    if index == request.fields.count {
      request.fields.append(HTTPField(text(of: name), text(of: value)))
    } else if !name.isEqual(to: request.fields[index].name)
      || !value.isEqual(to: request.fields[index].value)
    {
      request.fields[index] = HTTPField(text(of: name), text(of: value))
    }
  }

  /// Adds a pseudo-header field, such as `:path`.
  private mutating func addPseudo(_ name: RawSpan, _ value: RawSpan) {
    if name.isEqual(to: ":path") {
      hasPath = value.byteCount > 0 && value.byte(at: 0) == UInt8(ascii: "/")
      if value.isEqual(to: target) { return }
      target = text(of: value)
      (request.path, request.query) = HTTPRequest.split(target)
    } else if name.isEqual(to: ":method") {
      hasMethod = !value.isEmpty
      if !value.isEqual(to: request.method) { request.method = text(of: value) }
    } else if name.isEqual(to: ":authority") {
      hasAuthority = true
      if !value.isEqual(to: request.authority) { request.authority = text(of: value) }
    }
  }

  /// Converts bytes to a string.
  ///
  /// The library's own checks are off, because they would refuse etcd's clients.
  private mutating func text(of bytes: RawSpan) -> String {
    let text = bytes.text
    if text.utf8.contains(where: { [0, 10, 13].contains($0) }) { isMalformed = true }
    return text
  }
}
