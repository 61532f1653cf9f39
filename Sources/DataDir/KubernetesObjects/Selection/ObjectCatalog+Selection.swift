internal import ByteCoding

/// Why objects cannot be selected.
package enum SelectionError: Error, Equatable, Sendable {
  /// No kind has this name.
  case unknownKind(String)
  /// No kind has this name, unless one whose definition cannot be read has it.
  case unreadKind(String)
  /// There is no object with this kind and name.
  case notFound(String)
  /// Several namespaces have an object with this kind and name.
  case ambiguous(String)

  /// One-line error message.
  package var message: String {
    switch self {
    case .unknownKind(let word): "there is no kind '\(word)' in this cluster"
    case .unreadKind(let word):
      "no kind '\(word)' is known, but some definitions are encrypted or damaged; give "
        + "--encryption-config, or the plural of the kind"
    case .notFound(let word): "there is no object '\(word)'"
    case .ambiguous(let word): "several namespaces have '\(word)'; choose one with --namespace"
    }
  }
}

extension ObjectCatalog {
  /// Returns the objects that users select by a text such as `deployments,secret/db`.
  ///
  /// - Parameters:
  ///   - text: Kinds and objects, with commas between them.
  ///   - namespace: The namespace; nil for all.
  /// - Returns: The objects, in the order of the text.
  /// - Throws: ``SelectionError``, and what reading a value throws.
  /// - Complexity: O(*n*) in the keys, for each word
  package func entries(selectedBy text: String, in namespace: String?) throws -> [Entry] {
    try text.resourceWords.flatMap { word in
      let parts = word.split(separator: "/", maxSplits: 1).map(String.init)
      guard let name = parts.first, let kind = try kind(called: name) else {
        throw SelectionError.unknownKind(parts.first ?? "")
      }
      let found = entries(of: [kind]).filter { $0.key.namespace == nil || $0.key.isIn(namespace) }
      guard parts.count > 1 else { return found }
      let named = found.filter { $0.key.name == parts[1] }
      if named.isEmpty { throw SelectionError.notFound(String(word)) }
      return named
    }
  }

  /// Returns the key that an object has, or that it had if it was deleted.
  ///
  /// As in kubectl, the namespace is ignored for a cluster-scoped kind.
  ///
  /// - Throws: ``SelectionError``, and what reading a value throws.
  /// - Complexity: O(*n*) in the keys
  package func key(kind word: String, name: String, in namespace: String?) throws -> [UInt8] {
    // The definition of a custom resource may be deleted, too. Its full name still gives the path.
    guard let kind = try kind(called: word) ?? ResourceKind(fullName: word) else {
      throw SelectionError.unknownKind(word)
    }
    let all = entries(of: [kind]).map(\.key)
    let named = all.filter { $0.name == name && $0.isIn(namespace) }
    guard named.count <= 1 else { throw SelectionError.ambiguous("\(word)/\(name)") }
    let isClusterScoped = !all.isEmpty && all.allSatisfy { $0.namespace == nil }
    guard !isClusterScoped, let scope = named.first?.namespace ?? namespace else {
      return prefix + Array("\(kind.path)/\(name)".utf8)
    }
    return prefix + Array("\(kind.path)/\(scope)/\(name)".utf8)
  }
}

/// Tells which keys a catalog needs for a selection, before the prefix of the keys is known.
package struct SelectionFilter {
  /// The paths of the kinds between slashes.
  private var paths: [[UInt8]] = []

  /// Creates the filter for a text such as `deployments,secret/db`; nil if all keys are needed.
  package init?(_ text: String) {
    // Namespaces are needed to find the key prefix, and leases to estimate the current time.
    for word in text.resourceWords + ["namespaces", "leases"] {
      let name = String(word.prefix { $0 != "/" })
      guard let kind = ResourceKind.builtIn.first(where: { $0.isCalled(name) }) else { return nil }
      paths.append(Array("/\(kind.path)/".utf8))
    }
  }

  /// Whether a key has one of the paths anywhere.
  package func passes(_ key: RawSpan) -> Bool {
    for start in 0..<key.byteCount where key.byte(at: start) == UInt8(ascii: "/") {
      for path in paths where path.count <= key.byteCount - start {
        if key.extracting(start..<start + path.count).isEqual(to: path.rawSpan) { return true }
      }
    }
    return false
  }
}

extension String {
  /// The kinds and objects between commas; `all` stands for the kinds that kubectl lists for it.
  fileprivate var resourceWords: [Substring] {
    split(separator: ",").flatMap { word in
      word == "all" ? "po rc svc ds deploy rs sts hpa cj jobs".split(separator: " ") : [word]
    }
  }
}

extension ObjectKey {
  /// Whether the object is in a namespace; nil stands for all, also for none.
  package func isIn(_ namespace: String?) -> Bool {
    namespace == nil || self.namespace == namespace
  }
}
