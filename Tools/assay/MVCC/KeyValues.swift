internal import ByteCoding
internal import DataDirReading
internal import EtcdMessages
internal import SchemaFormat
internal import SystemIO
internal import Unpacking

extension Argument {
  /// A user key.
  static let userKey = Argument("KEY", "key as text, or 0x and hex for bytes")
}

extension Option {
  /// `--prefix`, as in etcdctl.
  static let keyPrefix = Option.flag("prefix", "take KEY as a prefix; \"\" selects all keys")
}

extension ParsedArguments {
  /// The key, or all keys with the prefix, that the command line selects.
  var keyInterval: KeyInterval {
    let word = one(.userKey)
    let key = BackendRow.bytes(ofArgument: word)
    guard has(.keyPrefix) else { return .key(key) }
    return key.isEmpty ? .all : .prefix(key)
  }
}

/// Opens bucket `key` of the database given on the command line.
func openRows(_ arguments: ParsedArguments) throws -> RowStream {
  try openRows(of: arguments.one(.dataDirectory))
}

/// Opens bucket `key` of the database at a path.
func openRows(of path: String) throws -> RowStream {
  try RowStream(
    try BoltBrowser(opening: path, acceptsOtherPrograms: false, in: frozenFiles)
  )
}

extension Output {
  /// Prints to stderr which rows could not be read, and returns the exit status.
  func unreadable(_ rows: RowStream) -> ExitStatus {
    for damage in rows.damage { remark(damage.line) }
    return rows.damage.isEmpty ? .clean : .errorsFound
  }
}

/// Returns a value for display: a Kubernetes object by its name, anything else as printable text.
func valueText(_ value: [UInt8], limit: Int) -> String {
  guard let object = KubernetesObject(recognizing: value.rawSpan) else {
    return printable(value, limit: limit)
  }
  return objectText(object)
}

/// Returns a value for a list: a Kubernetes object by its name, text as it is, nothing for binary
/// data.
func shortValueText(_ value: [UInt8], limit: Int) -> String {
  if let object = KubernetesObject(recognizing: value.rawSpan) { return objectText(object) }
  let shown = printable(value, limit: limit)
  return shown.contains("\\x") ? "" : shown
}

/// Returns the identity of a Kubernetes object, such as `Pod v1 default/web`.
func objectText(_ object: KubernetesObject) -> String {
  if case .encrypted(let provider) = object.encoding { return "encrypted by \(provider)" }
  var words = [object.kind]
  if !object.apiVersion.isEmpty { words.append(object.apiVersion) }
  let name = [object.namespace, object.name].compactMap { $0 }.joined(separator: "/")
  if !name.isEmpty { words.append(name) }
  return printable(Array(words.joined(separator: " ").utf8), limit: 512)
}

extension JSONWriter {
  /// Writes the identity of a Kubernetes object, or nothing if the value is no such object.
  mutating func kubernetes(_ value: [UInt8]) {
    guard let object = KubernetesObject(recognizing: value.rawSpan) else { return }
    key("object")
    beginObject()
    if case .encrypted(let provider) = object.encoding {
      field("encryptedBy", provider)
    } else {
      field("apiVersion", object.apiVersion)
      field("kind", object.kind)
      field("namespace", object.namespace)
      field("name", object.name)
    }
    endObject()
  }
}
