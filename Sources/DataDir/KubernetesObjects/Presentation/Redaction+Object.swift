package import ByteCoding
package import DataDirReading

extension Redaction {
  /// Names of the fields that Kubernetes defines.
  private static let fieldNames = Set(
    ObjectSchema.builtIn.messages.flatMap { $0.fields.map(\.name) } + ["apiVersion", "kind"]
  )

  /// Redacts an object, and keeps its structure and the field names that Kubernetes defines.
  ///
  /// - Complexity: O(*n*); the recursion is as deep as the value
  package func object(_ value: JSONValue) -> JSONValue {
    if self == .off { return value }
    switch value {
    case .null: return value
    case .bool(let flag): return .string(text(String(flag)))
    case .number(let scalar), .string(let scalar): return .string(text(scalar))
    case .array(let values): return .array(values.map(object))
    case .object(let members):
      return .object(
        members.map { member in
          let name = Self.fieldNames.contains(member.name) ? member.name : text(member.name)
          return JSONMember(name: name, value: object(member.value))
        }
      )
    }
  }
}
