package import ByteCoding

/// A setting in etcd's configuration file, with the flag that does the same.
///
/// > Source: wire.md §20; `server/embed/config.go`, `configJSON`, in etcd.
package struct ConfigurationSetting: Equatable, Sendable {
  /// Name of the flag, without dashes.
  package var flag: String
  /// The value, which is not null.
  package var value: JSONValue

  /// The value in the syntax of a flag.
  package var text: String {
    value.scalarText ?? (value.arrayValue ?? []).compactMap(\.scalarText).joined(separator: ",")
  }

  /// Returns the settings of a file, in order; Go's decoder ignores the case of names.
  package static func all(in document: JSONValue) -> [ConfigurationSetting] {
    (document.objectValue ?? []).flatMap { member -> [ConfigurationSetting] in
      let name = member.name.lowercased()
      guard let side = sides[name], let group = member.value.objectValue else {
        return [ConfigurationSetting(flag: name, value: member.value)]
      }
      return group.map { inner in
        let name = inner.name.lowercased()
        let isAllowed = name == "allowed-cn" || name == "allowed-hostname"
        let flag = isAllowed ? "\(side)-cert-\(name)" : side == "peer" ? "peer-" + name : name
        return ConfigurationSetting(flag: flag, value: inner.value)
      }
    }.filter { $0.value != .null }
  }

  private static let sides = [
    "client-transport-security": "client", "peer-transport-security": "peer",
  ]
}
