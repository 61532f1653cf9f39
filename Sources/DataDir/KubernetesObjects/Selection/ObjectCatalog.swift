internal import ByteCoding
internal import SchemaFormat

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

  /// Returns a value decrypted, or else as it is.
  package typealias Decrypter = (_ value: [UInt8], _ key: [UInt8]) -> [UInt8]

  private let keys: [[UInt8]]
  private let read: Reader
  private let decrypt: Decrypter
  /// Prefix of all keys, with the slash at its end.
  package let prefix: [UInt8]

  /// Creates a catalog.
  ///
  /// - Parameters:
  ///   - keys: The keys of the database, in order.
  ///   - prefix: The API server's `--etcd-prefix`; nil to find it by the keys of namespaces.
  ///   - decrypt: Decrypts the definitions of custom resources.
  ///   - read: Reads a value.
  /// - Complexity: O(*n*)
  package init(
    _ keys: [[UInt8]],
    prefix: [UInt8]? = nil,
    decrypt: @escaping Decrypter = { value, _ in value },
    reading read: @escaping Reader
  ) {
    (self.keys, self.read, self.decrypt) = (keys, read, decrypt)
    // An API server puts a slash before and after its prefix, unless one is there.
    let slash: [UInt8] = [0x2F]
    let given = prefix.map { slash + $0.split(separator: 0x2F).map { Array($0) + slash }.joined() }
    self.prefix = given ?? Self.guessPrefix(keys)
  }

  /// Returns the shortest prefix before the namespace `default`, or else before any namespace.
  ///
  /// A longer one can belong to an object in a namespace that is called `namespaces`.
  private static func guessPrefix(_ keys: [[UInt8]]) -> [UInt8] {
    let (mark, usual) = (Array("/namespaces".utf8), Array("/registry/".utf8))
    let found = keys.compactMap { key -> (prefix: [UInt8], isDefault: Bool)? in
      guard let slash = key.lastIndex(of: 0x2F), key[..<slash].suffix(mark.count) == mark[...]
      else {
        return nil
      }
      return (Array(key[...(slash - mark.count)]), key[slash...].elementsEqual("/default".utf8))
    }
    let outermost = found.map(\.prefix).min { $0.count < $1.count }
    let ofDefault = found.filter(\.isDefault).map(\.prefix).min { $0.count < $1.count }
    if outermost == usual || ofDefault == nil && keys.contains(where: { $0.starts(with: usual) }) {
      return usual
    }
    return ofDefault ?? outermost ?? usual
  }

  /// Returns the positions of the keys that have an object, but that no entry stands for.
  ///
  /// - Parameter isOnlyInside: Whether keys outside the prefix are of no interest.
  /// - Returns: Positions in ascending order.
  /// - Throws: What reading a value throws.
  /// - Complexity: O(*n*) in the keys, and in the values of those without an entry
  package func strayPositions(isOnlyInside: Bool) throws -> [Int] {
    try keys.indices.filter { position in
      let isInside = keys[position].starts(with: prefix)
      if isInside, ObjectKey(parsing: keys[position], prefixByteCount: prefix.count) != nil {
        return false
      }
      guard isInside || !isOnlyInside else { return false }
      let value = try read(position)
      return KubernetesObject(recognizing: value.rawSpan) != nil
        || value.starts(with: CBORDecoder.magic)
    }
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
  /// Custom resources are known by their definitions, and all others by their keys. A definition
  /// that cannot be read still has the plural and the group in its key.
  ///
  /// - Throws: ``SelectionError`` if only such a definition can know the name, and what reading a
  ///   value throws.
  package func kind(called word: String) throws -> ResourceKind? {
    if let found = ResourceKind.builtIn.first(where: { $0.isCalled(word) }) { return found }
    let definitions = ResourceKind.builtIn.filter { $0.kind == "CustomResourceDefinition" }
    var (unread, called) = ([ResourceKind](), [ResourceKind]())
    for entry in entries(of: definitions) {
      let value = decrypt(try value(of: entry), keys[entry.position])
      if let found = ResourceKind(definition: value) {
        if found.isCalled(word) { called.append(found) }
      } else if let named = ResourceKind(fullName: entry.key.name) {
        unread.append(named)
      }
    }
    called += unread.filter { $0.isCalled(word) }
    // Prefer an exact match: the name of one API group may be a prefix of another.
    let exact = called.first { word.lowercased().hasSuffix("." + $0.group) }
    if let found = exact ?? called.first { return found }
    let paths = entries().lazy.map(\.key.path)
    if let path = paths.first(where: { $0.split(separator: "/").last == word[...] }) {
      return ResourceKind(path: path)
    }
    // The full name also gives the path of a kind whose definition was deleted.
    guard unread.isEmpty || word.contains(".") else { throw SelectionError.unreadKind(word) }
    return nil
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
    guard let spec = StoredObject.json(in: value)?["spec"], let names = spec["names"],
      let plural = names["plural"]?.stringValue, let group = spec["group"]?.stringValue
    else { return nil }
    self.init(
      plural: plural,
      group: group,
      kind: names["kind"]?.stringValue ?? "",
      shortNames: names["shortNames"]?.arrayValue?.compactMap(\.stringValue) ?? []
    )
  }
}
