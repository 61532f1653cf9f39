internal import ByteCoding
internal import SchemaFormat

extension Redaction {
  /// Returns a key of a bucket as text; names that etcd itself defines are never redacted.
  func name(_ key: RawSpan, bucket: String) -> String {
    let name = printable(key)
    if self == .off || EtcdBucket(rawValue: name) != nil { return name }
    let isDefined =
      switch EtcdBucket(rawValue: bucket) {
      case .meta: MetaKey(rawValue: name) != nil
      case .cluster: ClusterKey(rawValue: name) != nil
      case .auth: AuthKey(rawValue: name) != nil
      case .members, .membersRemoved: parseHexID(name) != nil
      case .key, .lease, .alarm, .authUsers, .authRoles, nil: false
      }
    return isDefined ? name : printable(self.key(key.array()))
  }

  /// Redacts the fields of a ``BackendRow``; numbers, ids and the members of the cluster remain.
  func fields(_ fields: [JSONMember], bucket: String) -> [JSONMember] {
    if self == .off { return fields }
    return fields.compactMap { field in
      let isHex = field.name.hasSuffix("Hex")
      let name = isHex ? String(field.name.dropLast(3)) : field.name
      switch (name, field.value) {
      case ("object", _): return nil
      case ("name", _) where bucket == EtcdBucket.members.rawValue: return field
      case ("roles", .array(let roles)):
        return JSONMember(
          name: name,
          value: .array(roles.map { .string(path($0.stringValue ?? "")) })
        )
      case ("permissions", .array(let permissions)):
        let redacted = permissions.map { self.fields($0.objectValue ?? [], bucket: bucket) }
        return JSONMember(name: name, value: .array(redacted.map(JSONValue.object)))
      case (_, .string(let text)) where ["key", "rangeEnd", "name", "value"].contains(name):
        let bytes = isHex ? BackendRow.bytes(hexadecimalText: "0x" + text) ?? [] : Array(text.utf8)
        let digest = name == "value" ? value(bytes) : key(bytes)
        return BackendRow.bytesField(name, digest.rawSpan)
      case _: return field
      }
    }
  }
}
