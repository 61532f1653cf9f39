internal import ByteCoding
internal import YAMLReading

/// The manifest of a pod that runs etcd.
///
/// > Source: Kubernetes API, `core/v1`, `Pod`.
struct StaticPod {
  private let path: String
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
      ?? containers.firstIndex {
        Self.words(of: $0).flatMap(quotedWords).contains(where: ServerStart.isServer)
      }
    guard let place else { throw DeploymentError(path, "the pod has no container that runs etcd") }
    (self.path, self.manifest, self.place, container) = (path, manifest, place, containers[place])
  }

  private static func words(of container: JSONValue) -> [String] {
    ["command", "args"].flatMap { container[$0]?.arrayValue ?? [] }.map { $0.scalarText ?? "" }
  }

  /// Returns what the kubelet hands to etcd.
  func start(_ files: SettingFiles) throws -> ServerStart {
    var start = ServerStart()
    start.sources = [ServerStart.Source(path: path, form: .pod)]
    start.directory = container["workingDir"]?.stringValue
    start.mounts = (container["volumeMounts"]?.arrayValue ?? []).map { mount in
      let volume = manifest["spec"]?["volumes"]?.arrayValue?.first { $0["name"] == mount["name"] }
      let outer = mount["subPathExpr"] == nil ? volume?["hostPath"]?["path"]?.stringValue : nil
      return ServerStart.Mount(
        inner: mount["mountPath"]?.stringValue ?? "",
        outer: outer.map((mount["subPath"]?.stringValue ?? "").below)
      )
    }
    if manifest["metadata"]?["namespace"] == .string("openshift-etcd") {
      start.untriedSupervisor = "OpenShift"
    }
    var budget = ExpansionBudget()
    for variable in container["env"]?.arrayValue ?? [] {
      let value = Self.expanded(variable["value"]?.scalarText ?? "", start.variables, &budget)
      start.variables[variable["name"]?.scalarText ?? ""] =
        variable["valueFrom"] == nil ? value : .unknown
    }
    if container["envFrom"] != nil { start.doubts.append("the pod takes variables by envFrom") }
    start.surroundings = replacing(
      ["command", "args", "env"].reduce(container) { $0.setting($1, to: nil) }
    )
    let words = Self.words(of: container).map { Self.expanded($0, start.variables, &budget) }
    try start.run(words, image: container["image"]?.stringValue ?? "", files)
    return start
  }

  /// Replaces `$(NAME)` if the variable is set, and `$$` by `$`.
  private static func expanded(
    _ word: String,
    _ variables: [String: String],
    _ budget: inout ExpansionBudget
  ) -> String {
    var (result, rest) = ("", word[...])
    while let letter = rest.popFirst() {
      if letter == "$", rest.first == "(",
        case let name = rest.dropFirst().prefix(while: { $0 != ")" }),
        let value = variables[String(name)]
      {
        result += budget.take(value)
        rest = rest.dropFirst(name.count + 2)
      } else {
        result.append(letter)
        if letter == "$", rest.first == "$" { rest = rest.dropFirst() }
      }
    }
    return result
  }

  /// Returns the manifest with another value of a flag, as the last word of the command.
  ///
  /// Its variable goes, because etcd refuses a flag that a variable also sets.
  func setting(_ flag: String, to value: String) -> JSONValue {
    var container = container
    for list in ["command", "args"] {
      guard let items = container[list]?.arrayValue else { continue }
      let old = ServerStart.flags(in: items.map { $0.scalarText ?? "" }).filter { $0.name == flag }
      let kept = items.indices.filter { place in !old.contains { $0.places.contains(place) } }
      container = container.setting(list, to: .array(kept.map { items[$0] }))
    }
    if let variables = container["env"]?.arrayValue {
      let kept = variables.filter { $0["name"]?.stringValue != flag.variableOfFlag }
      container = container.setting("env", to: .array(kept))
    }
    let list = container["args"] == nil && container["command"] != nil ? "command" : "args"
    let added =
      value.isEmpty ? [] : [JSONValue.string("--\(flag)=\(value.replacing("$", with: "$$"))")]
    return replacing(
      container.setting(list, to: .array((container[list]?.arrayValue ?? []) + added))
    )
  }

  private func replacing(_ container: JSONValue) -> JSONValue {
    var containers = manifest["spec"]?["containers"]?.arrayValue ?? []
    containers[place] = container
    return manifest.setting(
      "spec",
      to: manifest["spec"]?.setting("containers", to: .array(containers))
    )
  }
}
