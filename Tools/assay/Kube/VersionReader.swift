internal import ByteCoding
internal import DataDirReading
internal import KubernetesObjects

/// Converts versions to lines of YAML.
struct VersionReader {
  /// Whether a version could not be decoded.
  private(set) var isDamaged = false
  /// Whether digests take the place of names and values.
  var redaction: Redaction
  private let hasManagedFields: Bool
  private let hasStatus: Bool

  init(_ redaction: Redaction, _ arguments: ParsedArguments) {
    self.redaction = redaction
    (hasManagedFields, hasStatus) = (arguments.has(.managedFields), arguments.has(.objectStatus))
  }

  /// Returns no lines for a deletion, and one comment for a value that cannot be shown.
  mutating func lines(of value: [UInt8]?) -> [String] {
    guard let value else { return [] }
    let reason: String
    do throws(ObjectError) {
      switch try StoredObject(decoding: value.rawSpan) {
      case .object(let object):
        let shown = ShownObject(
          hasStatus ? object : object.setting("status", to: nil),
          modRevision: nil,
          hasManagedFields: hasManagedFields
        )
        let text = YAMLWriter.document(redaction.object(shown.json)).dropLast()
        let lines = text.split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
        return lines.map { String(decoding: $0, as: UTF8.self) }
      case .encrypted(let provider):
        (reason, isDamaged) = ("encrypted by \(printable(Array(provider.utf8)))", true)
      case .other: reason = "not a Kubernetes object"
      }
    } catch {
      reason = "damaged: \(error.message)"
      isDamaged = true
    }
    let digest = printable(Redaction.on.value(value))
    return ["# \(reason); \(counted(value.count, "byte")), digest \(digest)"]
  }
}

extension Output {
  /// Writes the lines of a diff.
  func show(_ diff: [String]) {
    if diff.isEmpty { line("# no change in the fields that are shown") }
    for text in diff {
      switch text.unicodeScalars.first {
      case "+": line(painted(text, .green))
      case "-": line(painted(text, .red))
      case "@": line(painted(text, .cyan))
      case _: line(text)
      }
    }
  }
}
