package import ByteCoding
internal import DataDirReading
package import Environment

/// Why the file that starts a member is not understood.
package struct DeploymentError: Error, Equatable, Sendable {
  /// The place and the cause, in one line.
  package var message: String

  init(_ path: String, _ reason: String) { message = "\(shown(path)): \(reason)" }
}

/// How a member is started: the flags that etcd ends up with, and what stops and starts it.
package struct Deployment: Equatable, Sendable {
  /// The file as it was named.
  package let path: String
  /// The unit of systemd or the service of Compose, as it was named; nil if none was.
  package let unit: String?
  /// The flags without their dashes; paths are those of the host, also for a container.
  package let flags: [String: String]
  /// Flags whose values the files do not show, in order.
  package let unresolved: [String]
  /// The product that runs etcd and writes its flags; nil if there is none.
  package let product: RancherProduct?
  let host: Host
  let resolution: Resolution

  /// Reads a manifest, a unit, a Compose file, a configuration file or an environment file.
  ///
  /// A configuration file or an environment file is read together with the unit that uses it. If the
  /// supervisor is on the host, its answer counts more than our reading of the files.
  ///
  /// - Parameters:
  ///   - path: The file.
  ///   - unit: The unit of systemd or the service of Compose; nil to search for it.
  ///   - host: The machine.
  ///   - files: Its files.
  /// - Throws: ``DeploymentError``, or `FileError` if a file cannot be read.
  package init(
    _ path: String,
    unit: String? = nil,
    host: Host = Host(),
    on files: any WritableFileSystem
  ) throws {
    (self.path, self.unit, self.host) = (path, unit, host.askedOnce)
    let settings = SettingFiles(disk: files)
    resolution = try StartSearch(host: self.host, files: settings).resolution(of: path, unit: unit)
    let all = resolution.next.flagsOnHost
    flags = all.filter { !$0.value.isUnknown }
    unresolved = all.keys.filter { all[$0]?.isUnknown == true }.sorted()
    product = flags["data-dir"].flatMap { RancherProduct(owning: $0, on: files) }
    guard !all.isEmpty || doubt != nil || resolution.supervisor != nil || lackOfSupervisor != nil
    else {
      throw DeploymentError(path, "it has no flag of etcd")
    }
  }

  /// Returns the etcd version that this deployment starts, such as `3.5.16` or `3.5`; nil if unknown.
  ///
  /// This can be slow: it may scan the etcd binary, and run `etcd --version`.
  package func release(on files: any WritableFileSystem) -> String? {
    StartingRelease.of(resolution, on: host, SettingFiles(disk: files))
  }

  /// Returns the value of a flag; nil if it is not set, or empty.
  package subscript(name: String) -> String? { flags[name].flatMap { $0.isEmpty ? nil : $0 } }

  /// What stops and starts the member; nil if that is not known, or left to the operator of a product.
  package var supervisor: Supervisor? { product == nil ? resolution.supervisor : nil }

  /// Why no supervisor is known, if naming a unit does not help.
  package var lackOfSupervisor: String? { resolution.remark }

  /// Why etcd may get other flags than the files show; nil if the files decide all of them.
  package var doubt: String? {
    (resolution.next.doubts + resolution.read.doubts + resolution.objections).first
  }

  /// The data directory; nil if anything that may move it is not understood.
  package var dataDirectory: String? {
    product == nil ? resolution.next.dataDirectory : likelyDataDirectory
  }

  /// The data directory, if what is not understood does not move it.
  package var likelyDataDirectory: String? {
    self["data-dir"].flatMap { $0.hasPrefix("/") ? $0 : nil }
  }

  /// The peer URLs that the member advertises; nil if the files do not show them.
  package var peerURLs: [String]? { list("initial-advertise-peer-urls") }

  /// The client URLs that the member advertises; nil if the files do not show them.
  package var clientURLs: [String]? { list("advertise-client-urls") }

  private func list(_ name: String) -> [String]? {
    self[name].map { $0.split(separator: ",").map(String.init) }
  }

  /// Where the named file is now; a manifest moves when its pod is stopped or started.
  package var file: String {
    guard case .kubelet(let live, let stopped, let isLive) = supervisor else { return path }
    return isLive ? live : stopped
  }

  /// The commands that stop the member, and keep it from starting again.
  package var stopCommands: [ShellCommand] { supervisor?.stop ?? [] }

  /// The command that starts it, with the units that its stop ends; nil without a supervisor.
  package var startCommand: ShellCommand? { supervisor?.start.adding(resolution.dependents) }

  /// The command without which systemd may refuse that start; nil if it needs none.
  package var resetCommand: ShellCommand? {
    guard case .systemd(let unit) = supervisor, resolution.countsStarts else { return nil }
    return ["systemctl", "reset-failed", unit]
  }

  /// The `--deployment` and `--unit` options that name it.
  package var options: [String] { ["--deployment", path] + (unit.map { ["--unit", $0] } ?? []) }

  /// Returns what goes with the steps for a data directory; nil if they have run under the supervisor.
  package func untriedSteps(in directory: String) -> UntriedSteps? {
    let name = product?.title ?? (supervisor == nil ? nil : resolution.next.untriedSupervisor)
    return name.map { UntriedSteps(supervisor: $0, directory: directory) }
  }

  /// The files with which a client gets past the TLS of the members, by the options of `etcdctl`.
  ///
  /// A peer's certificate is always good for a client, and a server's often is not.
  package var certificates: [(option: String, path: String)] {
    let authority = self["trusted-ca-file"]
    let prefix = authority != nil && authority == self["peer-trusted-ca-file"] ? "peer-" : ""
    guard self["cert-file"] != nil, let authority else { return [] }
    let options = [("cert", prefix + "cert-file"), ("key", prefix + "key-file")]
    return [("cacert", authority)]
      + options.compactMap { option, flag in self[flag].map { (option, $0) } }
  }

  /// These files as options.
  package var certificateOptions: [String] { certificates.map { "--\($0.option)=\($0.path)" } }

  /// The peer URLs of the other members in `--initial-cluster`.
  package var otherPeerURLs: [String] {
    (list("initial-cluster") ?? []).map { String($0.drop { $0 != "=" }.dropFirst()) }
      .filter { peerURLs?.contains($0) != true }
  }

  /// Returns the client URL of another member, which is taken to have the same distance between its
  /// ports as this one.
  package func clientURL(besides peerURL: String) -> String? {
    Self.clientURL(besides: peerURL, like: (clientURLs?.first, peerURLs?.first))
  }

  static func clientURL(besides peerURL: String, like own: (client: String?, peer: String?))
    -> String?
  {
    func parts(_ url: String?) -> (scheme: Substring, host: Substring, port: Int)? {
      guard let url, let first = url.firstIndex(of: ":"), let last = url.lastIndex(of: ":"),
        first < last, let port = UInt16(url[last...].dropFirst())
      else { return nil }
      return (url[..<first], url[first..<last], Int(port))
    }
    guard let other = parts(peerURL), let client = parts(own.client),
      let peer = parts(own.peer)
    else { return nil }
    return "\(client.scheme)\(other.host):\(other.port + client.port - peer.port)"
  }
}
