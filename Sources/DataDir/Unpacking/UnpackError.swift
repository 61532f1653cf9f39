package import Environment
internal import Inflating

/// Why a compressed file or an archive cannot be read.
package enum UnpackError: Error, Equatable, Sendable {
  /// It ends too early; the text says where.
  case truncated(String)
  /// It breaks its format, or a checksum is wrong.
  case damaged(String)
  /// It may be sound, but needs another program.
  case unsupported(String)
  /// It is past one of the ``UnpackLimits``.
  case tooLarge(String)
  /// The file cannot be read, or the result cannot be written.
  case file(FileError)

  /// The error as part of a line.
  package var message: String {
    switch self {
    case .truncated(let place): "truncated: it ends \(place)"
    case .damaged(let reason): "damaged: \(reason)"
    case .unsupported(let reason): "not read: \(reason)"
    case .tooLarge(let limit): "not read: past the limit of \(limit)"
    case .file(let error): error.message
    }
  }

  /// Runs a call of the file system, and wraps its error.
  static func wrapping<Value>(_ body: () throws(FileError) -> Value) throws(UnpackError) -> Value {
    do { return try body() } catch { throw .file(error) }
  }
}

extension ReadableFile {
  /// Reads a range that an archive says it has.
  func exactBytes(at offset: Int, byteCount wanted: Int, of part: String) throws(UnpackError)
    -> [UInt8]
  {
    let found = try UnpackError.wrapping { () throws(FileError) in
      try bytes(at: offset, byteCount: wanted)
    }
    guard found.count == wanted else { throw .truncated("inside \(part), at byte \(byteCount)") }
    return found
  }
}

extension UnpackError {
  /// Calls a library that decompresses, and throws its error as one of these.
  static func translate<Value>(_ body: () throws(InflateError) -> Value) throws(UnpackError)
    -> Value
  {
    do {
      return try body()
    } catch {
      switch error {
      case .unsupported(let reason): throw .unsupported(reason)
      case .damaged(let reason): throw .damaged(reason)
      }
    }
  }
}
