internal import ByteCoding
internal import ProtoWire

/// The range of keys that the fields `key` and `range_end` of a request describe.
///
/// > Source: formats.md §7.3; `api/etcdserverpb/rpc.proto`, `RangeRequest.range_end`.
package enum KeyInterval: Equatable, Sendable {
  /// One key.
  case key([UInt8])
  /// All keys with a prefix.
  case prefix([UInt8])
  /// All keys from the first one on, up to the second one, which is not included.
  case range([UInt8], [UInt8])
  /// All keys from a key on.
  case from([UInt8])
  /// All keys.
  case all

  /// Creates a range from the two fields of a request.
  package init(key: [UInt8], rangeEnd: [UInt8]) {
    self =
      switch rangeEnd {
      case []: .key(key)
      case [0] where key == [0] || key.isEmpty: .all
      case [0]: .from(key)
      case Self.end(ofPrefix: key): .prefix(key)
      default: .range(key, rangeEnd)
      }
  }

  /// Returns the end of the range of all keys with a prefix; `[0]`, which means no end, if none.
  ///
  /// - Complexity: O(*n*)
  package static func end(ofPrefix prefix: [UInt8]) -> [UInt8] {
    guard let last = prefix.lastIndex(where: { $0 < 0xff }) else { return [0] }
    var end = Array(prefix[...last])
    end[last] += 1
    return end
  }

  /// The first possible key of the range, and the first key after it; nil if the range has no end.
  package var bounds: (first: [UInt8], end: [UInt8]?) {
    switch self {
    case .key(let key): (key, key + [0])
    case .prefix(let prefix):
      Self.end(ofPrefix: prefix) == [0] ? (prefix, nil) : (prefix, Self.end(ofPrefix: prefix))
    case .range(let first, let end): (first, end)
    case .from(let first): (first, nil)
    // The row that raises the revision has an empty key, which no client of etcd sees.
    case .all: ([0], nil)
    }
  }

  /// Returns text such as `/a`, `prefix /a/`, `[/a, /b)`, `from /a on` or `everything`.
  package func describe() -> String {
    switch self {
    case .key(let key): phrase(key)
    case .prefix(let prefix): "prefix \(phrase(prefix))"
    case .range(let first, let end): "[\(phrase(first)), \(phrase(end)))"
    case .from(let first): "from \(phrase(first)) on"
    case .all: "everything"
    }
  }
}

/// Returns a key in printable form; an empty key as `""`.
func phrase(_ key: [UInt8]) -> String { key.isEmpty ? "\"\"" : printable(key) }

/// Returns a string in printable form; an empty string as `""`.
func phrase(_ text: String) -> String { phrase(text.nameBytes) }

/// Returns an ID as etcd prints it: lowercase hexadecimal without padding.
func phrase(id: UInt64) -> String { hexadecimal(id) }

/// Returns a lease ID as etcd prints it.
func phrase(lease: Int64) -> String { hexadecimal(UInt64(bitPattern: lease)) }

/// Returns `1 byte`, `2 bytes` and so on.
func phrase(byteCount: Int) -> String { byteCount == 1 ? "1 byte" : "\(byteCount) bytes" }

/// Returns a space and the details in parentheses; an empty string if there are no details.
func phrase(details: [String]) -> String {
  details.isEmpty ? "" : " (\(details.joined(separator: ", ")))"
}
