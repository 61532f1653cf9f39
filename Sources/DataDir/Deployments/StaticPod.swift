internal import ByteCoding
internal import YAMLReading

/// The manifest of a pod that runs etcd.
///
/// > Source: Kubernetes API, `core/v1`, `Pod`.
struct StaticPod {
  private let manifest: JSONValue
  /// Position of etcd's container.
  private let place: Int
  private let container: JSONValue

  /// Finds the container of etcd.
  init(_ manifest: JSONValue, _ path: String) throws(DeploymentError) {
    guard manifest["kind"]?.stringValue == "Pod" else {
      throw DeploymentError(path, "a manifest, but not that of a Pod")
    }
    let containers = manifest["spec"]?["containers"]?.arrayValue ?? []
    let place =
      containers.firstIndex { $0["name"]?.stringValue == "etcd" }
      ?? containers.firstIndex { Self.isServer(Self.words(of: $0).first ?? "") }
    guard let place else { throw DeploymentError(path, "the pod has no container that runs etcd") }
    (self.manifest, self.place, container) = (manifest, place, containers[place])
  }

  private static func words(of container: JSONValue) -> [String] {
    ["command", "args"].flatMap { container[$0]?.arrayValue ?? [] }.map { $0.scalarText ?? "" }
  }

  private static func isServer(_ program: String) -> Bool {
    ["etcd", "assayd"].contains(program.split(separator: "/").last ?? "")
  }

  /// Whether a shell starts etcd, as in OpenShift; only the variables of the container count then.
  var runsScript: Bool { Self.words(of: container).contains("-c") }

  /// The flags, with the paths of the container.
  var flags: [String: String] {
    let variables = (container["env"]?.arrayValue ?? []).compactMap { variable in
      variable["name"]?.stringValue.flatMap { name in
        variable["value"]?.scalarText.map { (name, $0) }
      }
    }
    var flags: [String: String] = [:]
    for (name, value) in variables {
      if let flag = EnvironmentFile.flag(of: name) { flags[flag] = value }
    }
    let words = (runsScript ? [] : Self.words(of: container)).map { word in
      variables.reduce(word) { $0.replacing("$(\($1.0))", with: $1.1) }
    }
    for flag in Self.flags(in: words) { flags[flag.name] = flag.value }
    return flags
  }

  /// Finds `--name=value`, `--name value` and `--name`, also with one dash, as Go reads them.
  private static func flags(
    in words: [String]
  ) -> [(name: String, value: String, places: ClosedRange<Int>)] {
    words.indices.filter { words[$0].hasPrefix("-") }.map { place in
      let word = words[place].drop { $0 == "-" }
      if let equals = word.firstIndex(of: "=") {
        return (String(word[..<equals]), String(word[equals...].dropFirst()), place...place)
      }
      guard place + 1 < words.count, !words[place + 1].hasPrefix("-") else {
        return (String(word), "true", place...place)
      }
      return (String(word), words[place + 1], place...place + 1)
    }
  }

  /// Returns where a path of the container is on the host; nil if no volume with a `hostPath` has it.
  func hostPath(_ inner: String) -> String? {
    let own = inner.split(separator: "/")
    let mounts = (container["volumeMounts"]?.arrayValue ?? []).map { mount in
      (mount: mount, parts: mount["mountPath"]?.stringValue?.split(separator: "/") ?? [])
    }
    let found = mounts.filter { own.starts(with: $0.parts) }.max { $0.parts.count < $1.parts.count }
    guard inner.hasPrefix("/"), let (mount, parts) = found,
      let volume = manifest["spec"]?["volumes"]?.arrayValue?
        .first(where: { $0["name"] == mount["name"] }),
      let host = volume["hostPath"]?["path"]?.stringValue
    else { return nil }
    let outer = (host + "/" + (mount["subPath"]?.stringValue ?? "")).split(separator: "/")
    return "/" + (outer + own.dropFirst(parts.count)).joined(separator: "/")
  }

  /// Returns the manifest with other values of some flags.
  ///
  /// Their variables go, because etcd refuses a flag that a variable also sets.
  func setting(_ changes: [(name: String, value: String)]) -> JSONValue {
    let names = Set(changes.map(\.name))
    var container = container
    for list in ["command", "args"] {
      guard let items = container[list]?.arrayValue else { continue }
      let old = Self.flags(in: items.map { $0.scalarText ?? "" }).filter { names.contains($0.name) }
      let kept = items.indices.filter { place in !old.contains { $0.places.contains(place) } }
      container = container.setting(list, to: .array(kept.map { items[$0] }))
    }
    if let variables = container["env"]?.arrayValue {
      let kept = variables.filter { variable in
        !names.contains(variable["name"]?.stringValue.flatMap(EnvironmentFile.flag) ?? "")
      }
      container = container.setting("env", to: .array(kept))
    }
    let list = container["args"] == nil && container["command"] != nil ? "command" : "args"
    let added = changes.map { JSONValue.string("--\($0.name)=\($0.value)") }
    var containers = manifest["spec"]?["containers"]?.arrayValue ?? []
    containers[place] = container.setting(
      list,
      to: .array((container[list]?.arrayValue ?? []) + added)
    )
    return manifest.setting(
      "spec",
      to: (manifest["spec"] ?? .null).setting("containers", to: .array(containers))
    )
  }
}
