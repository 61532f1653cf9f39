internal import ByteCoding
internal import DataDirReading
package import Environment
internal import Unpacking
internal import YAMLReading

/// Why the file that starts a member is not understood.
package struct DeploymentError: Error, Equatable, Sendable {
  /// The place and the cause, in one line.
  package var message: String

  init(_ path: String, _ reason: String) { message = "\(shown(path)): \(reason)" }
}

/// How a member is started: its flags, from the file in which its supervisor has them.
package struct Deployment: Equatable, Sendable {
  /// The kind of file.
  package enum Form: Equatable, Sendable {
    /// The manifest of a static pod, which a kubelet runs.
    case staticPod
    /// What etcd reads with `--config-file`.
    case configuration
    /// Lines such as `ETCD_NAME=m1`, as systemd reads them.
    case environment
  }

  /// Path of the file.
  package let path: String
  /// The kind of file.
  package let form: Form
  /// The flags without their dashes; paths are those of the host, also for a container.
  package let flags: [String: String]
  /// Whether a script or another file has the flags, so that this file does not decide them.
  package let isIndirect: Bool

  /// Reads a manifest, a configuration file or an environment file.
  ///
  /// - Throws: ``DeploymentError``, or `FileError` if a file cannot be read.
  package init(_ path: String, on files: any FileSystem) throws {
    self.path = path
    switch try DeploymentText(path, on: files) {
    case .environment(let file): (form, flags, isIndirect) = (.environment, file.flags, false)
    case .configuration(let document):
      (form, flags, isIndirect) = (.configuration, try Self.flags(document, path), false)
    case .staticPod(let pod):
      var own = pod.flags
      // etcd ignores all other flags then.
      if let file = own["config-file"].map({ pod.hostPath($0) ?? $0 }) {
        guard case .configuration(let document) = try DeploymentText(file, on: files) else {
          throw DeploymentError(file, "no configuration file of etcd")
        }
        own = try Self.flags(document, file)
      }
      for name in own.keys.sorted() where name.hasSuffix("-dir") || name.hasSuffix("-file") {
        guard let inner = own[name], !inner.isEmpty else { continue }
        own[name] = pod.hostPath(inner)
        guard own[name] == nil, name.hasSuffix("-dir") else { continue }
        throw DeploymentError(path, "--\(name) \(shown(inner)) is in no volume with a hostPath")
      }
      (form, flags) = (.staticPod, own)
      isIndirect = pod.runsScript || pod.flags["config-file"] != nil
    }
    guard !flags.isEmpty else { throw DeploymentError(path, "it has no flag of etcd") }
  }

  private static func flags(_ document: JSONValue, _ path: String) throws -> [String: String] {
    let settings = ConfigurationSetting.all(in: document)
    guard settings.contains(where: { ["name", "data-dir"].contains($0.flag) }) else {
      throw DeploymentError(path, "neither a pod, nor a configuration with `name` or `data-dir`")
    }
    return Dictionary(settings.map { ($0.flag, $0.text) }) { $1 }
  }

  /// Returns the value of a flag; nil if it is not set, or empty.
  package subscript(name: String) -> String? { flags[name].flatMap { $0.isEmpty ? nil : $0 } }

  /// The data directory; nil if it is relative to a working directory that the file does not name.
  package var dataDirectory: String? { self["data-dir"].flatMap { $0.hasPrefix("/") ? $0 : nil } }

  /// Options with which `etcdctl` gets past the TLS of the members.
  ///
  /// A peer's certificate is always good for a client, and a server's often is not.
  package var certificateOptions: [String] {
    let authority = self["trusted-ca-file"]
    let prefix = authority != nil && authority == self["peer-trusted-ca-file"] ? "peer-" : ""
    guard self["cert-file"] != nil, let authority else { return [] }
    let options = [("cert", prefix + "cert-file"), ("key", prefix + "key-file")]
    return ["--cacert=" + authority]
      + options.compactMap { option, flag in
        self[flag].map { "--\(option)=\($0)" }
      }
  }

  /// Returns the client URL of another member, which is taken to have the same distance between its
  /// ports as this one.
  package func clientURL(besides peerURL: String) -> String? {
    func parts(_ list: String?) -> (scheme: Substring, host: Substring, port: Int)? {
      guard let url = list?.split(separator: ",").first, let first = url.firstIndex(of: ":"),
        let last = url.lastIndex(of: ":"), first < last, let port = UInt16(url[last...].dropFirst())
      else { return nil }
      return (url[..<first], url[first..<last], Int(port))
    }
    guard let other = parts(peerURL), let client = parts(self["advertise-client-urls"]),
      let peer = parts(self["initial-advertise-peer-urls"])
    else { return nil }
    return "\(client.scheme)\(other.host):\(other.port + client.port - peer.port)"
  }
}

/// The parsed text of a file that starts a member.
enum DeploymentText {
  case staticPod(StaticPod)
  case configuration(JSONValue)
  case environment(EnvironmentFile)

  init(_ path: String, on files: any FileSystem) throws {
    let bytes = try files.text(of: path, byteCountMax: YAMLReader.byteCountMax)
    if let file = try EnvironmentFile(bytes, path: path) {
      self = .environment(file)
      return
    }
    let documents: [JSONValue]
    do throws(YAMLError) {
      documents = try YAMLReader.documents(in: bytes).filter { $0 != .null }
    } catch {
      throw DeploymentError(path, error.message)
    }
    guard let document = documents.first, document.objectValue != nil, documents.count == 1 else {
      throw DeploymentError(path, "not one manifest, configuration or environment file")
    }
    self =
      document["kind"] == nil ? .configuration(document) : .staticPod(try StaticPod(document, path))
  }
}
