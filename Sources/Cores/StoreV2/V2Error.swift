internal import ByteCoding
internal import SchemaFormat

/// An error of the v2 store or the v2 API.
///
/// > Source: features.md V2-5; upstream `etcdserver/api/v2error/error.go`.
package struct V2Error: Error, Equatable, Sendable {
  /// Error code, by which clients distinguish errors.
  package enum Code: Int, CaseIterable, Sendable {
    /// There is no node at the path.
    case keyNotFound = 100
    /// The node's value or index differs from the expected one.
    case testFailed = 101
    /// The node is a directory, but a file is needed.
    case notFile = 102
    /// A parent in the path is a file.
    case notDirectory = 104
    /// There is already a node at the path.
    case nodeExists = 105
    /// The root and the namespaces are read-only.
    case rootReadOnly = 107
    /// The directory still has children.
    case directoryNotEmpty = 108
    /// The client has no permission.
    case unauthorized = 110
    /// `prevValue` is empty.
    case prevValueRequired = 201
    /// `ttl` is not a number.
    case invalidTTL = 202
    /// An index is not a number.
    case invalidIndex = 203
    /// Another parameter is not valid.
    case invalidField = 209
    /// The parameters cannot be decoded.
    case invalidForm = 210
    /// A refresh has a value.
    case refreshWithValue = 211
    /// A refresh has no TTL.
    case refreshWithoutTTL = 212
    /// The member could not carry out the request, for example in time.
    case raftInternal = 300
    /// The event history no longer contains the index.
    case eventIndexCleared = 401

    /// Message for clients.
    package var message: String {
      switch self {
      case .keyNotFound: "Key not found"
      case .testFailed: "Compare failed"
      case .notFile: "Not a file"
      case .notDirectory: "Not a directory"
      case .nodeExists: "Key already exists"
      case .rootReadOnly: "Root is read only"
      case .directoryNotEmpty: "Directory not empty"
      case .unauthorized: "The request requires user authentication"
      case .prevValueRequired: "PrevValue is Required in POST form"
      case .invalidTTL: "The given TTL in POST form is not a number"
      case .invalidIndex: "The given index in POST form is not a number"
      case .invalidField: "Invalid field"
      case .invalidForm: "Invalid POST form"
      case .refreshWithValue: "Value provided on refresh"
      case .refreshWithoutTTL: "A TTL must be provided on refresh"
      case .raftInternal: "Raft Internal Error"
      case .eventIndexCleared: "The event in requested index is outdated and cleared"
      }
    }

    /// Status code of the HTTP response.
    package var httpStatus: Int {
      switch self {
      case .keyNotFound: 404
      case .notFile, .directoryNotEmpty: 403
      case .testFailed, .nodeExists: 412
      case .unauthorized: 401
      case .raftInternal: 500
      case .notDirectory, .rootReadOnly, .eventIndexCleared, .prevValueRequired, .invalidTTL,
        .invalidIndex, .invalidField, .invalidForm, .refreshWithValue, .refreshWithoutTTL:
        400
      }
    }
  }

  /// Error code.
  package var code: Code
  /// The path or the comparison that caused the error.
  package var cause: String
  /// Index of the store at the time of the error, for the header `X-Etcd-Index`.
  package var index: UInt64

  /// Creates an error.
  package init(_ code: Code, cause: String, index: UInt64 = 0) {
    self.code = code
    self.cause = cause
    self.index = index
  }

  /// Body of the HTTP response, without the final line feed.
  package var encoded: [UInt8] {
    var text = JSONWriter(escaping: .go)
    text.beginObject()
    text.key("errorCode")
    text.number(code.rawValue)
    text.key("message")
    text.string(code.message)
    if !cause.isEmpty {
      text.key("cause")
      text.string(cause)
    }
    text.key("index")
    text.number(index)
    text.endObject()
    return text.bytes
  }
}

extension V2Error: CustomStringConvertible {
  package var description: String { "\(code.message) (\(cause))" }
}
