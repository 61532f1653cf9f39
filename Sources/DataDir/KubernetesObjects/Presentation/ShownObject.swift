package import ByteCoding

/// An object as `kubectl get` prints it.
///
/// `kubectl` gets objects from an API server, which adds the revision of the last change. It hides
/// who manages which field.
package struct ShownObject: Equatable, Sendable {
  /// The object.
  package var json: JSONValue

  /// Takes an object from its value.
  ///
  /// - Parameters:
  ///   - object: The object as it is stored.
  ///   - modRevision: Revision of its last change; nil to leave `resourceVersion` out.
  ///   - hasManagedFields: Whether it keeps `managedFields`, which are hidden by default.
  package init(_ object: JSONValue, modRevision: Int64?, hasManagedFields: Bool = false) {
    json = object.asServed().changing("metadata") { metadata in
      metadata.removeAll { member in
        member.name == "resourceVersion" || (member.name == "managedFields" && !hasManagedFields)
      }
      guard let modRevision else { return }
      let version = JSONValue.string(String(modRevision))
      metadata.append(JSONMember(name: "resourceVersion", value: version))
    }
  }

  /// Returns several objects as one `List`, as `kubectl` does.
  package static func list(_ objects: [ShownObject]) -> JSONValue {
    .object([
      JSONMember(name: "apiVersion", value: .string("v1")),
      JSONMember(name: "items", value: .array(objects.map(\.json))),
      JSONMember(name: "kind", value: .string("List")),
      JSONMember(
        name: "metadata",
        value: .object([JSONMember(name: "resourceVersion", value: .string(""))])
      ),
    ])
  }
}

extension JSONValue {
  /// Returns the value with changed members in one of its objects, if it has that object.
  func changing(_ name: String, _ body: (inout [JSONMember]) -> Void) -> JSONValue {
    guard case .object(var members) = self,
      let position = members.firstIndex(where: { $0.name == name }),
      case .object(var inner) = members[position].value
    else { return self }
    body(&inner)
    members[position].value = .object(inner)
    return .object(members)
  }

  /// The value with the members of all objects in alphabetical order, as Go's JSON encoder writes
  /// a map.
  ///
  /// - Complexity: O(*n* log *n*); the recursion is as deep as the value
  package var withSortedMembers: JSONValue {
    switch self {
    case .array(let values): .array(values.map(\.withSortedMembers))
    case .object(let members):
      .object(
        members.ordered { $0.name.utf8.lexicographicallyPrecedes($1.name.utf8) }
          .map { JSONMember(name: $0.name, value: $0.value.withSortedMembers) }
      )
    case .null, .bool, .number, .string: self
    }
  }
}
