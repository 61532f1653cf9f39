internal import EtcdMessages

/// A key or a value: any bytes, often written as a string literal.
public struct ByteString: Hashable, Comparable, Sendable, ExpressibleByStringInterpolation,
  CustomStringConvertible
{
  /// The bytes.
  public var array: [UInt8]

  /// Wraps bytes.
  public init(_ bytes: some Sequence<UInt8>) { array = Array(bytes) }
  /// Encodes a text as UTF-8.
  public init(_ text: String) { self.init(text.utf8) }
  /// Encodes a literal as UTF-8.
  public init(stringLiteral text: String) { self.init(text) }

  /// The bytes as text; invalid UTF-8 is replaced.
  public var description: String { String(decoding: array, as: UTF8.self) }

  /// Compares byte by byte, which is the order of keys.
  public static func < (left: ByteString, right: ByteString) -> Bool {
    left.array.lexicographicallyPrecedes(right.array)
  }
}

/// One key, which can be written as a string literal, or a range of keys.
public struct Keys: Hashable, Sendable, ExpressibleByStringInterpolation {
  let key: [UInt8]
  let rangeEnd: [UInt8]

  private init(_ key: ByteString, _ rangeEnd: [UInt8]) {
    (self.key, self.rangeEnd) = (key.array.isEmpty && !rangeEnd.isEmpty ? [0] : key.array, rangeEnd)
  }

  /// Selects one key.
  public init(stringLiteral key: String) { self = .key(ByteString(key)) }

  /// Selects one key.
  public static func key(_ key: ByteString) -> Keys { Keys(key, []) }
  /// Selects the keys that begin with a prefix.
  public static func prefix(_ prefix: ByteString) -> Keys {
    Keys(prefix, KeyInterval.end(ofPrefix: prefix.array))
  }
  /// Selects the keys of a range.
  public static func range(_ range: Range<ByteString>) -> Keys {
    // These two ends have a meaning of their own in a request, and no key lies before them.
    range.upperBound <= "\0" ? Keys("\u{1}", [1]) : Keys(range.lowerBound, range.upperBound.array)
  }
  /// Selects a key and all after it.
  public static func from(_ key: ByteString) -> Keys { Keys(key, [0]) }
  /// Selects all keys.
  public static let all = from("")

  /// The part of a range that follows a key.
  func after(_ last: ByteString) -> Keys { Keys(ByteString(last.array + [0]), rangeEnd) }
}

/// A key with its value, at some revision.
public struct KeyValuePair: Hashable, Sendable {
  /// The key.
  public let key: ByteString
  /// The value.
  public let value: ByteString
  /// Revision at which the key was created.
  public let createRevision: Int64
  /// Revision of the last change.
  public let modRevision: Int64
  /// Number of puts since the key was created.
  public let version: Int64
  /// ID of the lease that the key is attached to; nil for none.
  public let lease: Int64?

  init(_ pair: KeyValue) {
    (key, value, version) = (ByteString(pair.key), ByteString(pair.value), pair.version)
    (createRevision, modRevision) = (pair.createRevision, pair.modRevision)
    lease = pair.lease == 0 ? nil : pair.lease
  }
}
