internal import ByteCoding
package import Environment
internal import YAMLReading

/// The settings of a server of k3s or RKE2: its flags, its variables, and its configuration files.
///
/// > Source: in k3s, `pkg/configfilearg/parser.go` and `pkg/cli/cmds/server.go`.
struct RancherSettings {
  /// The short names of flags, and the variables that set them.
  private static let otherNames = [
    "server": ("s", "URL"), "token": ("t", "TOKEN"), "token-file": ("", "TOKEN_FILE"),
    "data-dir": ("d", "DATA_DIR"), "cluster-init": ("", "CLUSTER_INIT"),
  ]

  /// The main configuration file.
  let path: String
  private let prefix: String
  private let flags: [String: String]
  private let variables: [String: String]
  private let documents: [JSONValue]

  /// Reads the settings of a unit, or only the usual files of a host whose root is a folder.
  init(_ product: RancherProduct, unit: SystemdUnit?, root: String = "", _ files: SettingFiles)
    throws
  {
    let command = try unit?.command(files)
    let found = ServerStart.flags(in: command?.words ?? []).map { ($0.name, $0.value) }
    (flags, variables) = (Dictionary(found) { $1 }, command?.start.variables ?? [:])
    prefix = product.rawValue.uppercased() + "_"
    let main =
      variables[prefix + "CONFIG_FILE"] ?? flags["config"] ?? flags["c"]
      ?? "\(root)/etc/rancher/\(product.rawValue)/config.yaml"
    if let doubt = command?.start.doubts.first { throw DeploymentError(main, doubt) }
    let more = files.names(in: main + ".d").filter { $0.hasSuffix(".yaml") || $0.hasSuffix(".yml") }
    path = main
    documents = try ([main] + more.map { "\(main).d/\($0)" }).filter { path in
      try files.disk.exists(path)
        && files.text(path).split(separator: "\n").contains {
          !$0.hasPrefix("#") && $0.contains(":")
        }
    }.map(files.document)
  }

  /// Returns those of some units that run a server of a product.
  static func units(of product: RancherProduct, among units: [SystemdUnit]) -> [SystemdUnit] {
    units.filter { unit in
      guard case .success(let words) = Result(catching: { try unit.settings().words }) else {
        return false
      }
      return words.first?.fileName == product.rawValue && words.dropFirst().first == "server"
    }
  }

  /// Returns the value of a setting; nil if it is not set, or empty.
  subscript(name: String) -> String? {
    let (letter, variable) = Self.otherNames[name] ?? ("", "")
    let value =
      flags[name] ?? flags[letter] ?? documents.compactMap { $0[name]?.scalarText }.last
      ?? variables[prefix + variable]
    return value == "" ? nil : value
  }
}

extension Deployment {
  /// Throws unless a server of k3s or RKE2 without a data directory joins the others.
  ///
  /// Without the URL of another server and the token, it starts a new, empty cluster.
  package func requireServerURL(on disk: any WritableFileSystem) throws {
    guard let product, let directory = dataDirectory else { return }
    let files = SettingFiles(disk: disk)
    let root = directory.firstRange(of: "/var/lib/rancher/").map { directory[..<$0.lowerBound] }
    var unit: SystemdUnit?
    if case .systemd(let name) = supervisor { unit = SystemdUnit(name, host: host, files) }
    let settings = try RancherSettings(product, unit: unit, root: String(root ?? ""), files)
    let joins = settings["server"] != nil && settings["token"] ?? settings["token-file"] != nil
    guard !joins || Bool(goText: settings["cluster-init"] ?? "false") != false else { return }
    throw DeploymentError(
      settings.path,
      "without its data, \(product.title) would start a new, empty cluster; set `server` to the URL "
        + "of another server, give it the `token`, and remove `cluster-init`"
    )
  }
}
