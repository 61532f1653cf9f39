internal import ByteCoding

/// The objects of a cluster, found by their keys.
///
/// Values are read only where they are needed.
package struct ObjectCatalog {
  /// An object, and the position of its key.
  package struct Entry: Equatable, Sendable {
    /// Its key.
    package var key: ObjectKey
    /// Position in the keys of the catalog.
    package var position: Int
  }

  /// Returns the value of the key at a position.
  package typealias Reader = (_ position: Int) throws -> [UInt8]

  private let keys: [[UInt8]]
  private let read: Reader
  /// Prefix of all keys, with the slash at its end.
  let prefix: [UInt8]

  /// Creates a catalog.
  ///
  /// API servers have a prefix for all their keys, `/registry` unless `--etcd-prefix` changes it.
  /// It is found by the namespace `default`, which every cluster has.
  ///
  /// - Parameters:
  ///   - keys: The keys of the database, in order.
  ///   - read: Reads a value.
  /// - Complexity: O(*n*)
  package init(_ keys: [[UInt8]], reading read: @escaping Reader) {
    self.keys = keys
    self.read = read
    let mark = Array("namespaces/default".utf8)
    let found = keys.first { $0.count > mark.count && $0.suffix(mark.count) == mark[...] }
    prefix = found.map { Array($0.dropLast(mark.count)) } ?? Array("/registry/".utf8)
  }

  /// Returns the objects of some kinds, or all, in the order of their keys.
  ///
  /// - Complexity: O(*n*) in the keys
  package func entries(of kinds: [ResourceKind]? = nil) -> [Entry] {
    let paths = kinds?.map { prefix + Array("\($0.path)/".utf8) } ?? [prefix]
    return keys.indices.compactMap { position in
      let key = keys[position]
      guard paths.contains(where: { key.starts(with: $0) }),
        let object = ObjectKey(parsing: key, prefixByteCount: prefix.count),
        kinds != nil || !ObjectKey.internalPaths.contains(object.path)
      else { return nil }
      return Entry(key: object, position: position)
    }
  }

  /// Returns the value of an object.
  package func value(of entry: Entry) throws -> [UInt8] { try read(entry.position) }

  /// Returns the kind for a name that users type; nil if there is none.
  ///
  /// Custom resources are known by their definitions, and all others by their keys.
  package func kind(called word: String) throws -> ResourceKind? {
    if let found = ResourceKind.builtIn.first(where: { $0.isCalled(word) }) { return found }
    let definitions = ResourceKind.builtIn.filter { $0.kind == "CustomResourceDefinition" }
    for entry in entries(of: definitions) {
      let value = try value(of: entry)
      if let found = ResourceKind(definition: value), found.isCalled(word) { return found }
    }
    let paths = entries().lazy.map(\.key.path)
    return paths.first { $0.split(separator: "/").last == word[...] }.map(ResourceKind.init(path:))
  }

  /// Returns the kind of an object.
  package func kind(of entry: Entry) -> ResourceKind {
    ResourceKind.byPath[entry.key.path] ?? ResourceKind(path: entry.key.path)
  }
}

extension ResourceKind {
  /// The built-in kinds by the path in their keys.
  fileprivate static let byPath = Dictionary(
    builtIn.map { ($0.path, $0) },
    uniquingKeysWith: { first, _ in first }
  )

  /// Reads the names in a CustomResourceDefinition; nil if the value is something else.
  fileprivate init?(definition value: [UInt8]) {
    do throws(ObjectError) {
      guard case .object(let definition) = try StoredObject(decoding: value.rawSpan),
        let spec = definition["spec"], let names = spec["names"],
        let plural = names["plural"]?.stringValue, let group = spec["group"]?.stringValue
      else { return nil }
      self.init(
        plural: plural,
        group: group,
        kind: names["kind"]?.stringValue ?? "",
        shortNames: names["shortNames"]?.arrayValue?.compactMap(\.stringValue) ?? []
      )
    } catch {
      return nil
    }
  }
}
