internal import ByteCoding

/// The key of an object: `/registry/deployments/shop/web`, or `/registry/minions/n1`.
package struct ObjectKey: Equatable, Sendable {
  /// The part between prefix and namespace, such as `deployments` or `example.com/widgets`.
  package var path: String
  /// Namespace; nil for a cluster-scoped object.
  package var namespace: String?
  /// Name.
  package var name: String

  /// Parses a key; nil if it is not the key of an object.
  ///
  /// - Parameters:
  ///   - key: The key.
  ///   - prefixByteCount: Length of the prefix, with the slash at its end.
  init?(parsing key: [UInt8], prefixByteCount: Int) {
    func text(_ bytes: ArraySlice<UInt8>) -> String? { String(validating: bytes, as: UTF8.self) }
    guard key.count > prefixByteCount else { return nil }
    let parts = key[prefixByteCount...].split(separator: 0x2F, omittingEmptySubsequences: false)
    // Custom resources have their group before the plural, and services share a folder.
    let hasLongPath =
      parts[0].contains(0x2E) || (parts[0].elementsEqual("services".utf8) && parts.count > 2)
    let names = parts.dropFirst(hasLongPath ? 2 : 1)
    guard (1...2).contains(names.count), let first = names.first,
      let path = text(key[prefixByteCount..<first.startIndex - 1]),
      let name = names.last.flatMap(text), !name.isEmpty
    else { return nil }
    (self.path, self.name) = (path, name)
    guard names.count == 2 else { return }
    guard let namespace = text(first) else { return nil }
    self.namespace = namespace
  }

  /// Returns kind, namespace and name of a key, such as `Secret shop/db`; nil for no object.
  package static func title(of key: [UInt8]) -> String? {
    guard
      let prefix = ["/registry/", "/kubernetes.io/"].first(where: { key.starts(with: $0.utf8) }),
      let object = ObjectKey(parsing: key, prefixByteCount: prefix.utf8.count),
      !internalPaths.contains(object.path)
    else { return nil }
    let kind =
      ResourceKind.builtIn.first { $0.path == object.path }?.kind
      ?? ResourceKind(path: object.path).fullName
    let name = [object.namespace, object.name].compactMap { $0 }.joined(separator: "/")
    return printable(Array("\(kind) \(name)".utf8), limit: .max)
  }

  /// Returns how much it matters if the object with a key is lost; a higher number matters more.
  package static func weight(of key: [UInt8]) -> Int {
    let kind = title(of: key)?.prefix { $0 != " " } ?? ""
    let order: [Substring] = ["Event", "Lease", "Pod", "", "Deployment", "Namespace", "Secret"]
    return order.firstIndex(of: kind) ?? 3
  }

  /// Paths of internal data of API servers.
  static let internalPaths: Set = ["masterleases", "peerserverleases", "ranges"]
}
