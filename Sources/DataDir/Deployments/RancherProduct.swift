package import ByteCoding
package import Environment

/// k3s or RKE2, which run etcd, write its flags, and add and promote their own member.
///
/// > Source: RKE2's manual, "Backup and Restore"; `pkg/etcd/etcd.go`, `Start` and `join`, in k3s.
package enum RancherProduct: String, CaseIterable, Sendable {
  /// It has etcd inside its own process.
  case k3s
  /// It runs etcd in a static pod.
  case rke2

  /// Finds the product by the path of a data directory; nil if the directory belongs to none.
  package init?(owning directory: String) {
    let end = directory.split(separator: "/").suffix(4)
    guard end.dropFirst() == ["server", "db", "etcd"], let name = end.first else { return nil }
    self.init(rawValue: String(name))
  }

  /// The name as its makers write it.
  package var title: String { self == .k3s ? "k3s" : "RKE2" }

  /// The commands that stop etcd after the service; the pods of RKE2 outlive it.
  var stopOfPods: [ShellCommand] { self == .rke2 ? [["rke2-killall.sh"]] : [] }

  /// The command that makes the member the only one of its cluster.
  package var reset: ShellCommand { [rawValue, "server", "--cluster-reset"] }

  /// Returns the units that run a server of the product.
  func units(host: Host, _ files: SettingFiles) throws -> [SystemdUnit] {
    try SystemdUnit.all(running: [rawValue], host: host, files).filter { unit in
      let words = try unit.command(files).words
      return words.first?.fileName == rawValue && words.dropFirst().first == "server"
    }
  }
}

extension Deployment {
  /// Throws unless a server of k3s or RKE2 without a data directory joins the others.
  ///
  /// Without the URL of another server, it starts a new, empty cluster.
  package func requireServerURL(on disk: any WritableFileSystem) throws {
    guard let product, let directory = dataDirectory else { return }
    let files = SettingFiles(disk: disk)
    let root = directory.firstRange(of: "/var/lib/rancher/").map { directory[..<$0.lowerBound] }
    var main = "\(root ?? "")/etc/rancher/\(product.rawValue)/config.yaml"
    var (given, url) = ([String: String](), String?.none)
    if case .systemd(let name) = supervisor, let unit = SystemdUnit(name, host: host, files) {
      let (start, words) = try unit.command(files)
      let prefix = product.rawValue.uppercased()
      given = Dictionary(ServerStart.flags(in: words).map { ($0.name, $0.value) }) { $1 }
      url = given["server"] ?? given["s"] ?? start.variables[prefix + "_URL"]
      main = given["config"] ?? given["c"] ?? start.variables[prefix + "_CONFIG_FILE"] ?? main
    }
    let more = files.names(in: main + ".d").filter { $0.hasSuffix(".yaml") || $0.hasSuffix(".yml") }
    let documents = try ([main] + more.map { "\(main).d/\($0)" })
      .filter { files.readableText($0)?.contains(":") == true }.map(files.document)
    url = url ?? documents.compactMap { $0["server"]?.stringValue }.last
    let founds =
      given["cluster-init"].map { $0 != "false" }
      ?? documents.compactMap { $0["cluster-init"]?.boolValue }.last
    guard url?.isEmpty != false || founds == true else { return }
    throw DeploymentError(
      main,
      "without its data, \(product.title) would start a new, empty cluster; set `server` to the URL "
        + "of another server, give it the `token`, and remove `cluster-init`"
    )
  }
}
